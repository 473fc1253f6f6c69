package dev.quorate;

import java.time.Duration;

/// A delay that doubles with each failure, up to a limit.
public final class Backoff {
    private final Duration first;
    private final Duration max;
    private int failures;

    public Backoff(Duration first, Duration max) {
        this.first = first;
        this.max = max;
    }

    /// Returns the backoff of the daemon's loops, from one second to one minute.
    public static Backoff standard() {
        return new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));
    }

    /// Returns the delay after a number of doublings, for callers that count failures themselves.
    public static Duration doubled(Duration first, long times, Duration max) {
        var delay = first.multipliedBy(1L << Math.min(times, 30));
        return delay.compareTo(max) > 0 ? max : delay;
    }

    /// Returns the delay that [#next] will return.
    public Duration current() {
        return doubled(first, failures, max);
    }

    /// Counts a failure, and returns the delay before the next attempt.
    public Duration next() {
        return doubled(first, failures++, max);
    }

    public void reset() {
        failures = 0;
    }
}
