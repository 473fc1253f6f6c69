package dev.quorate.backup.log;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog.Run;
import dev.quorate.certs.VerifyingKey;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/// The revisions that can be restored from the snapshots and segments in a store.
///
/// @param ranges the restorable ranges, sorted by lineage and revision; adjacent ranges are merged
/// @param missing the missing revisions between the ranges of a lineage
public record RecoveryWindow(List<Range> ranges, List<MissingRange> missing) {
    private static final String NO_ARCHIVE_YET =
            "the cluster was compacted between two snapshots, before any change was archived";

    public RecoveryWindow {
        ranges = List.copyOf(ranges);
        missing = List.copyOf(missing);
    }

    /// @param bases the revisions of the snapshots in this range, ascending
    /// @param until when the last revision was received, or when its snapshot was taken
    public record Range(LineageId lineage, long first, long last, List<Long> bases, Instant until) {
        public Range {
            bases = List.copyOf(bases);
        }

        public boolean contains(long revision) {
            return first <= revision && revision <= last;
        }
    }

    /// @param reasons the recorded reasons; if empty, objects were lost or deleted without a record
    /// @param intended whether retention removed these revisions, or the archive had not begun
    public record MissingRange(
            LineageId lineage, long first, long last, List<String> reasons, boolean intended) {
        public MissingRange {
            reasons = List.copyOf(reasons);
        }

        public MissingRange(LineageId lineage, long first, long last, List<String> reasons) {
            this(lineage, first, last, reasons, false);
        }
    }

    /// Returns the revisions that an operator can name; see [Backup#canBeBase].
    ///
    /// @param trusted the key that must have signed a snapshot
    public static RecoveryWindow of(Catalog backups, LogCatalog log, VerifyingKey trusted) {
        return of(
                backups.backups().stream().filter(backup -> backup.canBeBase(trusted)).toList(),
                log);
    }

    /// Returns the revisions that need no suspect snapshot. `--latest` and retention rely only on
    /// those.
    public static RecoveryWindow ofSelectable(
            Catalog backups, LogCatalog log, VerifyingKey trusted) {
        return of(
                backups.backups().stream().filter(backup -> backup.selectable(trusted)).toList(),
                log);
    }

    private static RecoveryWindow of(List<Backup> bases, LogCatalog log) {
        var runs = log.runs();
        var lineages = new TreeSet<LineageId>();
        bases.forEach(base -> lineages.add(base.lineage()));
        var ranges = new ArrayList<Range>();
        var missing = new ArrayList<MissingRange>();
        for (var lineage : lineages) {
            var joined =
                    join(
                            bases.stream()
                                    .filter(base -> base.lineage().equals(lineage))
                                    .map(base -> reach(base.manifest(), runs, log))
                                    .sorted(Comparator.comparingLong(Range::first))
                                    .toList());
            ranges.addAll(joined);
            for (int i = 1; i < joined.size(); i++) {
                Range next = joined.get(i);
                for (MissingRange hole :
                        missing(
                                lineage,
                                joined.get(i - 1).last() + 1,
                                next.first() - 1,
                                log.gaps())) {
                    if (hole.reasons().isEmpty() && !archiveBeganBefore(next, bases, log)) {
                        missing.add(
                                new MissingRange(
                                        lineage,
                                        hole.first(),
                                        hole.last(),
                                        List.of(NO_ARCHIVE_YET),
                                        true));
                    } else {
                        missing.add(hole);
                    }
                }
            }
        }
        return new RecoveryWindow(ranges, missing);
    }

    /// Without an archive, the revisions between two snapshots were never stored, so nothing is
    /// lost.
    private static boolean archiveBeganBefore(Range range, List<Backup> bases, LogCatalog log) {
        long firstBase = range.bases().getFirst();
        if (log.unread().any()
                || log.segments(range.lineage()).stream()
                        .anyMatch(entry -> entry.first() <= firstBase)) {
            return true;
        }
        return bases.stream()
                .map(Backup::manifest)
                .filter(base ->
                        base.lineage().equals(range.lineage()) && base.revision() <= firstBase)
                .anyMatch(base -> base.source().archivedRevision().isPresent());
    }

    /// Returns the range that one snapshot covers: from its compact revision to the end of the run
    /// that continues it.
    private static Range reach(Manifest base, List<Run> runs, LogCatalog log) {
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
                base.lineage(),
                Math.max(1, base.compactRevision()),
                last,
                List.of(base.revision()),
                until);
    }

    private static List<Range> join(List<Range> sorted) {
        var joined = new ArrayList<Range>();
        for (var range : sorted) {
            var before = joined.isEmpty() ? Optional.<Range>empty() : Optional.of(joined.getLast());
            if (before.isEmpty() || before.get().last() + 1 < range.first()) {
                joined.add(range);
            } else {
                joined.set(joined.size() - 1, join(before.get(), range));
            }
        }
        return joined;
    }

    private static Range join(Range one, Range other) {
        var bases = new TreeSet<>(one.bases());
        bases.addAll(other.bases());
        var farther = one.last() >= other.last() ? one : other;
        return new Range(
                one.lineage(), one.first(), farther.last(), List.copyOf(bases), farther.until());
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
                            lineage,
                            from,
                            next == null ? last : Math.min(last, next - 1),
                            reasons,
                            intended));
        }
        return missing;
    }

    /// Returns the revisions that are in this window but not in the other.
    public List<MissingRange> lostIn(RecoveryWindow other, String reason) {
        var lost = new ArrayList<MissingRange>();
        for (var range : ranges) {
            long at = range.first();
            for (var left : other.ranges) {
                if (left.lineage().equals(range.lineage()) && left.last() >= at) {
                    if (left.first() > at) {
                        long last = Math.min(left.first() - 1, range.last());
                        lost.add(new MissingRange(range.lineage(), at, last, List.of(reason)));
                    }
                    at = Math.max(at, left.last() + 1);
                }
                if (at > range.last()) {
                    break;
                }
            }
            if (at <= range.last()) {
                lost.add(new MissingRange(range.lineage(), at, range.last(), List.of(reason)));
            }
        }
        return lost;
    }

    /// Returns the parts of a revision range that cannot be restored.
    public List<MissingRange> missingFrom(MissingRange revisions) {
        var all =
                new Range(
                        revisions.lineage(),
                        revisions.first(),
                        revisions.last(),
                        List.of(),
                        Instant.EPOCH);
        return new RecoveryWindow(List.of(all), List.of())
                .lostIn(this, String.join("; ", revisions.reasons()));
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
