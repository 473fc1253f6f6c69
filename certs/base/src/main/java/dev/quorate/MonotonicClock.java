package dev.quorate;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Measures time without following changes of the wall clock, and sleeps. Tests pass their own.
@FunctionalInterface
public interface MonotonicClock {
    MonotonicClock SYSTEM = System::nanoTime;

    /// Returns nanoseconds since an arbitrary origin.
    long nanos();

    default void pause(Duration duration) throws InterruptedException {
        Deadline.pause(duration);
    }

    /// Sleeps until a signal or for `timeout`, and returns whether the signal was given.
    default boolean await(CountDownLatch signal, Duration timeout) throws InterruptedException {
        return signal.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }
}
