package dev.quorate.backup.log;

import dev.quorate.Clock;
import dev.quorate.Stopwatch;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/// A wall clock that follows a jump only once the new time has lasted. It is thread-safe.
///
/// A jump may be an error, its correction, or the end of a suspension, so either side may be right.
/// The archiver takes a revision's earliest time from this clock, and its latest time from the wall
/// clock. After a jump, the two are far apart or in the wrong order, and a restore to a time sees
/// the doubt.
public final class SettledClock implements InstantSource {
    /// NTP polls at least every 1,024 seconds by default (`maxpoll` in chrony.conf).
    static final Duration SETTLING_TIME = Duration.ofMinutes(20);

    private final Clock wall;
    private Clock steady;
    private Optional<Stopwatch> sinceJump = Optional.empty();

    public SettledClock(Clock wall) {
        this.wall = wall;
        this.steady = wall.steady();
    }

    @Override
    public synchronized Instant instant() {
        if (!Clock.wasSet(steady.instant(), wall.instant())) {
            sinceJump = Optional.empty();
        } else if (sinceJump.isEmpty()) {
            sinceJump = Optional.of(Stopwatch.start(wall));
        } else if (sinceJump.get().reached(SETTLING_TIME)) {
            steady = wall.steady();
            sinceJump = Optional.empty();
        }
        return steady.instant();
    }
}
