package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog.Entry;

import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Finds the revision of a cluster at a given time. It uses the times at which changes were
/// received, so every included change was certainly committed by then. A time in an interval with
/// no recorded history has no answer.
///
/// @param live the revision of the running cluster, which belongs to the most recent lineage
record TimeSearch(RestorableCatalog catalog, LogSearch log, Optional<LiveRevision> live) {
    sealed interface Answer {}

    /// @param last the time of the revision, if the archive records it
    /// @param next the first revision that had not been received yet
    /// @param possible the number of later revisions that may also have been committed by then
    record Found(
            LineageId lineage,
            long revision,
            Optional<RevisionTime> last,
            Optional<RevisionTime> next,
            long possible)
            implements Answer {}

    record Outside(Optional<NearestPoint> before, Optional<NearestPoint> after) implements Answer {}

    Answer at(Instant time) throws IOException {
        var before = Optional.<NearestPoint>empty();
        var after = Optional.<NearestPoint>empty();
        for (var lineage : catalog.lineages()) {
            var answer = at(lineage, time, live.filter(_ -> catalog.isCurrent(lineage)));
            if (!(answer instanceof Outside(var earlier, var later))) {
                return answer;
            }
            after =
                    Stream.concat(after.stream(), later.stream())
                            .min(Comparator.comparing(point -> point.at().orElse(Instant.MAX)));
            before = earlier;
            if (before.isPresent()) {
                break;
            }
        }
        return new Outside(before, after);
    }

    private Answer at(LineageId lineage, Instant time, Optional<LiveRevision> asked)
            throws IOException {
        long reached = reached(lineage, time);
        for (var entry : catalog.segments(lineage)) {
            if (entry.segment().notAfter().isAfter(time)) {
                var cut = log.cut(entry, time, reached);
                if (cut.next().isPresent()) {
                    return within(entry, cut, time, reached);
                }
            }
        }
        return afterLastSegment(lineage, time, asked);
    }

    /// Returns the highest revision that the cluster had certainly reached by a time, or 0.
    ///
    /// After an outage the archiver receives hours of changes at once, so a snapshot started during
    /// the outage is better evidence. Only its barrier revision counts, because higher revisions
    /// were written while it was taken. A snapshot beyond changes that were certainly committed
    /// later is ignored: its clock was behind.
    private long reached(LineageId lineage, Instant time) {
        long later =
                catalog.segments(lineage).stream()
                        .filter(entry -> entry.segment().notBefore().isAfter(time))
                        .mapToLong(Entry::first)
                        .min()
                        .orElse(Long.MAX_VALUE);
        return LongStream.concat(
                        catalog.segments(lineage).stream()
                                .filter(entry -> !entry.segment().notAfter().isAfter(time))
                                .mapToLong(Entry::last),
                        catalog.usable(lineage).stream()
                                .map(Backup::manifest)
                                .filter(base -> !base.takenAt().isAfter(time))
                                .mapToLong(base -> base.source().barrierRevision()))
                .filter(revision -> revision < later)
                .max()
                .orElse(0);
    }

    /// @param reached a revision that the cluster had reached by that time
    private Answer within(Entry segment, LogSearch.Cut cut, Instant time, long reached) {
        if (cut.last().isPresent()) {
            var last = cut.last().get();
            return new Found(
                    segment.lineage(), last.revision(), cut.last(), cut.next(), cut.possible());
        }
        long start = segment.first() - 1;
        var point =
                points(segment.lineage())
                        .filter(known -> known.revision() == start && !known.at().isAfter(time))
                        .findFirst();
        return point.isPresent() || reached == start
                ? new Found(
                        segment.lineage(),
                        start,
                        point.flatMap(Point::moment),
                        cut.next(),
                        cut.possible())
                : outside(segment.lineage(), time);
    }

    private Answer afterLastSegment(LineageId lineage, Instant time, Optional<LiveRevision> asked) {
        var last =
                points(lineage)
                        .filter(point -> !point.at().isAfter(time))
                        .max(Comparator.comparingLong(Point::revision));
        if (last.isEmpty()) {
            return outside(lineage, time);
        }
        long revision = last.get().revision();
        boolean unchanged =
                points(lineage)
                                .filter(point -> point.at().isAfter(time))
                                .anyMatch(point -> point.revision() == revision)
                        || asked.filter(LiveRevision::certain)
                                .filter(now -> now.revision() == revision)
                                .filter(now -> !time.isAfter(now.at()))
                                .isPresent();
        return unchanged
                ? new Found(lineage, revision, last.get().moment(), Optional.empty(), 0)
                : outside(lineage, time);
    }

    private Outside outside(LineageId lineage, Instant time) {
        var points = points(lineage).toList();
        return new Outside(
                points.stream()
                        .filter(point -> !point.at().isAfter(time))
                        .max(Comparator.comparingLong(Point::revision))
                        .map(point -> point.nearest(lineage)),
                points.stream()
                        .filter(point -> point.at().isAfter(time))
                        .min(Comparator.comparingLong(Point::revision))
                        .map(point -> point.nearest(lineage)));
    }

    /// Returns the points at which the cluster's revision is known: segment ends and snapshots.
    private Stream<Point> points(LineageId lineage) {
        List<Backup> bases = catalog.usable(lineage);
        return Stream.concat(
                catalog.segments(lineage).stream()
                        .map(entry ->
                                new Point(
                                        entry.last(),
                                        entry.segment().notAfter(),
                                        Optional.of(
                                                new RevisionTime(
                                                        entry.last(),
                                                        entry.segment().notBefore(),
                                                        entry.segment().notAfter())))),
                bases.stream()
                        .map(base ->
                                new Point(
                                        base.manifest().revision(),
                                        base.manifest().takenAt(),
                                        Optional.empty())));
    }

    private record Point(long revision, Instant at, Optional<RevisionTime> moment) {
        NearestPoint nearest(LineageId lineage) {
            return new NearestPoint(lineage, revision, Optional.of(at));
        }
    }
}
