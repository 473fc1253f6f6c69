package dev.quorate.restore.plan;

import dev.quorate.Clock;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.TimeBounds;
import dev.quorate.backup.log.LogCatalog.Entry;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;

/// Compares a time with the archive of one lineage. It does not assume that times rise with
/// revisions, because a clock can jump.
///
/// The footers give the times at the ends of all segments. Of the segments that are read, only the
/// revisions are kept at which the answer changes, so memory does not grow with their size.
final class TimeEvidence {
    /// How long a clock is taken to have been wrong before or after a jump. The archive does not
    /// show that, but a time service corrects a clock within minutes.
    private static final Duration WRONG_CLOCK_MAX = Duration.ofHours(1);

    /// A smaller jump back makes only the times ambiguous that the clock showed twice.
    private static final Duration SMALL_JUMP_MAX = Duration.ofSeconds(10);

    private final List<Entry> segments;
    private final List<Backup> bases;
    private final LogSearch log;
    private final Instant time;
    private final Instant now;

    /// The revisions that the cluster had reached when snapshots began, with those times.
    private final NavigableMap<Long, Instant> snapshots = new TreeMap<>();

    /// The revisions of the snapshots that were taken at or after the time.
    private final NavigableSet<Long> laterSnapshots = new TreeSet<>();

    private final NavigableMap<Long, RevisionTime> known = new TreeMap<>();
    private final Set<Entry> read = new HashSet<>();

    private TimeEvidence(
            List<Entry> segments, List<Backup> bases, LogSearch log, Instant time, Instant now) {
        this.bases = bases;
        this.segments = segments;
        this.log = log;
        this.time = time;
        this.now = now;
    }

    /// Reads the segments whose times enclose the given one.
    ///
    /// @param now no revision can be later than this
    static TimeEvidence read(
            RestorableCatalog catalog, LineageId lineage, LogSearch log, Instant time, Instant now)
            throws IOException {
        var evidence =
                new TimeEvidence(catalog.segments(lineage), catalog.bases(lineage), log, time, now);
        for (var backup : evidence.bases) {
            // Higher revisions were written while the snapshot was taken.
            long barrier = backup.manifest().source().barrierRevision();
            evidence.snapshots.merge(
                    barrier, backup.manifest().takenAt(), BinaryOperator.minBy(Instant::compareTo));
            if (!backup.manifest().takenAt().isBefore(time)) {
                evidence.laterSnapshots.add(backup.manifest().revision());
            }
        }
        for (var entry : evidence.segments) {
            var footer = entry.segment();
            evidence.known.putIfAbsent(
                    entry.first(),
                    new RevisionTime(entry.first(), footer.notBefore(), Instant.MAX));
            evidence.known.merge(
                    entry.last(),
                    new RevisionTime(entry.last(), footer.lastNotBefore(), footer.notAfter()),
                    BinaryOperator.minBy(Comparator.comparing(RevisionTime::notAfter)));
        }
        for (var entry : evidence.segments) {
            if (!entry.segment().notBefore().isAfter(time)
                    && entry.segment().latestTime().isAfter(time)) {
                evidence.readIfIntact(entry);
            }
        }
        // A footer has only a bound for the time of its first revision.
        var later = evidence.firstLater().map(RevisionTime::revision);
        if (later.isPresent() && evidence.known.containsKey(later.get() - 1)) {
            evidence.readIfIntact(evidence.segmentFrom(later.get()).orElseThrow());
        }
        return evidence;
    }

    /// Reads a segment, and skips it if it is damaged. A damaged segment fails the search only if
    /// the answer lies in it; see [#timeOf].
    private void readIfIntact(Entry segment) throws IOException {
        try {
            readSegment(segment);
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.SEGMENT_DAMAGED) {
                throw failed;
            }
        }
    }

    private void readSegment(Entry segment) throws IOException {
        if (read.stream()
                .noneMatch(other ->
                        other.first() <= segment.first() && segment.last() <= other.last())) {
            log.timesAround(segment, this::isBoundary).forEach(at -> known.put(at.revision(), at));
            read.add(segment);
        }
    }

    private boolean isBoundary(RevisionTime one, RevisionTime next) {
        return isReceived(one) != isReceived(next)
                || isLater(one) != isLater(next)
                || one.bounds().leavesInDoubt(time) != next.bounds().leavesInDoubt(time)
                || runsBackward(one.notAfter(), next.notAfter())
                || runsBackward(one.notBefore(), next.notBefore())
                || snapshots.containsKey(one.revision());
    }

    private boolean isReceived(RevisionTime revision) {
        return !revision.notAfter().isAfter(time);
    }

    private boolean isLater(RevisionTime revision) {
        return revision.notBefore().isAfter(time);
    }

    private static boolean runsBackward(Instant earlier, Instant later) {
        return later.isBefore(earlier) && Clock.wasSet(earlier, later);
    }

    private long lastReceived() {
        return known.values().stream()
                .filter(this::isReceived)
                .mapToLong(RevisionTime::revision)
                .max()
                .orElse(0);
    }

    /// Returns the first known time after the requested one. It skips times that are certainly
    /// wrong, because both a later revision and the present contradict them.
    private Optional<RevisionTime> firstLater() {
        long received = lastReceived();
        return known.values().stream()
                .filter(this::isLater)
                .filter(later ->
                        later.revision() > received || !runsBackward(later.notBefore(), now))
                .findFirst();
    }

    /// Returns the highest revision that the cluster had certainly reached, or 0.
    ///
    /// After an outage the archiver receives hours of changes at once, so a snapshot is better
    /// evidence. A snapshot beyond changes that were committed later is left to [#firstJump].
    long lastCertain() {
        long limit = firstLater().map(RevisionTime::revision).orElse(Long.MAX_VALUE);
        long bySnapshot =
                snapshots.headMap(limit).entrySet().stream()
                        .filter(snapshot -> !snapshot.getValue().isAfter(time))
                        .mapToLong(Map.Entry::getKey)
                        .max()
                        .orElse(0);
        return Math.max(lastReceived(), bySnapshot);
    }

    /// Returns the highest archived revision that the cluster may have reached. There must be a
    /// segment. A later snapshot shows that a cluster was quiet while nothing was archived.
    ///
    /// @param certain a revision that the cluster had reached
    long lastPossible(long certain) {
        long byArchive = firstLater().map(later -> later.revision() - 1).orElse(known.lastKey());
        Long bySnapshot = laterSnapshots.ceiling(certain);
        return bySnapshot == null ? byArchive : Math.min(byArchive, bySnapshot);
    }

    /// Returns the bounds of the first archived change in a range that cannot be placed before or
    /// after the time. It need not be the first of the range: an archiver may stop just after it
    /// has received a change.
    Optional<TimeBounds> firstInDoubt(long first, long last) throws IOException {
        if (last < first) {
            return Optional.empty();
        }
        for (long revision : List.copyOf(known.subMap(first, true, last, true).keySet())) {
            TimeBounds bounds = narrowedBySnapshots(timeOf(revision));
            if (bounds.leavesInDoubt(time)) {
                return Optional.of(bounds);
            }
        }
        return Optional.empty();
    }

    /// Moves the bounds of a change to the snapshots around the time that lack it or have it.
    private TimeBounds narrowedBySnapshots(RevisionTime change) {
        Instant notBefore = change.notBefore();
        Instant notAfter = change.notAfter();
        for (Backup base : bases) {
            Instant takenAt = base.manifest().takenAt();
            boolean hasChange = base.manifest().revision() >= change.revision();
            if (hasChange && takenAt.isAfter(time)) {
                notAfter = Collections.min(List.of(notAfter, takenAt));
            } else if (!hasChange && !takenAt.isAfter(time)) {
                notBefore = Collections.max(List.of(notBefore, takenAt));
            }
        }
        return new TimeBounds(notBefore, notAfter);
    }

    /// Returns the first segment that has this revision or a higher one.
    Optional<Entry> segmentFrom(long revision) {
        return segments.stream().filter(entry -> entry.last() >= revision).findFirst();
    }

    /// Returns the exact time of an archived revision.
    ///
    /// @throws OperatorException if its segment is damaged or unreadable
    RevisionTime timeOf(long revision) throws IOException {
        var segment = segmentFrom(revision).orElseThrow();
        readSegment(segment);
        var kept = known.get(revision);
        if (kept != null && !kept.notAfter().equals(Instant.MAX)) {
            return kept;
        }
        return log.revisionTime(segment.lineage(), revision).orElseThrow();
    }

    /// Returns the revisions that the time can mean, if a later revision contradicts the first that
    /// is recorded as later than the time.
    Optional<RevisionRange> candidates(LineageId lineage) throws IOException {
        if (firstLater().isEmpty()) {
            return Optional.empty();
        }
        var later = firstLater().orElseThrow();
        var contradicting = firstContradicting(later);
        long last;
        if (lastReceived() >= later.revision()) {
            last = lastPossibleFrom(lastReceived() + 1);
        } else if (contradicting.isPresent() && contradicting.get() > later.revision()) {
            last = lastPossibleFrom(contradicting.get());
        } else if (contradicting.isEmpty() && runsBackward(later.notBefore(), now)) {
            last = known.lastKey();
        } else {
            return Optional.empty();
        }
        // The revisions between the last received one and the first later one arrived late, and may
        // be on either side.
        long first =
                known.headMap(later.revision()).values().stream()
                        .filter(this::isReceived)
                        .mapToLong(RevisionTime::revision)
                        .max()
                        .orElse(known.firstKey() - 1);
        return Optional.of(new RevisionRange(lineage, first, last));
    }

    /// Returns the last revision from this one on that may precede the requested time. It ignores
    /// earliest times that their own revision contradicts, because those are from the clock before
    /// the jump.
    private long lastPossibleFrom(long revision) {
        return known.tailMap(revision).values().stream()
                .filter(other ->
                        isLater(other) && !runsBackward(other.notBefore(), other.notAfter()))
                .map(other -> other.revision() - 1)
                .findFirst()
                .orElse(known.lastKey());
    }

    private Optional<Long> firstContradicting(RevisionTime earlier) throws IOException {
        var suspect =
                segments.stream()
                        .filter(entry ->
                                entry.first() > earlier.revision()
                                        && runsBackward(
                                                earlier.notBefore(), entry.segment().notBefore()))
                        .findFirst();
        if (suspect.isPresent()) {
            readIfIntact(suspect.get());
        }
        return known.tailMap(earlier.revision()).values().stream()
                .filter(other -> runsBackward(earlier.notBefore(), other.notAfter()))
                .map(RevisionTime::revision)
                .findFirst();
    }

    /// Returns the revisions between the selected one and a jump back of the archiver's clock, if
    /// the time is close to that jump. Nothing tells on which side of it the clock was wrong.
    Optional<RevisionRange> candidatesBesideJump(LineageId lineage, long selected)
            throws IOException {
        readStartAfterRestart();
        Instant highest = Instant.MIN;
        for (RevisionTime change : known.values()) {
            highest = Collections.max(List.of(highest, change.notBefore()));
            if (Duration.between(change.notAfter(), highest).compareTo(SMALL_JUMP_MAX) <= 0) {
                continue;
            }
            // The jump is somewhere between these two, unless their segment was read.
            long first =
                    Objects.requireNonNullElse(
                            known.lowerKey(change.revision()), change.revision() - 1);
            long last = change.revision() - 1;
            if (selected < last && time.plus(WRONG_CLOCK_MAX).isAfter(change.notAfter())) {
                return Optional.of(new RevisionRange(lineage, selected, last));
            }
            // Times that are still in the future show that the earlier clock was the wrong one.
            if (selected > first
                    && time.isBefore(highest.plus(WRONG_CLOCK_MAX))
                    && !runsBackward(highest, now)) {
                return Optional.of(new RevisionRange(lineage, first, selected));
            }
            highest = Instant.MIN;
        }
        return Optional.empty();
    }

    /// Evidence that a clock was set back, or that two machines' clocks differ.
    ///
    /// @param revision a revision whose time is earlier than that of a lower one
    record Jump(long revision, Duration atLeast) {}

    /// Returns the first jump in the lineage. Nothing tells on which side of it the clock was
    /// wrong, or for how long.
    Optional<Jump> firstJump() throws IOException {
        readStartAfterRestart();
        var revisions = new TreeSet<>(known.keySet());
        revisions.addAll(snapshots.keySet());
        var highest = Instant.MIN;
        for (long revision : revisions) {
            var reachedAt = snapshots.getOrDefault(revision, Instant.MAX);
            var archived = known.get(revision);
            if (archived != null) {
                highest = Collections.max(List.of(highest, archived.notBefore()));
                reachedAt = Collections.min(List.of(reachedAt, archived.notAfter()));
            }
            if (runsBackward(highest, reachedAt)) {
                return Optional.of(new Jump(revision, Duration.between(reachedAt, highest)));
            }
        }
        return Optional.empty();
    }

    /// Reads the first timestamp of the first segment that seems to start before its predecessor. A
    /// small jump during a restart shows in the footers only as an early start, which a second
    /// archiver can have too.
    private void readStartAfterRestart() throws IOException {
        for (var entry : segments) {
            var previous = known.get(entry.first() - 1);
            if (previous != null
                    && runsBackward(previous.notBefore(), entry.segment().notBefore())) {
                log.revisionTime(entry.lineage(), entry.first())
                        .ifPresent(start -> known.put(start.revision(), start));
                return;
            }
        }
    }
}
