package dev.quorate.backup.retention;

import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.retention.RetentionCandidate.VerificationState;
import dev.quorate.backup.retention.RetentionPlan.Disposition;
import dev.quorate.backup.retention.RetentionPlan.Verdict;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.temporal.TemporalAdjusters;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Decides which backups to retain. Age alone never removes a backup: the newest verified backup of
/// each lineage and the newest `keep` verified backups are always retained.
///
/// @param keep the minimum number of newest verified backups, across all lineages; at least 1
/// @param window the recovery window; every point within it stays restorable, from the base
///   snapshot that archived changes at its start are replayed onto
/// @param unthinnedHours the number of newest hours whose backups are all retained; older backups
///   within the window are thinned to one per day where the archive covers them
/// @param daily the number of days to retain the newest verified backup of each day
/// @param weekly the same for weeks, which start on Monday in UTC
public record RetentionPolicy(
        int keep, Duration window, int unthinnedHours, int daily, int weekly) {

    private static final Duration DAY = Duration.ofDays(1);

    private static final Comparator<RetentionCandidate> BY_TIME =
            Comparator.comparing(RetentionCandidate::id).thenComparing(RetentionCandidate::lineage);

    /// Revisions only increase within a lineage, whereas a clock can jump.
    static final Comparator<RetentionCandidate> BY_REVISION =
            Comparator.comparingLong((RetentionCandidate candidate) -> candidate.id().revision())
                    .thenComparing(RetentionCandidate::id);

    public RetentionPolicy {
        if (keep < 1 || window.isNegative() || unthinnedHours < 0 || daily < 0 || weekly < 0) {
            throw new IllegalArgumentException(
                    "invalid retention policy: keep %d, window %s, unthinned hours %d, daily %d, weekly %d"
                            .formatted(keep, window, unthinnedHours, daily, weekly));
        }
    }

    public RetentionPolicy(int keep, Duration window) {
        this(keep, window, Integer.MAX_VALUE, 0, 0);
    }

    /// Returns whether any rule of this policy retains less than that of the other.
    public boolean keepsLessThan(RetentionPolicy other) {
        return keep < other.keep
                || window.compareTo(other.window) < 0
                || unthinnedHours < other.unthinnedHours
                || daily < other.daily
                || weekly < other.weekly;
    }

    /// Returns the rules that a command can override, such as `keep 7, window 14d`.
    public String text() {
        return "keep %d, window %s".formatted(keep, Text.duration(window));
    }

    /// Returns the verified backups that only the window retains, and that are neither recent nor
    /// the last of their day. [Thinning] removes them unless a restorable revision depends on them.
    Set<RetentionCandidate> thinnable(RetentionPlan plan, Instant cutoff, Instant now) {
        var newestFirst =
                plan.verdicts().stream()
                        .map(Verdict::backup)
                        .filter(RetentionCandidate::verified)
                        .filter(candidate -> !candidate.id().takenAt().isAfter(now))
                        .sorted(BY_TIME.reversed())
                        .toList();
        var recent =
                newestFirst.stream()
                        .map(RetentionPolicy::hour)
                        .distinct()
                        .limit(unthinnedHours)
                        .collect(Collectors.toSet());
        var days = newestOfEach(newestFirst, Integer.MAX_VALUE, RetentionPolicy::day);
        return plan.kept().stream()
                .filter(verdict -> verdict.disposition() == Disposition.WITHIN_WINDOW)
                .map(Verdict::backup)
                .filter(candidate -> candidate.id().takenAt().isBefore(cutoff))
                .filter(candidate ->
                        candidate.verified()
                                && !recent.contains(hour(candidate))
                                && !days.contains(candidate))
                .collect(Collectors.toSet());
    }

    private static Instant hour(RetentionCandidate candidate) {
        return candidate.id().takenAt().truncatedTo(ChronoUnit.HOURS);
    }

    /// @param all all backups of one cluster
    public RetentionPlan plan(Collection<RetentionCandidate> all, Instant now) {
        var start = windowStart(all, now);
        var chosen = choose(List.copyOf(all), start, now);
        var ifAllVerified =
                choose(all.stream().map(RetentionCandidate::asIfVerified).toList(), start, now);
        return new RetentionPlan(
                all.stream()
                        .sorted(BY_TIME)
                        .map(candidate -> verdict(candidate, chosen, ifAllVerified, now))
                        .toList());
    }

    private Selection choose(List<RetentionCandidate> all, Instant start, Instant now) {
        var verified =
                all.stream()
                        .filter(RetentionCandidate::verified)
                        .sorted(BY_TIME.reversed())
                        .toList();
        var lineages = new HashMap<LineageId, LineageFacts>();
        all.stream()
                .collect(Collectors.groupingBy(RetentionCandidate::lineage))
                .forEach(
                        (lineage, own) -> lineages.put(lineage, factsOf(lineage, own, start, now)));
        return new Selection(
                lineages,
                Set.copyOf(verified.stream().limit(keep).toList()),
                newestOfEach(verified, daily, RetentionPolicy::day),
                newestOfEach(verified, weekly, RetentionPolicy::week),
                start,
                verified.stream()
                        .filter(candidate -> !candidate.id().takenAt().isAfter(start))
                        .findFirst());
    }

    /// @param before the newest backup from before the window, which was used to measure the
    ///   window's length
    private record Selection(
            Map<LineageId, LineageFacts> lineages,
            Set<RetentionCandidate> newest,
            Set<RetentionCandidate> daily,
            Set<RetentionCandidate> weekly,
            Instant windowStart,
            Optional<RetentionCandidate> before) {}

    /// What the verdicts on all backups of a lineage depend on.
    ///
    /// @param anchor the verified backup with the highest revision
    /// @param frozen whether the newest backup is suspect
    /// @param firstInWindow the lowest revision of a verified backup that was taken within the
    ///   window
    private record LineageFacts(
            Optional<RetentionCandidate> anchor,
            boolean frozen,
            long firstInWindow,
            Optional<RetentionCandidate> windowBase) {}

    private LineageFacts factsOf(
            LineageId lineage, List<RetentionCandidate> own, Instant start, Instant now) {
        List<RetentionCandidate> verified =
                own.stream().filter(RetentionCandidate::verified).toList();
        return new LineageFacts(
                verified.stream().max(BY_REVISION),
                Collections.max(own, BY_TIME).suspect(),
                verified.stream()
                        .filter(candidate -> within(candidate, start, now))
                        .mapToLong(candidate -> candidate.id().revision())
                        .min()
                        .orElse(Long.MAX_VALUE),
                windowBase(lineage, own, start, now));
    }

    /// Returns the start of the recovery window. Periods without backups do not count toward the
    /// window, so a clock that jumps ahead cannot expire all backups at once, even if a backup was
    /// taken with that clock.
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

    /// Returns the time between a backup and the next one, capped at the larger of one day and the
    /// previous interval.
    private static Duration passed(List<Instant> newestFirst, int at) {
        var since = Duration.between(newestFirst.get(at), newestFirst.get(at - 1));
        if (at + 1 == newestFirst.size()) {
            return since;
        }
        var before = Duration.between(newestFirst.get(at + 1), newestFirst.get(at));
        return Collections.min(List.of(since, Collections.max(List.of(DAY, before))));
    }

    /// Returns the base snapshot of a lineage's window: the last verified backup, by revision,
    /// before the first one within the window. A later revision with an older timestamp was taken
    /// while the clock was behind.
    ///
    /// @return empty if the lineage is younger than the window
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

    /// @param ifAllVerified the selection if all backups had passed verification. A backup may have
    ///   been unreadable only temporarily, so it is retained as long as a verified one would be,
    ///   but supersedes no other backup.
    private Verdict verdict(
            RetentionCandidate candidate, Selection chosen, Selection ifAllVerified, Instant now) {
        Optional<Verdict> kept = verdictToKeep(candidate, chosen, now);
        if (kept.isEmpty() && candidate.state() == VerificationState.UNVERIFIED) {
            kept =
                    verdictToKeep(candidate.asIfVerified(), ifAllVerified, now)
                            .flatMap(ifVerified ->
                                    retained(
                                            candidate,
                                            "failed verification, but " + ifVerified.reason()));
        }
        return kept.orElseGet(
                () -> new Verdict(candidate, Disposition.EXPIRED, reasonToRemove(candidate)));
    }

    private static Optional<Verdict> retained(RetentionCandidate candidate, String reason) {
        return Optional.of(new Verdict(candidate, Disposition.RETAINED, reason));
    }

    private Optional<Verdict> verdictToKeep(
            RetentionCandidate candidate, Selection chosen, Instant now) {
        LineageFacts lineage = Objects.requireNonNull(chosen.lineages().get(candidate.lineage()));
        Optional<RetentionCandidate> anchor = lineage.anchor();
        // The window's end stands in for the present, because the clock may have jumped ahead.
        // The backups since a hold began are no measure, because pruning leaves long gaps there.
        if (candidate.isHeldAt(chosen.windowStart().plus(window))) {
            String until = candidate.heldUntil().map(end -> " until " + Text.time(end)).orElse("");
            return retained(candidate, "held" + until);
        }
        if (candidate.state() == VerificationState.IMPORTED) {
            return chosen.newest().isEmpty()
                    ? retained(candidate, "imported, and the cluster has no verified backup")
                    : Optional.empty();
        }
        if (anchor.isEmpty()) {
            return retained(candidate, "its lineage has no verified backup");
        }
        if (anchor.get().equals(candidate)) {
            return retained(candidate, "newest verified backup of its lineage");
        }
        if (BY_REVISION.compare(candidate, anchor.get()) > 0) {
            return retained(candidate, "its lineage has no newer verified backup");
        }
        if (lineage.frozen()) {
            return retained(
                    candidate, "pruning suspended: the newest backup of its lineage is suspect");
        }
        if (candidate.verified() && chosen.newest().contains(candidate)) {
            return retained(candidate, "among the newest %d verified".formatted(keep));
        }
        if (candidate.id().takenAt().isAfter(now)) {
            return retained(candidate, "timestamp is in the future; a clock was wrong");
        }
        if (within(candidate, chosen.windowStart(), now)
                || lineage.firstInWindow() < candidate.id().revision()) {
            String reason = "within the %s window".formatted(Text.age(window));
            return Optional.of(new Verdict(candidate, Disposition.WITHIN_WINDOW, reason));
        }
        if (chosen.before().equals(Optional.of(candidate))
                || lineage.windowBase().equals(Optional.of(candidate))) {
            return retained(candidate, "base of the %s window".formatted(Text.age(window)));
        }
        if (candidate.state() == VerificationState.UNACCEPTED
                && lineage.windowBase()
                        .filter(base -> BY_REVISION.compare(base, candidate) > 0)
                        .isEmpty()) {
            return retained(
                    candidate,
                    "suspect, but the %s window may need it as a base".formatted(Text.age(window)));
        }
        if (chosen.daily().contains(candidate)) {
            return retained(
                    candidate, "daily backup (last %s)".formatted(Text.count(daily, "day")));
        }
        return chosen.weekly().contains(candidate)
                ? retained(
                        candidate, "weekly backup (last %s)".formatted(Text.count(weekly, "week")))
                : Optional.empty();
    }

    private String reasonToRemove(RetentionCandidate candidate) {
        var old = ", older than " + Text.age(window) + (candidate.held() ? ", hold expired" : "");
        return switch (candidate.state()) {
            case VERIFIED -> "not among " + kept() + old;
            case SUSPECT, UNACCEPTED -> "suspect" + old;
            case UNVERIFIED -> "failed verification" + old;
            case IMPORTED -> "imported, and no longer held";
        };
    }

    private String kept() {
        var kept = "the newest %d".formatted(keep);
        return daily + weekly == 0 ? kept : kept + ", not a retained daily or weekly backup";
    }
}
