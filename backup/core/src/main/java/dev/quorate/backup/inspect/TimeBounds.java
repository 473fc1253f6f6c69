package dev.quorate.backup.inspect;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/// The earliest and the latest possible time of a change. It has the one limit that decides whether
/// a change can be placed before or after a time.
public record TimeBounds(Instant notBefore, Instant notAfter) {
    /// A running archiver knows the time of a change to about a second.
    public static final Duration DOUBT_MAX = Duration.ofSeconds(3);

    /// Returns whether the bounds are close enough to stand for one point in time. So are bounds in
    /// the wrong order, which record a jump of the clock and have their own rules.
    public boolean isExact() {
        return !notBefore.plus(DOUBT_MAX).isBefore(notAfter);
    }

    /// Returns whether the change may be on either side of a time, and cannot be placed. Output and
    /// snapshots have times in milliseconds, so the millisecond of the earliest time is no doubt.
    public boolean leavesInDoubt(Instant time) {
        return !isExact()
                && notBefore.isBefore(time.truncatedTo(ChronoUnit.MILLIS))
                && notAfter.isAfter(time);
    }
}
