package dev.quorate.app.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.app.drill.DrillServiceTest;
import dev.quorate.backup.capture.BackupTimes;
import dev.quorate.backup.capture.SnapshotBackup.Result;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

/// Tests the results of scheduled snapshots, whose warnings no user sees on a terminal.
class SnapshotJobTest {
    private static Result skippingMember(String why, Optional<OperatorException> damaged) {
        return new Result(
                DrillServiceTest.BASE,
                Optional.empty(),
                Optional.empty(),
                List.of(why),
                damaged,
                new BackupTimes(MonotonicClock.SYSTEM));
    }

    @Test
    void reportsCorruptMemberEvenIfAnotherProvidedTheSnapshot() {
        var corrupt =
                ErrorCode.SNAPSHOT_CORRUPT.error(
                        "the snapshot from member dev-2 is corrupt",
                        "It was not stored.",
                        Subcommand.MEMBER_REPLACE.on("dev").with("dev-2"));

        var outcome = SnapshotJob.outcome(skippingMember(corrupt.problem(), Optional.of(corrupt)));

        assertThat(outcome.succeeded()).isFalse();
        assertThat(outcome.message())
                .isEqualTo(
                        "backup %s was created, but the snapshot from member dev-2 is corrupt"
                                .formatted(DrillServiceTest.BASE.id()));
        assertThat(outcome.remedy().text()).isEqualTo("quorate member replace dev-2 -c dev");
    }

    @Test
    void succeedsWhenOneMemberDidNotRespond() {
        var outcome =
                SnapshotJob.outcome(
                        skippingMember("dev-2 gave no snapshot: DEADLINE", Optional.empty()));

        assertThat(outcome.succeeded()).isTrue();
        assertThat(outcome.message()).endsWith("; warning: dev-2 gave no snapshot: DEADLINE");
    }
}
