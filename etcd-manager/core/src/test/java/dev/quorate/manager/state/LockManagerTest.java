package dev.quorate.manager.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.local.ProcessStart;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.file.FileLockManager;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Tests that a lock has one holder at a time and that no holder blocks others indefinitely.
class LockManagerTest {
    @TempDir private Path directory;
    private LockManager locks;

    @BeforeEach
    void open() {
        locks = new FileLockManager(directory, () -> 0);
    }

    @Test
    void continuesAboveAnEpochThatHostsHaveSeen() throws IOException {
        try (var lock = locks.take(Role.OPERATION, "first", "ann")) {
            lock.raiseAbove(41);
            lock.check();
            assertThat(lock.epoch()).isEqualTo(42);
            assertThatThrownBy(() -> locks.take(Role.OPERATION, "second", "bob"))
                    .hasMessageContaining("first by ann");
        }
        try (var next = locks.take(Role.OPERATION, "second", "bob")) {
            assertThat(next.epoch()).isEqualTo(43);
        }
    }

    @Test
    void holderThatLostTheLockCannotRaiseItsEpoch() throws IOException {
        try (var lock = locks.take(Role.OPERATION, "first", "ann")) {
            leave(2, ProcessHandle.current().pid(), Optional.empty(), Instant.now());
            assertThatThrownBy(() -> lock.raiseAbove(2))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            lost -> assertThat(lost.code()).isEqualTo(ErrorCode.LOCK_LOST));
            assertThat(file(3)).doesNotExist();
        }
    }

    private Path file(long epoch) {
        return directory.resolve("operation.lock.%010d.json".formatted(epoch));
    }

    /// Writes the lock file of a killed or suspended process.
    private void leave(long epoch, long pid, Optional<ProcessStart> started, Instant beat)
            throws IOException {
        leave(epoch, pid, started, ProcessStart.namespace(), beat);
    }

    private void leave(
            long epoch, long pid, Optional<ProcessStart> started, String namespace, Instant beat)
            throws IOException {
        new RecordFile<>(file(epoch), Holder.class)
                .write(
                        new Holder(
                                "member replace",
                                pid,
                                started,
                                namespace,
                                "ann",
                                false,
                                epoch,
                                beat,
                                false,
                                Holder.thisMachine()));
        Files.setLastModifiedTime(file(epoch), FileTime.from(beat));
    }

    private static Optional<ProcessStart> startOfThisProcess() {
        return ProcessStart.of(ProcessHandle.current().pid());
    }

    @Test
    void epochsContinueAfterLockFilesAreLost() throws IOException {
        locks = new FileLockManager(directory, () -> 7);

        for (var next : List.of(8L, 9L)) {
            try (var _ = locks.take(Role.OPERATION, "cluster scale 3", "ann")) {
                assertThat(locks.holder(Role.OPERATION).map(Holder::epoch)).contains(next);
            }
        }
    }

    @Test
    void reportsHolderToSecondCaller() throws IOException {
        try (var _ = locks.take(Role.OPERATION, "cluster scale 3", "ann")) {
            assertThatThrownBy(() -> locks.take(Role.OPERATION, "member stop", "bob"))
                    .isInstanceOf(OperatorException.class)
                    .hasMessageContaining("cluster scale 3 by ann");
            assertThat(locks.holder(Role.OPERATION).map(Holder::command))
                    .contains("cluster scale 3");
        }
        assertThat(locks.holder(Role.OPERATION)).isEmpty();
        locks.take(Role.OPERATION, "member stop", "bob").close();
    }

    @Test
    void rolesHaveSeparateLocks() throws IOException {
        try (var one = locks.take(Role.OPERATION, "a", "ann");
                var other = locks.take(Role.BACKUP, "b", "ann")) {
            one.check();
            other.check();
        }
    }

    @Test
    void takesOverFromDeadHolderWithHigherEpoch() throws IOException {
        leave(4, 1, Optional.of(new ProcessStart("an earlier boot", 7)), Instant.now());

        try (var lock = locks.take(Role.OPERATION, "a", "ann")) {
            assertThat(lock.epoch()).isEqualTo(5);
            assertThat(file(4)).doesNotExist();
        }
    }

    /// For example, the process may run out of file handles.
    @Test
    void releasesLockWhenTakingItFails() throws IOException {
        leave(4, 1, Optional.of(new ProcessStart("an earlier boot", 7)), Instant.now());
        var obstacle = Files.createDirectories(file(3).resolve("cannot be deleted"));
        assertThatThrownBy(() -> locks.take(Role.OPERATION, "a", "ann"))
                .isInstanceOf(IOException.class);

        Files.delete(obstacle);

        locks.take(Role.OPERATION, "b", "bob").close();
    }

    /// A pid from another container refers to a different process here, or to none.
    @Test
    void holderInAnotherContainerIsAliveWhileItsHeartbeatIsFresh() throws IOException {
        var start = Optional.of(new ProcessStart("this boot", 7));
        leave(4, Integer.MAX_VALUE, start, "pid:[1]", Instant.now());

        assertThat(locks.holder(Role.OPERATION)).isPresent();
        assertThatThrownBy(() -> locks.take(Role.OPERATION, "a", "ann"))
                .hasMessageContaining("member replace by ann");
    }

    /// After Ctrl-Z, the process still exists but no longer refreshes its request.
    @Test
    void ignoresClaimOfSuspendedProcess() throws IOException {
        var claim = directory.resolve("operation.yield.json");
        leave(1, ProcessHandle.current().pid(), startOfThisProcess(), Instant.now());
        Files.move(file(1), claim);
        assertThat(locks.waiter(Role.OPERATION)).isPresent();

        Files.setLastModifiedTime(claim, FileTime.from(Instant.now().minusSeconds(60)));

        assertThat(locks.waiter(Role.OPERATION)).isEmpty();
    }

    /// After a clock change, each JVM computes a different wall clock start time for the same
    /// process.
    @Test
    void holderStaysAliveAfterClockChange() throws IOException {
        leave(4, ProcessHandle.current().pid(), startOfThisProcess(), Instant.now());

        assertThat(locks.holder(Role.OPERATION)).isPresent();
        assertThatThrownBy(() -> locks.take(Role.OPERATION, "a", "ann"))
                .hasMessageContaining("member replace by ann");
    }

    @Test
    void hungHolderLosesLockAndDetectsIt() throws IOException {
        var first = locks.take(Role.OPERATION, "a", "ann");
        var hung = first.epoch();
        Files.delete(file(hung));
        leave(hung, ProcessHandle.current().pid(), startOfThisProcess(), Instant.EPOCH);
        first.close();
        leave(
                hung + 1,
                ProcessHandle.current().pid(),
                startOfThisProcess(),
                Instant.now().minusSeconds(60));

        try (var second = locks.take(Role.OPERATION, "b", "bob")) {
            second.check();
            assertThatThrownBy(first::check)
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            problem -> assertThat(problem.code()).isEqualTo(ErrorCode.LOCK_LOST));
        }
    }

    @Test
    void waitsForHeartbeatAfterClockJump() throws Exception {
        leave(
                1,
                ProcessHandle.current().pid(),
                startOfThisProcess(),
                Instant.now().minusSeconds(60));
        var beating = new CountDownLatch(1);
        var heartbeatThread =
                Thread.ofVirtual()
                        .start(() -> {
                            try {
                                assertThat(beating.await(300, TimeUnit.MILLISECONDS)).isFalse();
                                Files.setLastModifiedTime(
                                        file(1), FileTime.from(Instant.now().minusSeconds(59)));
                            } catch (IOException | InterruptedException e) {
                                throw new IllegalStateException(e);
                            }
                        });

        assertThatThrownBy(() -> locks.take(Role.OPERATION, "a", "bob"))
                .isInstanceOf(OperatorException.class);
        heartbeatThread.join();
    }

    @Test
    void daemonYieldsLockToCommand() throws Exception {
        var daemon = locks.takeYielding(Role.OPERATION, "healing", "daemon");
        var giving =
                Thread.ofVirtual()
                        .start(() -> {
                            try {
                                while (locks.waiter(Role.OPERATION).isEmpty()) {
                                    Thread.onSpinWait();
                                }
                                daemon.close();
                            } catch (IOException e) {
                                throw new IllegalStateException(e);
                            }
                        });

        try (var lock = locks.acquire(Role.OPERATION, "member stop", "ann", Duration.ZERO)) {
            lock.check();
            assertThat(locks.waiter(Role.OPERATION)).isEmpty();
        }
        giving.join();
    }

    @Test
    void waitsForAnotherCommandOnlyUntilTimeout() throws Exception {
        try (var _ = locks.take(Role.OPERATION, "cluster scale 3", "ann")) {
            assertThatThrownBy(() ->
                            locks.acquire(
                                    Role.OPERATION, "member stop", "bob", Duration.ofMillis(300)))
                    .isInstanceOf(OperatorException.class)
                    .hasMessageContaining("cluster scale 3 by ann");
        }
    }
}
