package dev.quorate.backup.retention;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.retention.RetentionCandidate.Standing;
import dev.quorate.backup.retention.RetentionPlan.Verdict;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAdjusters;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Which backups stay. Age alone never removes one: the newest verified one of each lineage stays,
/// and so do the newest `keep` verified ones, whatever the clock says.
///
/// @param keep how many of the newest verified ones stay at least, over all lineages; 1 or more
/// @param window younger ones stay whatever their number, and so does the one with which it begins:
///   changes that were archived since are brought back with it
/// @param daily of so many days the newest verified one stays
/// @param weekly of so many weeks the newest verified one stays; weeks begin on Monday, UTC
public record RetentionPolicy(int keep, Duration window, int daily, int weekly) {
    private static final Duration DAY = Duration.ofDays(1);

    private static final Comparator<RetentionCandidate> BY_TIME =
            Comparator.comparing(RetentionCandidate::id).thenComparing(RetentionCandidate::lineage);

    /// Within a lineage revisions only grow; a clock may jump.
    private static final Comparator<RetentionCandidate> BY_REVISION =
            Comparator.comparingLong((RetentionCandidate candidate) -> candidate.id().revision())
                    .thenComparing(RetentionCandidate::id);

    public RetentionPolicy {
        if (keep < 1 || window.isNegative() || daily < 0 || weekly < 0) {
            throw new IllegalArgumentException(
                    "keep %d, window %s, daily %d, weekly %d"
                            .formatted(keep, window, daily, weekly));
        }
    }

    public RetentionPolicy(int keep, Duration window) {
        this(keep, window, 0, 0);
    }

    /// @param all every backup of one cluster
    public RetentionPlan plan(Collection<RetentionCandidate> all, Instant now) {
        var start = windowStart(all, now);
        var chosen = choose(List.copyOf(all), start);
        var ifWhole = choose(all.stream().map(RetentionCandidate::ifWhole).toList(), start);
        return new RetentionPlan(
                all.stream()
                        .sorted(BY_TIME)
                        .map(candidate -> verdict(candidate, chosen, ifWhole, now))
                        .toList());
    }

    private Chosen choose(List<RetentionCandidate> all, Instant start) {
        var verified =
                all.stream()
                        .filter(RetentionCandidate::verified)
                        .sorted(BY_TIME.reversed())
                        .toList();
        return new Chosen(
                all,
                Set.copyOf(verified.stream().limit(keep).toList()),
                newestOfEach(verified, daily, RetentionPolicy::day),
                newestOfEach(verified, weekly, RetentionPolicy::week),
                start,
                verified.stream()
                        .filter(candidate -> !candidate.id().takenAt().isAfter(start))
                        .findFirst());
    }

    /// @param all among which it was chosen
    /// @param before the newest from before the window, by which its length was measured
    private record Chosen(
            List<RetentionCandidate> all,
            Set<RetentionCandidate> newest,
            Set<RetentionCandidate> daily,
            Set<RetentionCandidate> weekly,
            Instant windowStart,
            Optional<RetentionCandidate> before) {}

    /// From when on each point is to be brought back. Time does not pass while no backup is taken,
    /// and no clock that runs ahead makes all of them old at once, whether or not one was taken by
    /// it.
    public Instant windowStart(Collection<RetentionCandidate> all, Instant now) {
        var taken =
                all.stream()
                        .filter(RetentionCandidate::verified)
                        .map(candidate -> candidate.id().takenAt())
                        .filter(takenAt -> !takenAt.isAfter(now))
                        .sorted(Comparator.reverseOrder())
                        .toList();
        var from = taken.isEmpty() ? now : taken.getFirst();
        var left = window;
        for (int i = 1; i < taken.size(); i++) {
            var passed = passed(taken, i);
            if (passed.compareTo(left) >= 0) {
                break;
            }
            left = left.minus(passed);
            from = taken.get(i);
        }
        return from.minus(left);
    }

    /// How much older a backup is than the next: no more than a day, or than lies before it.
    private static Duration passed(List<Instant> newestFirst, int at) {
        var since = Duration.between(newestFirst.get(at), newestFirst.get(at - 1));
        if (at + 1 == newestFirst.size()) {
            return since;
        }
        var before = Duration.between(newestFirst.get(at + 1), newestFirst.get(at));
        return Collections.min(List.of(since, Collections.max(List.of(DAY, before))));
    }

    /// With which one of a lineage the window begins: the last verified one before the first that
    /// is younger. One that looks older than what it follows was taken while a clock ran behind.
    ///
    /// @return empty when the window is longer than the lineage
    public Optional<RetentionCandidate> windowBase(
            LineageId lineage, Collection<RetentionCandidate> all, Instant start, Instant now) {
        return all.stream()
                .filter(candidate -> candidate.lineage().equals(lineage) && candidate.verified())
                .sorted(BY_REVISION)
                .takeWhile(candidate -> !within(candidate, start, now))
                .filter(candidate -> !candidate.id().takenAt().isAfter(start))
                .reduce((_, later) -> later);
    }

    private static boolean within(RetentionCandidate candidate, Instant start, Instant now) {
        var taken = candidate.id().takenAt();
        return taken.isAfter(start) && !taken.isAfter(now);
    }

    /// Whether it, or a verified one that it follows, was taken within the window.
    private static boolean young(
            RetentionCandidate one, List<RetentionCandidate> all, Instant start, Instant now) {
        return within(one, start, now)
                || all.stream()
                        .filter(other -> other.lineage().equals(one.lineage()) && other.verified())
                        .filter(other -> other.id().revision() < one.id().revision())
                        .anyMatch(other -> within(other, start, now));
    }

    private static Set<RetentionCandidate> newestOfEach(
            List<RetentionCandidate> newestFirst, int count, Function<Instant, LocalDate> period) {
        var seen = new LinkedHashMap<LocalDate, RetentionCandidate>();
        newestFirst.forEach(
                candidate -> seen.putIfAbsent(period.apply(candidate.id().takenAt()), candidate));
        return Set.copyOf(seen.values().stream().limit(count).toList());
    }

    private static LocalDate day(Instant time) {
        return LocalDate.ofInstant(time, ZoneOffset.UTC);
    }

    private static LocalDate week(Instant time) {
        return day(time).with(TemporalAdjusters.previousOrSame(DayOfWeek.MONDAY));
    }

    /// @param ifWhole what would be chosen if none were damaged: one that only could not be read
    ///   for a while is whole again later, so it stays as long as if it were, and displaces no
    ///   other
    private Verdict verdict(
            RetentionCandidate candidate, Chosen chosen, Chosen ifWhole, Instant now) {
        var why = reasonToKeep(candidate, chosen, now);
        if (why.isEmpty() && candidate.standing() == Standing.UNVERIFIED) {
            why =
                    reasonToKeep(candidate.ifWhole(), ifWhole, now)
                            .map(reason -> "damaged, otherwise " + reason);
        }
        return why.isPresent()
                ? new Verdict(candidate, true, why.get())
                : new Verdict(candidate, false, reasonToRemove(candidate));
    }

    private Optional<String> reasonToKeep(
            RetentionCandidate candidate, Chosen chosen, Instant now) {
        var all = chosen.all();
        var anchor = anchor(candidate.lineage(), all);
        if (candidate.held()) {
            return Optional.of("held");
        }
        if (anchor.isEmpty()) {
            return Optional.of("nothing of this lineage is verified");
        }
        if (anchor.get().equals(candidate)) {
            return Optional.of("newest verified of its lineage");
        }
        if (BY_REVISION.compare(candidate, anchor.get()) > 0) {
            return Optional.of("no newer one of this lineage is verified");
        }
        if (frozen(candidate.lineage(), all)) {
            return Optional.of("frozen: the newest of this lineage is suspect");
        }
        if (candidate.verified() && chosen.newest().contains(candidate)) {
            return Optional.of("one of the newest %d verified".formatted(keep));
        }
        if (candidate.id().takenAt().isAfter(now)) {
            return Optional.of("taken in the future: a clock was wrong");
        }
        if (young(candidate, all, chosen.windowStart(), now)) {
            return Optional.of("younger than " + days(window));
        }
        if (chosen.before().equals(Optional.of(candidate))
                || windowBase(candidate.lineage(), all, chosen.windowStart(), now)
                        .equals(Optional.of(candidate))) {
            return Optional.of("the last %s begin with it".formatted(days(window)));
        }
        if (chosen.daily().contains(candidate)) {
            return Optional.of("newest of its day, of the last %d days".formatted(daily));
        }
        return chosen.weekly().contains(candidate)
                ? Optional.of("newest of its week, of the last %d weeks".formatted(weekly))
                : Optional.empty();
    }

    private String reasonToRemove(RetentionCandidate candidate) {
        var why =
                switch (candidate.standing()) {
                    case VERIFIED -> "not one of " + kept();
                    case SUSPECT -> "suspect";
                    case UNVERIFIED -> "damaged";
                };
        return why + ", older than " + days(window);
    }

    private String kept() {
        var kept = "the newest %d".formatted(keep);
        return daily + weekly == 0 ? kept : kept + ", nor the newest of a day or week that is kept";
    }

    private static Optional<RetentionCandidate> anchor(
            LineageId lineage, List<RetentionCandidate> all) {
        return all.stream()
                .filter(other -> other.lineage().equals(lineage) && other.verified())
                .max(BY_REVISION);
    }

    private static boolean frozen(LineageId lineage, List<RetentionCandidate> all) {
        return all.stream()
                .filter(other -> other.lineage().equals(lineage))
                .max(BY_TIME)
                .filter(last -> last.standing() == Standing.SUSPECT)
                .isPresent();
    }

    private static String days(Duration duration) {
        return duration.toHours() % 24 == 0 ? duration.toDays() + "d" : duration.toHours() + "h";
    }
}
