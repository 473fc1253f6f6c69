package dev.quorate;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/// Provides wall clock time, monotonic time and sleeping.
public interface Clock extends InstantSource, MonotonicClock {

    /// Returns a clock for timeouts that follows the wall clock but ignores its jumps.
    default Clock steady() {
        var wall = this;
        var start = wall.instant();
        var begun = wall.nanos();
        return new Clock() {
            @Override
            public Instant instant() {
                var expected = start.plusNanos(nanos() - begun);
                var actual = wall.instant();
                return wasSet(expected, actual) ? expected : actual;
            }

            @Override
            public long nanos() {
                return wall.nanos();
            }

            @Override
            public void pause(Duration duration) throws InterruptedException {
                wall.pause(duration);
            }
        };
    }

    /// Returns whether the difference is too large to be a normal clock correction.
    static boolean wasSet(Instant expected, Instant actual) {
        return Duration.between(expected, actual).abs().compareTo(Duration.ofSeconds(2)) > 0;
    }

    static Clock of(InstantSource wall) {
        return new Clock() {
            @Override
            public Instant instant() {
                return wall.instant();
            }

            @Override
            public long nanos() {
                return SYSTEM.nanos();
            }
        };
    }
}
