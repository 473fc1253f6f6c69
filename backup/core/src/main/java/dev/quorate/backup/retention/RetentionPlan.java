package dev.quorate.backup.retention;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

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
    public record Verdict(RetentionCandidate backup, Disposition disposition, String reason) {
        public boolean kept() {
            return switch (disposition) {
                case RETAINED, WITHIN_WINDOW -> true;
                case EXPIRED, THINNED -> false;
            };
        }

        boolean thinned() {
            return disposition == Disposition.THINNED;
        }
    }

    /// The outcome of a prune for one backup.
    public enum Disposition {
        /// The backup stays.
        RETAINED,
        /// The backup stays because of the recovery window, unless [Thinning] finds it redundant.
        WITHIN_WINDOW,
        /// The backup is removed, because no rule retains it.
        EXPIRED,
        /// The backup is removed, because an earlier snapshot and the archive restore the same
        /// data.
        THINNED
    }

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
        // Each day, one old backup expires. It must not use up the limit of the much newer thinned
        // snapshots, or their backlog would never clear.
        return Stream.of(false, true)
                .flatMap(thinned -> limit(thinned).stream())
                .min(Comparator.naturalOrder());
    }

    private Optional<Instant> limit(boolean thinned) {
        var times =
                removed().stream()
                        .filter(verdict -> verdict.thinned() == thinned)
                        .map(verdict -> verdict.backup().id().takenAt())
                        .toList();
        return times.stream()
                .skip(verdicts.size() * AT_ONCE_PERCENT / 100)
                .filter(takenAt -> takenAt.isAfter(times.getFirst().plus(AT_ONCE)))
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
                                                Disposition.RETAINED,
                                                "expired, left for a later run"))
                        .toList());
    }
}
