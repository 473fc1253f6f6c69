package dev.quorate.backup.inspect;

import com.google.common.collect.Comparators;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Run;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.SortedSearch;
import dev.quorate.backup.log.segment.Segment;

import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Maps the revisions of each lineage to the source of their history: the archive, a snapshot, or
/// none. It serves queries for the changes of keys; [RecoveryWindow] says what can be restored.
///
/// @param lineageHistories the lineages, oldest first
public record Timeline(List<LineageHistory> lineageHistories) {
    /// The revision of the first change in a new cluster.
    private static final long FIRST_CHANGE = 2;

    public Timeline {
        lineageHistories = List.copyOf(lineageHistories);
    }

    /// Returns the history of a lineage; empty if the backups have none of its changes.
    public Optional<LineageHistory> history(LineageId lineage) {
        return lineageHistories.stream()
                .filter(known -> known.lineage().equals(lineage))
                .findFirst();
    }

    /// Returns the newest part whose changes are available.
    public Optional<TimelinePart> newest() {
        if (lineageHistories.isEmpty()) {
            return Optional.empty();
        }
        return lineageHistories.getLast().ranges().reversed().stream()
                .filter(range -> !(range instanceof TimelinePart.Missing))
                .findFirst();
    }

    /// The history of one lineage.
    ///
    /// @param origin the source of its data, if it was restored or rolled back
    /// @param ranges contiguous ranges from its first known revision to its last
    /// @param snapshots the snapshots with consistent timestamps, by revision and thus by time
    public record LineageHistory(
            LineageId lineage,
            Optional<LineageOrigin> origin,
            List<TimelinePart> ranges,
            List<Manifest> snapshots) {
        public LineageHistory {
            ranges = List.copyOf(ranges);
            snapshots = List.copyOf(snapshots);
        }

        /// Returns the time bounds of a revision: after the snapshots that lack it, and before
        /// those that contain it. If these contradict each other, a clock was wrong, and the bounds
        /// of the range are used.
        public TimeBounds timeBounds(long revision, TimelinePart in) {
            int lacking =
                    SortedSearch.countWhile(snapshots, snapshot -> snapshot.revision() < revision);
            Instant notBefore = in.notBefore();
            if (lacking > 0) {
                notBefore = Comparators.max(notBefore, snapshots.get(lacking - 1).takenAt());
            }
            Instant notAfter = in.notAfter();
            if (lacking < snapshots.size()) {
                notAfter = Comparators.min(notAfter, snapshots.get(lacking).takenAt());
            }
            return notBefore.isAfter(notAfter)
                    ? new TimeBounds(in.notBefore(), in.notAfter())
                    : new TimeBounds(notBefore, notAfter);
        }

        public long last() {
            return ranges.getLast().last();
        }

        public Instant begins() {
            return ranges.getFirst().notAfter();
        }
    }

    /// @param manifests the lineage manifests, which record how each lineage started
    /// @param now an upper bound for the time of all changes
    public static Timeline of(
            Catalog backups, LogCatalog log, List<LineageManifest> manifests, Instant now) {

        // A snapshot that has lost most of its keys is suspect, and also shows their deletion.
        var bases =
                backups.backups().stream()
                        .filter(backup -> backup.canBeBase() && !backup.lostHistory())
                        .toList();
        var runs = log.runs();
        var lineages = new TreeSet<LineageId>();
        bases.forEach(base -> lineages.add(base.lineage()));
        runs.forEach(run -> lineages.add(run.lineage()));
        return new Timeline(
                lineages.stream()
                        .map(lineage ->
                                new LineageBuilder(lineage, bases, runs, log, now).build(manifests))
                        .filter(chapter -> !chapter.ranges().isEmpty())
                        .sorted(
                                Comparator.comparing(LineageHistory::begins)
                                        .thenComparing(LineageHistory::lineage))
                        .toList());
    }

    private static Optional<LineageOrigin> origin(
            List<LineageManifest> manifests, LineageId lineage) {
        return manifests.stream()
                .filter(manifest -> manifest.lineage().equals(lineage))
                .findFirst()
                .flatMap(LineageManifest::origin);
    }

    /// Builds the contiguous ranges of one lineage.
    private static final class LineageBuilder {
        private final LineageId lineage;
        private final List<Manifest> bases;
        private final List<Run> runs;
        private final List<Gap> gaps;
        private final List<MissingRange> damaged;
        private final Instant now;

        /// The snapshots whose timestamps no other snapshot contradicts.
        private final List<Manifest> timely;

        private final Set<BackupId> timelyIds;

        private final List<TimelinePart> ranges = new ArrayList<>();

        /// The best known time of the last change in the ranges built so far.
        private Instant reached = Instant.EPOCH;

        LineageBuilder(
                LineageId lineage,
                List<Backup> bases,
                List<Run> runs,
                LogCatalog log,
                Instant now) {
            this.lineage = lineage;
            this.now = now;
            this.bases =
                    bases.stream()
                            .map(Backup::manifest)
                            .filter(base -> base.lineage().equals(lineage))
                            .sorted(
                                    Comparator.comparingLong(Manifest::revision)
                                            .thenComparing(Manifest::takenAt))
                            .toList();
            this.timely = timely(this.bases, now);
            this.timelyIds = timely.stream().map(Manifest::id).collect(Collectors.toSet());
            this.runs =
                    runs.stream()
                            .filter(run -> run.lineage().equals(lineage))
                            .sorted(Comparator.comparingLong(Run::first))
                            .toList();
            this.gaps = log.gaps().stream().filter(gap -> gap.lineage().equals(lineage)).toList();
            var unusable =
                    log.problems().stream()
                            .flatMap(object -> object.revisions().stream())
                            .filter(of -> of.lineage().equals(lineage));
            var unread =
                    log.unread().revisions(lineage).stream()
                            .map(range ->
                                    new MissingRange(
                                            range,
                                            List.of(
                                                    log.unread().allCold()
                                                            ? "is in cold storage"
                                                            : "cannot be read"),
                                            false));
            this.damaged = Stream.concat(unusable, unread).toList();
        }

        LineageHistory build(List<LineageManifest> manifests) {
            Optional<LineageOrigin> origin = origin(manifests, lineage);
            long next = origin.isPresent() ? firstKnown() : FIRST_CHANGE;
            for (var run : runs) {
                next = snapshots(next, run.first() - 1);
                if (run.last() >= next) {
                    ranges.add(logged(run, next));
                    next = run.last() + 1;
                }
            }
            long last = bases.stream().mapToLong(Manifest::revision).max().orElse(0);
            next = snapshots(next, last);
            long promised = damaged.stream().mapToLong(MissingRange::last).max().orElse(0);
            if (promised >= next && !ranges.isEmpty()) {
                ranges.add(missing(next, promised));
            }
            return new LineageHistory(lineage, origin, ranges, timely);
        }

        /// Returns the snapshots whose time is past, and in order with those of all others.
        /// Snapshots with future timestamps say nothing about the others.
        ///
        /// @param sorted by revision, and then by time
        private static List<Manifest> timely(List<Manifest> sorted, Instant now) {
            List<Manifest> past =
                    sorted.stream().filter(base -> !base.takenAt().isAfter(now)).toList();
            var contradicted = new BitSet();
            Instant latestBefore = Instant.MIN;
            for (int i = 0; i < past.size(); i++) {
                contradicted.set(i, past.get(i).takenAt().isBefore(latestBefore));
                latestBefore = Comparators.max(latestBefore, past.get(i).takenAt());
            }
            var timely = new ArrayList<Manifest>();
            Instant earliestAfter = Instant.MAX;
            for (int i = past.size() - 1; i >= 0; i--) {
                if (!contradicted.get(i) && !past.get(i).takenAt().isAfter(earliestAfter)) {
                    timely.add(past.get(i));
                }
                earliestAfter = Comparators.min(earliestAfter, past.get(i).takenAt());
            }
            return List.copyOf(timely.reversed());
        }

        /// Returns the first revision of a lineage that continues, or is bumped above, the
        /// revisions of another. Recorded gaps count as part of the lineage.
        private long firstKnown() {
            return Math.min(
                    firstKept(),
                    // Skip retention gaps, which always start at revision 1.
                    gaps.stream()
                            .filter(gap -> !gap.intended())
                            .mapToLong(gap -> Math.max(FIRST_CHANGE, gap.first()))
                            .min()
                            .orElse(Long.MAX_VALUE));
        }

        private long firstKept() {
            long logged = runs.isEmpty() ? Long.MAX_VALUE : runs.getFirst().first();
            return bases.stream().mapToLong(LineageBuilder::historyFrom).reduce(logged, Math::min);
        }

        /// Returns the first revision of the snapshot's uncompacted history.
        private static long historyFrom(Manifest base) {
            return Math.max(FIRST_CHANGE, base.compactRevision() + 1);
        }

        private TimelinePart logged(Run run, long first) {
            var segments = run.segments().stream().map(LogCatalog.Entry::segment).toList();
            // The archiver's clock may have been ahead.
            reached =
                    Stream.concat(
                                    Stream.of(now, segments.getLast().notAfter()),
                                    timely.stream()
                                            .filter(base -> base.revision() > run.last())
                                            .map(Manifest::takenAt))
                            .min(Comparator.naturalOrder())
                            .orElseThrow();
            return new TimelinePart.Logged(
                    new RevisionRange(lineage, first, run.last()),
                    Collections.min(segments.stream().map(Segment::notBefore).toList()),
                    Collections.max(segments.stream().map(Segment::notAfter).toList()));
        }

        /// Fills a gap in the archive from snapshots, and returns the first revision after the gap.
        private long snapshots(long first, long last) {
            long next = first;
            while (next <= last) {
                long at = next;
                var base =
                        bases.stream()
                                .filter(one -> historyFrom(one) <= at && at <= one.revision())
                                .max(Comparator.comparingLong(Manifest::revision));
                long end =
                        base.isPresent()
                                ? Math.min(last, base.get().revision())
                                : bases.stream()
                                        .filter(one -> one.revision() >= at)
                                        .mapToLong(LineageBuilder::historyFrom)
                                        .filter(from -> from > at && from <= last)
                                        .map(from -> from - 1)
                                        .min()
                                        .orElse(last);
                ranges.add(base.isPresent() ? stored(base.get(), at, end) : missing(at, end));
                next = end + 1;
            }
            return Math.max(first, next);
        }

        private TimelinePart stored(Manifest base, long first, long last) {
            var before = reached;
            if (timelyIds.contains(base.id()) && !base.takenAt().isBefore(before)) {
                reached = base.takenAt();
                return new TimelinePart.Stored(
                        new RevisionRange(lineage, first, last), before, reached, base);
            }
            var after = timeAfter(last).orElse(now);
            return new TimelinePart.Stored(
                    new RevisionRange(lineage, first, last), before, after, base);
        }

        private TimelinePart missing(long first, long last) {
            var reasons =
                    Stream.concat(
                                    gaps.stream()
                                            .filter(gap ->
                                                    gap.first() <= last && gap.last() >= first)
                                            .map(Gap::reason),
                                    damaged.stream()
                                            .filter(of -> of.first() <= last && of.last() >= first)
                                            .flatMap(of -> of.reasons().stream())
                                            .map("their segment "::concat))
                            .distinct()
                            .toList();
            return new TimelinePart.Missing(
                    new RevisionRange(lineage, first, last),
                    reached,
                    timeAfter(last).orElse(Instant.MAX),
                    otherwise(reasons, first));
        }

        private List<String> otherwise(List<String> reasons, long first) {
            if (!reasons.isEmpty()) {
                return reasons;
            }
            return List.of(
                    first == FIRST_CHANGE
                            ? "etcd compacted them before archiving started"
                            : "they were not archived, and no snapshot was taken before etcd"
                                    + " compacted them");
        }

        /// Returns the earliest time at which the history is known to have reached the end of this
        /// revision.
        private Optional<Instant> timeAfter(long revision) {
            var logged =
                    runs.stream()
                            .filter(run -> run.first() > revision)
                            .map(run -> run.segments().getFirst().segment().notAfter());
            var taken =
                    timely.stream()
                            .filter(base -> base.revision() >= revision)
                            .map(Manifest::takenAt);
            return Stream.concat(logged, taken)
                    .filter(time -> !time.isBefore(reached))
                    .min(Comparator.naturalOrder());
        }
    }
}
