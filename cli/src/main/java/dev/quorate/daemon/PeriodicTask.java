package dev.quorate.daemon;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Does the same again and again, at once for the first time, until it is told to end.
final class PeriodicTask implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    private final Duration every;
    private final Round round;
    private final CountDownLatch ended = new CountDownLatch(1);

    /// One time. It says itself what goes wrong.
    interface Round {
        void make() throws InterruptedException;
    }

    PeriodicTask(Duration every, Round round) {
        this.every = every;
        this.round = round;
    }

    @Override
    public void run() {
        try {
            do {
                make();
            } while (!ended.await(every.toMillis(), TimeUnit.MILLISECONDS));
        } catch (InterruptedException told) {
            Thread.currentThread().interrupt();
        }
    }

    /// What nobody has foreseen ends this round alone: a thread that is gone would not be missed.
    private void make() throws InterruptedException {
        try {
            round.make();
        } catch (RuntimeException | Error unforeseen) {
            LOG.atError()
                    .setCause(unforeseen)
                    .log("a round of {} failed", Thread.currentThread().getName());
        }
    }

    void end() {
        ended.countDown();
    }
}
