package dev.quorate;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/// Polls a condition until it is true or a timeout expires.
public final class Await {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private Await() {}

    /// Returns whether the condition became true before the timeout.
    public static boolean until(Duration timeout, Condition condition)
            throws IOException, InterruptedException {
        var deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.holds()) {
            if (System.nanoTime() - deadline >= 0) {
                return false;
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
        return true;
    }

    /// A check that may do I/O.
    @FunctionalInterface
    public interface Condition {
        boolean holds() throws IOException;
    }
}
