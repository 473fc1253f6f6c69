package dev.quorate.restore.plan;

import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.inspect.TimeBounds;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Finds the revision of a cluster at a given time. It uses the times at which changes were
/// received, so every included change was certainly committed by then. A time in an interval with
/// no recorded history has no answer, and neither has a time that the clock showed twice.
///
/// @param live the revision of the running cluster, which belongs to the most recent lineage
record TimeSearch(
        RestorableCatalog catalog,
        LogSearch log,
        Optional<LiveRevision> live,
        InstantSource clock) {
    private static final String CLOCK_JUMPED = "the daemon's clock has jumped";

    sealed interface Answer {}

    /// @param last the time of the revision, if the archive records it
    /// @param next the first revision that had not been received yet
    /// @param doubt present if a later change may have been committed by then, and cannot be placed
    /// @param jump evidence that the clock may have been wrong at that time
    record Found(
            LineageId lineage,
            long revision,
            Optional<RevisionTime> last,
            Optional<RevisionTime> next,
            Optional<Ambiguous> doubt,
            Optional<TimeEvidence.Jump> jump)
            implements Answer {}

    /// @param cause a clause
    record Ambiguous(RevisionRange candidates, String cause) implements Answer {
        static Ambiguous within(RevisionRange candidates, TimeBounds bounds) {
            return new Ambiguous(
                    candidates,
                    "the backups have no exact times from %s to %s, as when the daemon is down"
                            .formatted(
                                    Text.time(bounds.notBefore()), Text.time(bounds.notAfter())));
        }
    }

    record Outside(Optional<NearestPoint> before, Optional<NearestPoint> after) implements Answer {}

    Answer at(Instant time) throws IOException {
        var before = Optional.<NearestPoint>empty();
        var after = Optional.<NearestPoint>empty();
        for (var lineage : catalog.withoutLost(catalog.lineages())) {
            var answer = at(lineage, time);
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

    private Answer at(LineageId lineage, Instant time) throws IOException {
        var evidence =
                TimeEvidence.read(
                        catalog,
                        lineage,
                        log,
                        time,
                        live.map(LiveRevision::at).orElseGet(clock::instant));
        var candidates = evidence.candidates(lineage);
        if (candidates.isPresent()) {
            return new Ambiguous(candidates.get(), CLOCK_JUMPED);
        }
        Answer answer = byRecordedTimes(lineage, time, evidence);
        if (answer instanceof Found found) {
            candidates = evidence.candidatesBesideJump(lineage, found.revision());
        }
        return candidates.isPresent() ? new Ambiguous(candidates.get(), CLOCK_JUMPED) : answer;
    }

    private Answer byRecordedTimes(LineageId lineage, Instant time, TimeEvidence evidence)
            throws IOException {
        long certain = evidence.lastCertain();
        var segment = evidence.segmentFrom(certain + 1);
        if (segment.isEmpty()) {
            return withoutNextChange(lineage, time, evidence);
        }
        long revision = Math.max(certain, segment.get().first() - 1);
        var point =
                points(lineage)
                        .filter(known -> known.revision() == revision && !known.at().isAfter(time))
                        .findFirst();
        if (revision > certain && point.isEmpty()) {
            return withoutNextChange(lineage, time, evidence);
        }
        var next = evidence.timeOf(revision + 1);
        var last =
                revision < segment.get().first()
                        ? point.flatMap(Point::moment)
                        : Optional.of(evidence.timeOf(revision));
        var candidates = new RevisionRange(lineage, revision, evidence.lastPossible(revision));
        Optional<Ambiguous> doubt =
                evidence.firstInDoubt(revision + 1, candidates.last())
                        .map(bounds -> Ambiguous.within(candidates, bounds));
        return new Found(lineage, revision, last, Optional.of(next), doubt, evidence.firstJump());
    }

    /// At the end of the archive or before a gap, only a later point with the same revision shows
    /// that nothing had changed.
    private Answer withoutNextChange(LineageId lineage, Instant time, TimeEvidence evidence)
            throws IOException {
        Optional<LiveRevision> asked = catalog.isCurrent(lineage) ? live : Optional.empty();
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
                                .filter(point -> point.confirms(time))
                                .anyMatch(point -> point.revision() == revision)
                        || asked.filter(LiveRevision::certain)
                                .filter(now ->
                                        now.revision() == revision || now.atStart() == revision)
                                .filter(now -> !time.isAfter(now.at()))
                                .isPresent();
        return unchanged
                ? new Found(
                        lineage,
                        revision,
                        last.get().moment(),
                        Optional.empty(),
                        Optional.empty(),
                        evidence.firstJump())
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
        List<Backup> bases = catalog.bases(lineage);
        return Stream.concat(
                catalog.segments(lineage).stream()
                        .map(entry ->
                                new Point(
                                        entry.last(),
                                        entry.segment().notAfter(),
                                        Optional.of(
                                                new RevisionTime(
                                                        entry.last(),
                                                        entry.segment().lastNotBefore(),
                                                        entry.segment().notAfter())))),
                bases.stream()
                        .map(base ->
                                new Point(
                                        base.manifest().revision(),
                                        base.manifest().takenAt(),
                                        Optional.empty())));
    }

    private record Point(long revision, Instant at, Optional<RevisionTime> moment) {
        /// Returns whether the cluster had no later revision at a time. Of the two kinds of points,
        /// only a snapshot shows that for its own time.
        boolean confirms(Instant time) {
            return at.isAfter(time)
                    || (moment.isEmpty() && at.equals(time.truncatedTo(ChronoUnit.MILLIS)));
        }

        NearestPoint nearest(LineageId lineage) {
            return new NearestPoint(lineage, revision, Optional.of(at));
        }
    }
}
