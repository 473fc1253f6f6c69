package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.state.LockManager;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Tests that the daemon's loops survive failures, since a dead loop would go unnoticed.
class ClusterLoopTest {
    private static final int TIMEOUT_SECONDS = 30;

    /// This happens when the daemon was frozen during a repair.
    @Test
    void resumesAfterACommandTookTheClusterLock() throws Exception {
        expectOpenedAgain(() -> {
            throw LockManager.lockLost();
        });
    }

    @Test
    void resumesAfterAnError() throws Exception {
        expectOpenedAgain(() -> {
            throw new StackOverflowError();
        });
    }

    private static void expectOpenedAgain(ClusterLoop.SessionFactory failing) throws Exception {
        var openings = new CountDownLatch(2);
        var loop =
                new ClusterLoop(
                        "dev",
                        () -> {
                            openings.countDown();
                            return failing.open();
                        },
                        () -> {},
                        _ -> {});
        var thread = Thread.ofVirtual().start(loop);

        assertThat(openings.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();

        loop.stop();
        thread.join();
    }

    /// Certificate renewal depends on this.
    @Test
    void periodicTaskRunsAgainAfterAnError() throws Exception {
        var runs = new CountDownLatch(2);
        var task =
                new PeriodicTask(
                        Duration.ofMillis(100),
                        () -> {
                            runs.countDown();
                            throw new StackOverflowError();
                        });
        var thread = Thread.ofVirtual().start(task);

        assertThat(runs.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();

        task.stop();
        thread.join();
    }
}
