package dev.quorate.backup.retention;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The retention decision for each backup, oldest first.
public record RetentionPlan(List<Verdict> verdicts) {
    /// Longer than the interval between scheduled prunes, so that no backlog builds up.
    static final Duration AT_ONCE = Duration.ofDays(2);

    /// Clears even a backlog of years within weeks.
    private static final int AT_ONCE_PERCENT = 10;

    public RetentionPlan {
        verdicts = List.copyOf(verdicts);
    }

    /// The decision for one backup.
    ///
    /// @param reason a short explanation for the operator
    public record Verdict(RetentionCandidate backup, boolean kept, String reason) {}

    public List<Verdict> kept() {
        return verdicts.stream().filter(Verdict::kept).toList();
    }

    public List<Verdict> removed() {
        return verdicts.stream().filter(verdict -> !verdict.kept()).toList();
    }

    /// Returns true if the plan is large enough to need an operator's confirmation.
    public boolean removesMoreThanHalf() {
        return removed().size() * 2 > verdicts.size();
    }

    /// Limits a large unattended prune to the oldest backups, which leaves time to notice a wrong
    /// policy.
    ///
    /// @return the time from which backups are left for a later run; empty if none are
    public Optional<Instant> postponedFrom() {
        if (!removesMoreThanHalf()) {
            return Optional.empty();
        }
        var times = removed().stream().map(verdict -> verdict.backup().id().takenAt()).toList();
        var atOnce = times.getFirst().plus(AT_ONCE);
        return times.stream()
                .skip(verdicts.size() * AT_ONCE_PERCENT / 100)
                .filter(takenAt -> takenAt.isAfter(atOnce))
                .findFirst();
    }

    /// Returns a copy that retains all backups taken at or after the given time.
    public RetentionPlan upTo(Instant cutoff) {
        return new RetentionPlan(
                verdicts.stream()
                        .map(verdict ->
                                verdict.kept() || verdict.backup().id().takenAt().isBefore(cutoff)
                                        ? verdict
                                        : new Verdict(
                                                verdict.backup(),
                                                true,
                                                "expired, left for a later run"))
                        .toList());
    }
}
