package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.host.FailureClassifier;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests whose log explains why a host runs no member.
class HostViewsTest {
    private static HostFacts withoutRecord(HostFacts.Data data) {
        return new HostFacts(
                new RecordReading.Absent(),
                new HostFacts.MemberProcess.None(),
                data,
                0,
                List.of(),
                new MemberFailure(MemberFailure.Cause.REMOVED, "permanently removed"),
                OptionalLong.empty(),
                Optional.empty(),
                "",
                false);
    }

    @Test
    void logOfAQuarantinedMemberDoesNotDescribeItsSuccessor() {
        assertThat(HostViews.trouble(withoutRecord(HostFacts.Data.NONE))).isEmpty();
        assertThat(HostViews.trouble(withoutRecord(HostFacts.Data.PRESENT))).isPresent();
    }

    private static HostFacts refused(MemberRecord.State state, String refusal) {
        var record =
                new MemberRecord(
                        "manager",
                        "prod",
                        "uid",
                        new Incarnation("aa"),
                        "prod-4",
                        Optional.empty(),
                        Optional.empty(),
                        state,
                        Instant.EPOCH);
        return new HostFacts(
                new RecordReading.Present(record),
                new HostFacts.MemberProcess.None(),
                HostFacts.Data.NONE,
                0,
                List.of(),
                FailureClassifier.classify(List.of("quorate start guard: refused: " + refusal)),
                OptionalLong.empty(),
                Optional.empty(),
                "",
                false);
    }

    @Test
    void refusalOfALostMemberDoesNotDescribeItsSuccessor() {
        String lost = "DATA_LOST: prod-2 has no WAL in /var/lib/etcd/member/wal";
        String blank = "RECORD_MISSING: /var/lib/member.json does not exist";

        assertThat(HostViews.trouble(refused(MemberRecord.State.PERMITTED, lost))).isEmpty();
        assertThat(HostViews.trouble(refused(MemberRecord.State.PERMITTED, blank))).isEmpty();
        assertThat(HostViews.trouble(refused(MemberRecord.State.STARTED, lost))).isPresent();
        assertThat(
                        HostViews.trouble(
                                refused(MemberRecord.State.PERMITTED, "BINARY_UNUSABLE: etcd")))
                .isPresent();
    }
}
