package dev.quorate.daemon;

import java.time.Duration;

/// An exponential backoff from one second to one minute.
final class RetryDelay {
    static final Duration INITIAL = Duration.ofSeconds(1);
    private static final Duration MAX = Duration.ofMinutes(1);

    private Duration delay = INITIAL;

    Duration next() {
        var current = delay;
        var doubled = delay.multipliedBy(2);
        delay = doubled.compareTo(MAX) > 0 ? MAX : doubled;
        return current;
    }

    void reset() {
        delay = INITIAL;
    }
}
