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
    void aCommandThatAsksEndsTheWorkAndHasTheClusterThen() throws Exception {
        var holds = new FileLockManager(directory);
        var held = new CountDownLatch(1);
        Thread command;
        try (var _ = holds.takeYielding(Role.REVIEW, "the scheduled drill", "daemon");
                var way = Preemption.over(holds)) {
            command =
                    Thread.ofVirtual()
                            .start(() -> {
                                try (var _ =
                                        holds.claim(
                                                Role.REVIEW,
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
            assertThat(way.asked()).isTrue();
        }

        assertThat(Thread.currentThread().isInterrupted()).isFalse();
        assertThat(held.await(30, TimeUnit.SECONDS)).isTrue();
        command.join();
    }

    @Test
    void whatNobodyAsksForGoesOn() throws Exception {
        var holds = new FileLockManager(directory);
        try (var _ = holds.takeYielding(Role.REVIEW, "the scheduled drill", "daemon");
                var way = Preemption.over(holds)) {
            assertThat(way.asked()).isFalse();
        }

        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }
}
