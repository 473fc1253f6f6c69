package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.RecordReading;

import org.junit.jupiter.api.Test;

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
}
