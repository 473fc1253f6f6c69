package dev.quorate.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.state.LockManager;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Nobody would notice that a cluster is watched no more.
class ClusterLoopTest {
    private static final int PATIENCE_SECONDS = 30;

    /// The daemon was frozen in the middle of a healing.
    @Test
    void watchesAgainAfterACommandHasTakenTheCluster() throws Exception {
        expectOpenedAgain(() -> {
            throw LockManager.overtaken();
        });
    }

    @Test
    void watchesAgainAfterAnError() throws Exception {
        expectOpenedAgain(() -> {
            throw new StackOverflowError();
        });
    }

    private static void expectOpenedAgain(ClusterLoop.Opening failing) throws Exception {
        var openings = new CountDownLatch(2);
        var loop =
                new ClusterLoop(
                        "dev",
                        () -> {
                            openings.countDown();
                            return failing.open();
                        },
                        () -> {});
        var thread = Thread.ofVirtual().start(loop);

        assertThat(openings.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();

        loop.end();
        thread.join();
    }

    /// Certificates are renewed in rounds.
    @Test
    void aRoundThatEndsInAnErrorIsNotTheLast() throws Exception {
        var made = new CountDownLatch(2);
        var rounds =
                new PeriodicTask(
                        Duration.ofMillis(100),
                        () -> {
                            made.countDown();
                            throw new StackOverflowError();
                        });
        var thread = Thread.ofVirtual().start(rounds);

        assertThat(made.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();

        rounds.end();
        thread.join();
    }
}
