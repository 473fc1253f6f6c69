package dev.quorate.backup.log;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.LogCatalog.Run;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Answers what can be restored. Status, `backup status`, restore plans, the metrics and the
/// dashboard all read this type, and only [#of] computes it.
///
/// The window spans all lineages of a history. [#latest] is the range that `--latest` restores, and
/// [#unbroken] follows it back through restores and rollbacks, up to the first missing revision.
/// The caller must first remove abandoned branches and minorities, as `Branches` does.
///
/// @param ranges the restorable ranges, sorted by lineage and revision; adjacent ranges are merged
/// @param missing the missing revisions between the ranges of a lineage
/// @param lastDrill the last drill that the store records
/// @param skipped present if `--latest` does not restore the most recently written range
public record RecoveryWindow(
        List<Range> ranges,
        List<MissingRange> missing,
        Optional<LatestDrill> lastDrill,
        Optional<Skipped> skipped) {

    public static final RecoveryWindow EMPTY =
            new RecoveryWindow(List.of(), List.of(), Optional.empty());

    /// A lineage is recorded before the restored members start, and its first snapshot follows when
    /// they serve.
    private static final Duration FIRST_SNAPSHOT_WITHIN = Duration.ofHours(1);

    private static final String NOT_ARCHIVED =
            "the cluster was compacted between two snapshots while no changes were archived";

    public RecoveryWindow {
        ranges = List.copyOf(ranges);
        missing = List.copyOf(missing);
    }

    /// Creates a window that needs no suspect backup.
    public RecoveryWindow(
            List<Range> ranges, List<MissingRange> missing, Optional<LatestDrill> lastDrill) {
        this(ranges, missing, lastDrill, Optional.empty());
    }

    /// Says what takes the place of the newest revisions, which need a suspect backup.
    ///
    /// @param latest the most recently written range that needs none
    /// @param undecided see [Catalog#undecided]
    public record Skipped(Optional<Range> latest, boolean undecided) {}

    /// Revisions that can be restored.
    ///
    /// @param bases the revision of each snapshot in this range, ascending
    /// @param start the first restorable point in time: when the first of the snapshots was taken
    /// @param until when the last revision was received, or when its snapshot was taken
    /// @param end the last restorable point in time; after `until` if a later snapshot found no
    ///   change
    /// @param startsLineage whether the range is known to reach back to the beginning of its
    ///   lineage
    /// @param endsLineage whether the store knows of no later revision in the lineage's archive
    public record Range(
            @JsonUnwrapped RevisionRange revisions,
            List<Long> bases,
            Instant start,
            Instant until,
            Instant end,
            boolean startsLineage,
            boolean endsLineage) {

        public Range {
            bases = List.copyOf(bases);
        }

        public LineageId lineage() {
            return revisions.lineage();
        }

        public long first() {
            return revisions.first();
        }

        public long last() {
            return revisions.last();
        }

        public boolean contains(long revision) {
            return revisions.contains(revision);
        }

        public boolean endsLike(Range other) {
            return lineage().equals(other.lineage()) && last() == other.last();
        }
    }

    /// A period between two ranges, in which no point in time is known to be restorable.
    public record Interruption(Instant from, Instant to) {}

    /// Computes the window without the lineage records, so that [#unbroken] stays in one lineage.
    /// That is enough to plan a restore, or to find what the loss of an object would cost.
    public static RecoveryWindow of(Catalog backups, LogCatalog log) {
        return of(backups, log, List.of());
    }

    /// Returns the revisions that an operator can name; see [Backup#canBeBase].
    ///
    /// @param records say when each lineage began
    public static RecoveryWindow of(
            Catalog backups, LogCatalog log, List<LineageManifest> records) {
        RecoveryWindow all = of(backups, log, records, Backup::canBeBase);
        if (backups.backups().stream().noneMatch(Backup::awaitsAcceptance)) {
            return all;
        }
        Optional<Range> latest = of(backups, log, records, Backup::selectable).latest();
        boolean undecided = !backups.undecided().isEmpty();
        if (!undecided && latest.isPresent() && latest.get().endsLike(all.latest().orElseThrow())) {
            return all;
        }
        return new RecoveryWindow(
                all.ranges,
                all.missing,
                all.lastDrill,
                Optional.of(new Skipped(latest, undecided)));
    }

    /// Returns the revisions that need no suspect snapshot. Retention relies only on those.
    public static RecoveryWindow ofSelectable(Catalog backups, LogCatalog log) {
        return of(backups, log, List.of(), Backup::selectable);
    }

    private static RecoveryWindow of(
            Catalog backups,
            LogCatalog log,
            List<LineageManifest> records,
            Predicate<Backup> isBase) {
        List<Backup> bases = backups.backups().stream().filter(isBase).toList();
        var runs = log.runs();
        var lineages = new TreeSet<LineageId>();
        bases.forEach(base -> lineages.add(base.lineage()));
        var ranges = new ArrayList<Range>();
        var missing = new ArrayList<MissingRange>();
        for (var lineage : lineages) {
            Instant opened =
                    records.stream()
                            .filter(record -> record.lineage().equals(lineage))
                            .map(LineageManifest::openedAt)
                            .findFirst()
                            .orElse(Instant.MIN);
            long lastKnown = lastKnownRevision(lineage, log);
            List<Manifest> own =
                    bases.stream()
                            .map(Backup::manifest)
                            .filter(base -> base.lineage().equals(lineage))
                            .toList();
            var joined =
                    join(
                            own.stream()
                                    .map(base -> reach(base, runs, log, opened, lastKnown))
                                    .sorted(Comparator.comparingLong(Range::first))
                                    .toList());
            NavigableSet<Long> takenWhileArchiving =
                    own.stream()
                            .filter(base -> base.source().archivedRevision().isPresent())
                            .map(Manifest::revision)
                            .collect(Collectors.toCollection(TreeSet::new));
            ranges.addAll(joined);
            for (int i = 1; i < joined.size(); i++) {
                Range next = joined.get(i);
                for (MissingRange hole :
                        missing(
                                lineage,
                                joined.get(i - 1).last() + 1,
                                next.first() - 1,
                                log.gaps())) {
                    if (hole.reasons().isEmpty()
                            && !wasArchiving(joined.get(i - 1), next, takenWhileArchiving, log)) {
                        missing.add(
                                new MissingRange(hole.revisions(), List.of(NOT_ARCHIVED), true));
                    } else {
                        missing.add(hole);
                    }
                }
            }
        }
        return new RecoveryWindow(ranges, missing, LatestDrill.of(backups.drills()));
    }

    /// Returns the highest revision that a segment or a gap record names.
    private static long lastKnownRevision(LineageId lineage, LogCatalog log) {
        return log.gaps().stream()
                .filter(gap -> gap.lineage().equals(lineage))
                .mapToLong(Gap::last)
                .reduce(log.lastRevision(lineage), Math::max);
    }

    /// Returns whether the archive was, or may have been, on between two ranges. Without an
    /// archive, the revisions between two snapshots were never stored, so nothing is lost.
    private static boolean wasArchiving(
            Range before, Range range, NavigableSet<Long> takenWhileArchiving, LogCatalog log) {
        long firstBase = range.bases().getFirst();
        if (log.unread().any()
                || log.segments(range.lineage()).stream()
                        .anyMatch(entry ->
                                entry.last() >= before.first() && entry.first() <= firstBase)) {
            return true;
        }
        return !takenWhileArchiving.subSet(before.first(), firstBase + 1).isEmpty();
    }

    /// Returns the range that one snapshot covers: from its compact revision to the end of the run
    /// that continues it.
    private static Range reach(
            Manifest base, List<Run> runs, LogCatalog log, Instant opened, long lastKnown) {
        long last = base.revision();
        var until = base.takenAt();
        for (var run : runs) {
            long reach = log.reach(base, run);
            if (reach > last) {
                last = reach;
                until = run.segmentOf(reach).segment().notAfter();
            }
        }
        return new Range(
                new RevisionRange(base.lineage(), Math.max(1, base.compactRevision()), last),
                List.of(base.revision()),
                base.takenAt(),
                until,
                later(base.takenAt(), until),
                base.takenAt().isBefore(opened.plus(FIRST_SNAPSHOT_WITHIN)),
                last >= lastKnown);
    }

    private static List<Range> join(List<Range> sorted) {
        var groups = new ArrayList<List<Range>>();
        long reached = Long.MIN_VALUE;
        for (var range : sorted) {
            if (reached + 1 < range.first()) {
                groups.add(new ArrayList<>());
            }
            groups.getLast().add(range);
            reached = Math.max(reached, range.last());
        }
        return groups.stream().map(RecoveryWindow::union).toList();
    }

    /// @param adjacent sorted by first revision. Of two that tie, the earlier one counts.
    private static Range union(List<Range> adjacent) {
        Range first = adjacent.getFirst();
        Range farthest = first;
        Range oldest = first;
        Instant end = first.end();
        var bases = new ArrayList<Long>();
        for (Range range : adjacent) {
            if (range.last() > farthest.last()) {
                farthest = range;
            }
            if (range.bases().getFirst() < oldest.bases().getFirst()) {
                oldest = range;
            }
            end = later(end, range.end());
            bases.addAll(range.bases());
        }
        return new Range(
                new RevisionRange(first.lineage(), first.first(), farthest.last()),
                bases.stream().sorted().toList(),
                oldest.start(),
                farthest.until(),
                end,
                oldest.startsLineage(),
                farthest.endsLineage());
    }

    private static Instant later(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }

    /// Splits the revisions between two ranges wherever the reasons change, because a recorded gap
    /// does not explain losses next to it.
    private static List<MissingRange> missing(
            LineageId lineage, long first, long last, List<Gap> gaps) {
        var starts = new TreeSet<>(List.of(first));
        gaps.forEach(gap -> starts.addAll(List.of(gap.first(), gap.last() + 1)));
        var missing = new ArrayList<MissingRange>();
        for (long start : starts.subSet(first, last + 1)) {
            List<Gap> recorded =
                    gaps.stream().filter(gap -> gap.overlaps(lineage, start, start)).toList();
            var reasons = recorded.stream().map(Gap::reason).distinct().toList();
            boolean intended = recorded.stream().anyMatch(gap -> gap.kind() == Gap.Kind.RETENTION);
            long from = start;
            if (!missing.isEmpty() && missing.getLast().reasons().equals(reasons)) {
                from = missing.removeLast().first();
            }
            var next = starts.higher(start);
            missing.add(
                    new MissingRange(
                            new RevisionRange(
                                    lineage, from, next == null ? last : Math.min(last, next - 1)),
                            reasons,
                            intended));
        }
        return missing;
    }

    /// Returns the revisions that are in this window but not in the other.
    public List<MissingRange> lostIn(RecoveryWindow other, String reason) {
        return ranges.stream()
                .flatMap(range -> other.missingFrom(range.revisions(), reason).stream())
                .toList();
    }

    /// Returns the parts of a revision range that cannot be restored.
    public List<MissingRange> missingFrom(MissingRange wanted) {
        return missingFrom(wanted.revisions(), String.join("; ", wanted.reasons()));
    }

    private List<MissingRange> missingFrom(RevisionRange wanted, String reason) {
        var lost = new ArrayList<MissingRange>();
        long at = wanted.first();
        for (var range : ranges) {
            if (range.lineage().equals(wanted.lineage()) && range.last() >= at) {
                if (range.first() > at) {
                    long last = Math.min(range.first() - 1, wanted.last());
                    lost.add(new MissingRange(wanted.lineage(), at, last, List.of(reason)));
                }
                at = range.last() + 1;
            }
            if (at > wanted.last()) {
                return lost;
            }
        }
        if (at <= wanted.last()) {
            lost.add(new MissingRange(wanted.lineage(), at, wanted.last(), List.of(reason)));
        }
        return lost;
    }

    /// Returns the missing revisions that are not intended.
    public List<MissingRange> gaps() {
        return missing.stream().filter(range -> !range.intended()).toList();
    }

    /// Returns the range that ends with the latest restorable point, which needs no suspect backup.
    /// `--latest` restores that point, unless the window is [#undecided], or newer points are
    /// suspect only for their key count.
    public Optional<Range> latest() {
        if (skipped.isPresent()) {
            return skipped.get().latest();
        }
        return newest().stream().findFirst();
    }

    /// Returns whether an operator has yet to choose between [#latest] and the data that has
    /// replaced it.
    public boolean undecided() {
        return skipped.filter(Skipped::undecided).isPresent();
    }

    /// Returns [#latest], and the last range of each earlier lineage, most recently written first.
    private List<Range> fromLatest() {
        Optional<Range> latest = latest();
        if (latest.isEmpty()) {
            return List.of();
        }
        Stream<Range> earlier =
                newest().stream()
                        .dropWhile(range -> !range.lineage().equals(latest.get().lineage()))
                        .skip(1);
        return Stream.concat(latest.stream(), earlier).toList();
    }

    /// Returns [#latest] and the ranges of earlier lineages that lead to it without a missing
    /// revision, oldest first.
    public List<Range> unbroken() {
        var unbroken = new ArrayList<Range>();
        for (Range range : fromLatest()) {
            if (!unbroken.isEmpty() && !leadsTo(range, unbroken.getFirst())) {
                break;
            }
            unbroken.addFirst(range);
        }
        return unbroken;
    }

    private boolean leadsTo(Range earlier, Range next) {
        return earlier.endsLineage()
                && next.startsLineage()
                && earlier.start().isBefore(next.start())
                && missing.stream().noneMatch(range -> range.lineage().equals(next.lineage()));
    }

    /// Returns the first point in time of the [#unbroken] ranges.
    public Optional<Instant> start() {
        return unbroken().stream().findFirst().map(Range::start);
    }

    /// Returns the periods between the [#unbroken] ranges, oldest first. In each, the cluster was
    /// restored or rolled back.
    public List<Interruption> interruptions() {
        var interruptions = new ArrayList<Interruption>();
        List<Range> unbroken = unbroken();
        for (int i = 1; i < unbroken.size(); i++) {
            Interruption between = between(unbroken.get(i - 1), unbroken.get(i));
            if (between.from().isBefore(between.to())) {
                interruptions.add(between);
            }
        }
        return interruptions;
    }

    /// Returns the period in which some of the [#missing] revisions were written.
    public Interruption periodOf(MissingRange gap) {
        List<Range> own =
                ranges.stream().filter(range -> range.lineage().equals(gap.lineage())).toList();
        int before = (int) own.stream().filter(range -> range.last() < gap.first()).count();
        return between(own.get(before - 1), own.get(before));
    }

    private static Interruption between(Range before, Range after) {
        return new Interruption(before.end(), later(before.end(), after.start()));
    }

    /// Returns the last restorable point in time of the lineages that a gap separates from the
    /// [#unbroken] ranges.
    public Optional<Instant> endOfEarlierLineages() {
        return fromLatest().stream().skip(unbroken().size()).findFirst().map(Range::end);
    }

    /// Returns the last range of each lineage, most recently written lineage first. Within a
    /// lineage, ranges are compared by revision, because clocks can be wrong.
    public List<Range> newest() {
        return ranges.stream()
                .collect(
                        Collectors.toMap(
                                Range::lineage,
                                range -> range,
                                BinaryOperator.maxBy(Comparator.comparingLong(Range::last))))
                .values()
                .stream()
                .sorted(Comparator.comparing(Range::until).thenComparing(Range::lineage).reversed())
                .toList();
    }

    /// Returns the range that contains a revision.
    public Optional<Range> find(LineageId lineage, long revision) {
        return ranges.stream()
                .filter(range -> range.lineage().equals(lineage) && range.contains(revision))
                .findFirst();
    }
}
