package dev.quorate.daemon;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Runs a task immediately and then at a fixed interval, until it is asked to stop.
final class PeriodicTask implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    private final Duration interval;
    private final Task task;
    private final CountDownLatch ended = new CountDownLatch(1);

    /// One run of the task. It reports its own expected failures.
    interface Task {
        void run() throws InterruptedException;
    }

    PeriodicTask(Duration interval, Task task) {
        this.interval = interval;
        this.task = task;
    }

    @Override
    public void run() {
        try {
            do {
                runOnce();
            } while (!ended.await(interval.toMillis(), TimeUnit.MILLISECONDS));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /// Logs unexpected errors and continues, because a dead thread would go unnoticed.
    private void runOnce() throws InterruptedException {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.atError()
                    .setCause(e)
                    .log("periodic task {} failed", Thread.currentThread().getName());
        }
    }

    void stop() {
        ended.countDown();
    }
}
