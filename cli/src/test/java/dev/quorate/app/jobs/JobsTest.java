package dev.quorate.app.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.restore.DrillServiceTest;
import dev.quorate.backup.capture.SnapshotBackup.Captured;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

/// A snapshot by the clock, of which nobody reads the warnings.
class JobsTest {
    private static Captured passingOver(String why, Optional<OperatorException> damaged) {
        return new Captured(DrillServiceTest.BASE, Optional.empty(), List.of(why), damaged);
    }

    @Test
    void aMemberWithDamagedDataIsFoundAlthoughAnotherGaveTheSnapshot() {
        var unsound =
                new OperatorException(
                        Failure.MISMATCH,
                        ErrorCode.SNAPSHOT_CORRUPT,
                        "the snapshot that member dev-2 gave is not sound",
                        "It was not stored.",
                        "quorate member replace dev-2 -c dev");

        var outcome = Jobs.outcome(passingOver(unsound.problem(), Optional.of(unsound)));

        assertThat(outcome.well()).isFalse();
        assertThat(outcome.note())
                .isEqualTo(
                        "backup %s was taken, but the snapshot that member dev-2 gave is not sound"
                                .formatted(DrillServiceTest.BASE.id()));
        assertThat(outcome.remedy()).isEqualTo("quorate member replace dev-2 -c dev");
    }

    @Test
    void aMemberThatOnlyDidNotAnswerIsNoFinding() {
        var outcome =
                Jobs.outcome(passingOver("dev-2 gave no snapshot: DEADLINE", Optional.empty()));

        assertThat(outcome.well()).isTrue();
        assertThat(outcome.note()).endsWith("; warning: dev-2 gave no snapshot: DEADLINE");
    }
}
