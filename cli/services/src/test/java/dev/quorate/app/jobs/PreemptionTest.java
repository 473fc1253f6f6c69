package dev.quorate.app.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.file.FileLockManager;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

class PreemptionTest {
    @TempDir private Path directory;

    @Test
    void commandInterruptsTheJobAndGetsTheLock() throws Exception {
        var locks = new FileLockManager(directory, () -> 0);
        var held = new CountDownLatch(1);
        Thread command;
        try (var _ = locks.takeYielding(Role.VERIFY, "the scheduled drill", "daemon");
                var preemption = Preemption.watch(locks)) {
            command =
                    Thread.ofVirtual()
                            .start(() -> {
                                try (var _ =
                                        locks.acquire(
                                                Role.VERIFY,
                                                "schedule run drill",
                                                "ann",
                                                Duration.ZERO)) {
                                    held.countDown();
                                } catch (Exception refused) {
                                    throw new AssertionError(refused);
                                }
                            });
            assertThatExceptionOfType(InterruptedException.class)
                    .isThrownBy(() -> held.await(30, TimeUnit.SECONDS));
            assertThat(preemption.preempted()).isTrue();
        }

        assertThat(Thread.currentThread().isInterrupted()).isFalse();
        assertThat(held.await(30, TimeUnit.SECONDS)).isTrue();
        command.join();
    }

    @Test
    void jobContinuesWhenNoCommandWaits() throws Exception {
        var locks = new FileLockManager(directory, () -> 0);
        try (var _ = locks.takeYielding(Role.VERIFY, "the scheduled drill", "daemon");
                var preemption = Preemption.watch(locks)) {
            assertThat(preemption.preempted()).isFalse();
        }

        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }
}
