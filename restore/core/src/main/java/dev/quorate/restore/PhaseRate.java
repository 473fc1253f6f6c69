package dev.quorate.restore;

import java.time.Duration;

/// Models the duration of one restore phase as a fixed cost plus a cost per byte.
///
/// @param fixedSeconds the duration for a small database
/// @param bytesPerSecond the throughput on top of the fixed cost
/// @param small the number of measurements with a small database
/// @param large the number of measurements with a large database
record PhaseRate(double fixedSeconds, double bytesPerSecond, int small, int large) {
    /// Below this size, the duration of a phase says nothing about its throughput.
    static final long LARGE_BYTES_MIN = 16L << 20;

    private static final double SECONDS_MIN = 0.05;

    static PhaseRate guess(double fixedSeconds, double bytesPerSecond) {
        return new PhaseRate(fixedSeconds, bytesPerSecond, 0, 0);
    }

    Duration estimate(long bytes) {
        return Duration.ofMillis(Math.round(1000 * (fixedSeconds + bytes / bytesPerSecond)));
    }

    /// Returns whether a restore of a similar size has been measured.
    boolean measured(long bytes) {
        return bytes < LARGE_BYTES_MIN ? small + large > 0 : large > 0;
    }

    /// Adds a measurement, which weighs as much as all earlier ones together.
    PhaseRate learn(long bytes, Duration took) {
        double seconds = took.toMillis() / 1000.0;
        if (bytes < LARGE_BYTES_MIN) {
            double mean = small == 0 ? seconds : (fixedSeconds + seconds) / 2;
            return new PhaseRate(mean, bytesPerSecond, small + 1, large);
        }
        double rate = bytes / Math.max(SECONDS_MIN, seconds - fixedSeconds);
        double mean = large == 0 ? rate : (bytesPerSecond + rate) / 2;
        return new PhaseRate(fixedSeconds, mean, small, large + 1);
    }
}
