package dev.quorate.backup.archiver;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Decides at which poll a change of users or roles gets its snapshot. Ordinarily that is the next.
///
/// A script that repeatedly grants the same roles also changes the auth revision. After ten
/// snapshots in an hour, the delay therefore doubles with each one, until fewer than ten polls in
/// an hour find a change. Failed snapshots have their own backoff.
final class AuthSnapshotBackoff {
    private static final int UNDELAYED_PER_HOUR = 10;
    private static final Duration HOUR = Duration.ofHours(1);
    private static final int RETRY_POLLS_MAX = 16;

    /// One hour at one poll every 30 seconds.
    private static final int DELAY_POLLS_MAX = 120;

    private final InstantSource clock;
    private final List<Instant> changes = new ArrayList<>();
    private final List<Instant> snapshots = new ArrayList<>();
    private int delayPolls = 1;
    private int retryPolls = 1;
    private long pollsSinceSnapshot;
    private long pollsSinceAttempt;

    AuthSnapshotBackoff(InstantSource clock) {
        this.clock = clock;
    }

    /// @param changed whether the state differs from that of the previous poll
    void polled(boolean changed) {
        pollsSinceSnapshot++;
        pollsSinceAttempt++;
        if (changed) {
            changes.add(clock.instant());
        }
        if (countLastHour(changes) < UNDELAYED_PER_HOUR) {
            delayPolls = 1;
        }
    }

    boolean allowsSnapshot() {
        return pollsSinceSnapshot >= delayPolls && pollsSinceAttempt >= retryPolls;
    }

    void taken() {
        pollsSinceSnapshot = 0;
        pollsSinceAttempt = 0;
        retryPolls = 1;
        snapshots.add(clock.instant());
        if (countLastHour(snapshots) >= UNDELAYED_PER_HOUR || delayPolls > 1) {
            delayPolls = Math.min(2 * delayPolls, DELAY_POLLS_MAX);
        }
    }

    void failed() {
        pollsSinceAttempt = 0;
        retryPolls = Math.min(2 * retryPolls, RETRY_POLLS_MAX);
    }

    /// Drops the other times, also those that are in the future after the clock was set back.
    private int countLastHour(List<Instant> times) {
        Instant now = clock.instant();
        times.removeIf(at -> Duration.between(at, now).abs().compareTo(HOUR) >= 0);
        return times.size();
    }
}
