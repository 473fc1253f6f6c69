package dev.quorate.app.status;

import dev.quorate.app.status.model.Condition;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Records the first message of an active condition, and when the daemon has checked it.
///
/// @param reason text, because a later release may no longer have the reason
/// @param message for a fault of the members, the first message, because a later one may describe
///   the repair. Otherwise the last, which has the current figures.
/// @param severity the highest so far
/// @param seenAt the last check that found the condition
/// @param unobserved the times before `seenAt` without checks, in order
public record Observation(
        String reason,
        String subject,
        String message,
        Condition.Severity severity,
        Instant seenAt,
        List<Unobserved> unobserved) {
    /// Checks are seconds apart. A longer pause means that the daemon was not watching.
    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);

    private static final Duration STORE_INTERVAL_MAX = Duration.ofMinutes(1);

    /// A daemon that keeps restarting must not grow the record without limit.
    private static final int UNOBSERVED_MAX = 20;

    public static Observation of(Condition condition, Instant seenAt) {
        return new Observation(
                condition.reason().text(),
                condition.subject(),
                condition.message(),
                condition.severity(),
                seenAt,
                List.of());
    }

    public boolean isAbout(Condition condition) {
        return reason.equals(condition.reason().text()) && subject.equals(condition.subject());
    }

    /// Returns this observation after a check that has found the condition again, or found it gone.
    ///
    /// @param restarted whether the check is this daemon's first of the condition
    public Observation checked(Condition condition, Instant now, boolean restarted) {
        var times = new ArrayList<>(unobserved);
        if (now.isAfter(seenAt.plus(restarted ? Duration.ZERO : PAUSE_MAX))) {
            times.add(new Unobserved(seenAt, now));
        }
        if (times.size() > UNOBSERVED_MAX) {
            Instant from = times.removeFirst().from();
            times.set(0, new Unobserved(from, times.getFirst().to()));
        }
        Condition.Severity highest =
                condition.severity().compareTo(severity) > 0 ? condition.severity() : severity;
        String text = condition.needsProbe() ? message : condition.message();
        return new Observation(reason, subject, text, highest, now, List.copyOf(times));
    }

    /// Returns whether it is time to store the next check. A warning can last for months, so this
    /// becomes rarer with the condition's age. A stop then turns the last tenth at most into
    /// unobserved time.
    public boolean isDue(Instant since, Instant now) {
        Duration tenth = Duration.between(since, seenAt).abs().dividedBy(10);
        Duration interval = tenth.compareTo(STORE_INTERVAL_MAX) < 0 ? tenth : STORE_INTERVAL_MAX;
        return Duration.between(seenAt, now).abs().compareTo(interval) > 0;
    }

    /// Returns whether a daemon that was still checking would have stored a later check.
    public boolean isOverdue(Instant since, Instant now) {
        Instant tolerated = now.minus(PAUSE_MAX);
        return tolerated.isAfter(seenAt) && isDue(since, tolerated);
    }
}
