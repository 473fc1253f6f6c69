package dev.quorate.app.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.drill.DrillServiceTest;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.manager.state.LockManager;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/// Tests the results of scheduled drills. The records have no hash, as for encrypted backups.
class DrillJobTest {
    @TempDir Path directory;

    @Test
    void reportsKeyMismatchWithoutRetrying() {
        var drill =
                DrillServiceTest.drill(
                        140, 8, Optional.of(new Problem("found 8 keys, expected 9")));

        var outcome = DrillJob.outcome(drill, Optional.empty());

        assertThat(outcome.message()).isEqualTo("FAILED: found 8 keys, expected 9");
    }

    @Test
    void passesButSaysWhichObjectsWereNotChecked() {
        var drill =
                DrillServiceTest.drill(
                        140,
                        9,
                        Optional.empty(),
                        Optional.of(new DrillRecord.Kubernetes(9, 7, 0, 0, 0, 0, 2, 0, List.of())));

        var outcome = DrillJob.outcome(drill, Optional.empty());

        assertThat(outcome.succeeded()).isTrue();
        assertThat(outcome.message())
                .endsWith(
                        "0 decrypted; 2 encrypted objects not checked: no control plane files are"
                                + " saved");
    }

    @Test
    void retriesWhenMembersDidNotStart() {
        var drill =
                DrillServiceTest.drill(
                        140, 0, Optional.of(new Problem("the member did not start")));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> DrillJob.outcome(drill, Optional.empty()));
    }

    @Test
    void reportsCorruptionWithRemedyWithoutRetrying() {
        var drill =
                DrillServiceTest.drill(
                        140, 0, Optional.of(new Problem("the backup cannot be restored")));
        var damage =
                ErrorCode.BACKUP_DAMAGED.error(
                        "backup x is corrupt",
                        "Nothing was written.",
                        Remedy.check("use the previous backup: --to-backup w"));

        assertThat(DrillJob.outcome(drill, Optional.of(damage)))
                .isEqualTo(
                        Outcome.warning(
                                "FAILED: backup x is corrupt", Subcommand.BACKUP_NOW.on("dev")));
    }

    /// Reports an interruption in the same preemption as the S3 store.
    private static Outcome fetchUntilInterrupted() throws IOException {
        while (!Thread.currentThread().isInterrupted()) {
            LockSupport.park();
        }
        throw new InterruptedIOException("interrupted during GET");
    }

    @Test
    @Timeout(60)
    void preemptedDrillDoesNotCountAsFailed() throws Exception {
        var locks =
                (LockManager)
                        Proxy.newProxyInstance(
                                LockManager.class.getClassLoader(),
                                new Class<?>[] {LockManager.class},
                                (_, _, _) -> Optional.of("a command"));
        try (var preemption = Preemption.watch(locks)) {
            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(() ->
                            DrillJob.runPreemptibly(
                                    preemption, DrillJobTest::fetchUntilInterrupted))
                    .satisfies(
                            problem -> assertThat(problem.code()).isEqualTo(ErrorCode.PREEMPTED));
        }
    }
}
