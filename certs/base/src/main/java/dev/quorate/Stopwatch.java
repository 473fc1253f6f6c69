package dev.quorate;

import java.time.Duration;

/// Measures the time since an event.
public record Stopwatch(MonotonicClock clock, long startNanos) {
    public static Stopwatch start() {
        return start(MonotonicClock.SYSTEM);
    }

    public static Stopwatch start(MonotonicClock clock) {
        return new Stopwatch(clock, clock.nanos());
    }

    public Duration elapsed() {
        return Duration.ofNanos(clock.nanos() - startNanos);
    }

    public boolean reached(Duration duration) {
        return elapsed().compareTo(duration) >= 0;
    }
}
