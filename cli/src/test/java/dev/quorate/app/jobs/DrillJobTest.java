package dev.quorate.app.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.restore.DrillServiceTest;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.cli.Shell;
import dev.quorate.manager.state.LockManager;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/// Drills of encrypted backups, whose records have no hash.
class DrillJobTest {
    @TempDir Path directory;

    @Test
    void otherKeysThanAreKeptAreToldAndNotLookedForAgain() {
        var drill = DrillServiceTest.drill(140, 8, Optional.of("8 keys are served and 9 are kept"));

        var outcome = DrillJob.outcome(drill, Optional.empty());

        assertThat(outcome.note()).isEqualTo("FAILED: 8 keys are served and 9 are kept");
    }

    @Test
    void membersThatDidNotServeMayDoSoAnotherTime() {
        var drill = DrillServiceTest.drill(140, 0, Optional.of("it did not serve"));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> DrillJob.outcome(drill, Optional.empty()));
    }

    @Test
    void whatIsDamagedIsToldWithWhatToTypeAndNotLookedForAgain() {
        var drill = DrillServiceTest.drill(140, 0, Optional.of("what is kept cannot be restored"));
        var damage =
                new OperatorException(
                        Failure.MISMATCH,
                        ErrorCode.BACKUP_DAMAGED,
                        "backup x is damaged",
                        "Nothing was written.",
                        "take the one before it: --to-snapshot w");

        assertThat(DrillJob.outcome(drill, Optional.of(damage)))
                .isEqualTo(
                        Outcome.found("FAILED: backup x is damaged", "quorate backup now -c dev"));
    }

    /// As an S3 store puts it.
    private static Outcome fetchUntilInterrupted() throws IOException {
        while (!Thread.currentThread().isInterrupted()) {
            LockSupport.park();
        }
        throw new InterruptedIOException("interrupted during GET");
    }

    @Test
    @Timeout(60)
    void oneThatGivesWayToACommandHasNotFailed() throws Exception {
        var asked =
                (LockManager)
                        Proxy.newProxyInstance(
                                LockManager.class.getClassLoader(),
                                new Class<?>[] {LockManager.class},
                                (_, _, _) -> Optional.of("a command"));
        try (var way = Preemption.over(asked)) {
            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(
                            () -> DrillJob.unlessAsked(way, DrillJobTest::fetchUntilInterrupted))
                    .satisfies(
                            problem -> assertThat(problem.code()).isEqualTo(ErrorCode.PREEMPTED));
        }
    }

    @Test
    void anIdentityThatIsNoneIsToldBeforeTheDaemonBegins() {
        var shell = new Shell(directory.resolve("home"));

        var refused = shell.type("daemon", "run", "--identity", directory.resolve("a").toString());

        assertThat(refused.exit()).isEqualTo(2);
        assertThat(refused.err()).contains("a is no file");
        assertThat(directory).isEmptyDirectory();
    }
}
