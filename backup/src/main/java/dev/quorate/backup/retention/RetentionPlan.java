package dev.quorate.backup.retention;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// What is to become of each backup, oldest first.
public record RetentionPlan(List<Verdict> verdicts) {
    /// Longer than from one prune by the clock to the next, so that nothing piles up.
    private static final Duration AT_ONCE = Duration.ofDays(2);

    /// So that years that pile up all the same are gone in weeks.
    private static final int AT_ONCE_PERCENT = 10;

    public RetentionPlan {
        verdicts = List.copyOf(verdicts);
    }

    /// @param reason in a few words, for the one who reads the plan
    public record Verdict(RetentionCandidate backup, boolean kept, String reason) {}

    public List<Verdict> kept() {
        return verdicts.stream().filter(Verdict::kept).toList();
    }

    public List<Verdict> removed() {
        return verdicts.stream().filter(verdict -> !verdict.kept()).toList();
    }

    /// Whether so much goes at once that a person should look twice.
    public boolean removesMoreThanHalf() {
        return removed().size() * 2 > verdicts.size();
    }

    /// Where nobody looks twice, so much goes little by little, the oldest first: if a rule is
    /// wrong, there is time to notice.
    ///
    /// @return from when on backups wait for another time; empty when none does
    public Optional<Instant> waitingFrom() {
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

    /// The same, but what was taken from a moment on stays for now.
    public RetentionPlan upTo(Instant moment) {
        return new RetentionPlan(
                verdicts.stream()
                        .map(verdict ->
                                verdict.kept() || verdict.backup().id().takenAt().isBefore(moment)
                                        ? verdict
                                        : new Verdict(verdict.backup(), true, "goes another time"))
                        .toList());
    }
}
