package dev.quorate.backup.archiver;

import com.google.common.collect.EvictingQueue;

import dev.quorate.Problem;
import dev.quorate.Stopwatch;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.RepositoryLayout.SegmentLocation;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.backup.status.ArchiverStatus.Uploads;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/// Holds the state that the archiver's threads share, and derives the [ArchiverStatus] from it.
final class ArchiverProgress {
    private static final int GAPS_MAX = 1000;
    private static final int SAMPLES_MAX = 32;
    private static final int UPLOADS_MAX = 10_000;

    private final Spool spool;

    /// Two separate histories: one for timestamping changes, and one for computing how current the
    /// store is.
    final RevisionTimestamps changeTimes = new RevisionTimestamps();

    private final RevisionTimestamps storeTimes = new RevisionTimestamps();
    private final List<Gap> gaps = new ArrayList<>();
    private final List<HashKvSample> samples = new ArrayList<>();
    private State state = State.STARTING;
    private Optional<LineageId> lineage = Optional.empty();
    private Optional<Endpoint> endpoint = Optional.empty();
    private Optional<Instant> currentAsOf = Optional.empty();
    private Optional<Problem> problem = Optional.empty();
    private Optional<Problem> pollProblem = Optional.empty();
    private Optional<Problem> stall = Optional.empty();
    private Optional<Problem> storeProblem = Optional.empty();
    private String spoolFullCause = "";

    /// The start revision of a chain whose base snapshot is pending.
    private OptionalLong pendingBase = OptionalLong.empty();

    private Optional<Problem> baseProblem = Optional.empty();
    private Optional<Problem> rollback = Optional.empty();
    private Optional<RuntimeException> failure = Optional.empty();
    private AuthState auth = AuthState.UNKNOWN;
    private boolean usersChanged;
    private boolean superseded;
    private long archivedRevision;
    private long clusterRevision;
    private long connections;
    private Stopwatch sincePoll = Stopwatch.start();
    private Optional<Long> compactRevision = Optional.empty();
    private long forks;
    private Uploads uploads = Uploads.NONE;

    /// The last uploaded revision of each lineage.
    private final Map<LineageId, Long> published = new HashMap<>();

    /// The segments that were uploaded since the last audit. One that is dropped only makes the
    /// audit read the catalogs.
    private final Queue<SegmentLocation> uploadedSegments = EvictingQueue.create(UPLOADS_MAX);

    // Updated by the watch thread for every revision.
    private volatile long receivedRevision;
    private final AtomicLong receivedEvents = new AtomicLong();

    ArchiverProgress(Spool spool) {
        this.spool = spool;
    }

    synchronized ArchiverStatus status() {
        return new ArchiverStatus(
                state,
                lineage,
                receivedRevision,
                archivedRevision,
                clusterRevision,
                currentAsOf,
                spool.size(),
                spool.bytes(),
                receivedEvents.get(),
                connections,
                gaps,
                compactRevision,
                forks,
                uploads,
                usersChanged,
                firstProblem());
    }

    private Optional<Problem> firstProblem() {
        if (state == State.SPOOL_FULL) {
            return Optional.of(
                    new Problem(spoolFullCause + storeProblem.map(why -> "; " + why).orElse("")));
        }
        return storeProblem
                .or(() -> baseProblem)
                .or(() -> problem)
                .or(() -> pollProblem)
                .or(() -> stall);
    }

    synchronized void spoolFull(String cause) {
        state = State.SPOOL_FULL;
        spoolFullCause = cause;
    }

    synchronized boolean uploadsFail() {
        return storeProblem.isPresent();
    }

    synchronized void state(State next) {
        state = next;
    }

    /// Records that a chain starts or resumes at a revision.
    ///
    /// @param inStore the last revision known to be in the store
    synchronized void startFrom(LineageId in, long revision, long inStore) {
        if (!lineage.equals(Optional.of(in))) {
            changeTimes.clear();
            storeTimes.clear();
            samples.clear();
            clusterRevision = 0;
            currentAsOf = Optional.empty();
        }
        lineage = Optional.of(in);
        receivedRevision = revision;
        stall = Optional.empty();
        // Segments from a previous run may have been uploaded while the store was being read.
        archivedRevision =
                pendingBase.isPresent()
                        ? inStore
                        : Math.max(inStore, published.getOrDefault(in, 0L));
        rollback = Optional.empty();
        superseded = false;
    }

    synchronized void connected(Endpoint to) {
        if (!endpoint.equals(Optional.of(to))) {
            // The suspected rollback applied to the previous member.
            rollback = Optional.empty();
        }
        endpoint = Optional.of(to);
        connections++;
        pollProblem = Optional.empty();
        problem = Optional.empty();
        state = State.STREAMING;
    }

    synchronized Optional<Endpoint> endpoint() {
        return endpoint;
    }

    synchronized void problem(String text) {
        problem = Optional.of(new Problem(text));
    }

    /// Records how the archive has stalled, or that it no longer has. Unlike other problems, a
    /// stall does not end with a new connection.
    synchronized void stalled(String how) {
        stall = Optional.of(new Problem(how));
    }

    synchronized void notStalled() {
        stall = Optional.empty();
    }

    /// Records a failed segment upload.
    synchronized void uploadFailed(String why) {
        storeProblem = Optional.of(new Problem(why));
        uploads = uploads.andFailure();
    }

    void received(long revision, int events) {
        receivedRevision = revision;
        receivedEvents.addAndGet(events);
    }

    long receivedRevision() {
        return receivedRevision;
    }

    synchronized void published(LocalSegment segment) {
        storeProblem = Optional.empty();
        uploads = uploads.and(segment);
        uploadedSegments.add(new SegmentLocation(segment.lineage(), segment.name()));
        published.merge(segment.lineage(), segment.last(), Math::max);
        if (lineage.equals(Optional.of(segment.lineage())) && pendingBase.isEmpty()) {
            archived(segment.last());
        }
    }

    /// Returns the segments of a lineage that were uploaded since the last call.
    synchronized Set<SegmentName> takeUploadedSegments(LineageId of) {
        Set<SegmentName> names =
                uploadedSegments.stream()
                        .filter(place -> place.lineage().equals(of))
                        .map(SegmentLocation::name)
                        .collect(Collectors.toSet());
        uploadedSegments.clear();
        return names;
    }

    private void archived(long revision) {
        archivedRevision = Math.max(archivedRevision, revision);
        currentAsOf = storeTimes.before(archivedRevision + 1).or(() -> currentAsOf);
    }

    /// Records the last revision that a previous run uploaded.
    synchronized void inStore(LineageId in, long last) {
        published.merge(in, last, Math::max);
    }

    /// Records whether the base snapshot is pending. The chain cannot be restored until that
    /// snapshot is stored.
    ///
    /// @param start the start revision of the chain; empty if no snapshot is pending
    synchronized void pendingBase(OptionalLong start) {
        pendingBase = start;
        baseProblem = Optional.empty();
    }

    /// @param start the start revision of the chain that needs the snapshot
    synchronized void baseFailed(long start, String why) {
        if (pendingBase.equals(OptionalLong.of(start))) {
            baseProblem = Optional.of(new Problem(why));
        }
    }

    /// Records that the chain starting at this revision now has its base snapshot.
    synchronized void baseStored(LineageId in, long start) {
        if (pendingBase.equals(OptionalLong.of(start))) {
            pendingBase(OptionalLong.empty());
            if (lineage.equals(Optional.of(in))) {
                archived(Math.max(start, published.getOrDefault(in, 0L)));
            }
        }
    }

    /// @param settledAt when the poll began, by the [dev.quorate.backup.log.SettledClock]
    synchronized void polled(RevisionTimestamps.Observation poll, Instant settledAt) {
        sincePoll = Stopwatch.start();
        pollProblem = Optional.empty();
        clusterRevision = poll.revision();
        changeTimes.add(
                new RevisionTimestamps.Observation(settledAt, poll.revision(), poll.seenAt()));
        storeTimes.add(poll);
        currentAsOf = storeTimes.before(archivedRevision + 1).or(() -> currentAsOf);
    }

    /// Records why the cluster's revision cannot be polled, although the watch may still work.
    synchronized void pollRefused(String why) {
        pollProblem = Optional.of(new Problem(why));
    }

    /// Returns the time since the last successful linearizable read.
    synchronized Stopwatch sincePoll() {
        return sincePoll;
    }

    synchronized long clusterRevision() {
        return clusterRevision;
    }

    synchronized void rolledBack(String how) {
        rollback = Optional.of(new Problem(how));
    }

    synchronized Optional<Problem> rollback() {
        return rollback;
    }

    /// Records the repository's current lineage, which any snapshot may have changed.
    synchronized void currentLineage(LineageId current) {
        if (!superseded && lineage.filter(followed -> !followed.equals(current)).isPresent()) {
            superseded = true;
        }
    }

    /// Returns whether the chain belongs to a lineage that has been closed.
    synchronized boolean superseded() {
        return superseded;
    }

    /// Records that a new lineage was started after a rollback or a fork.
    synchronized void forked() {
        forks++;
    }

    synchronized void compacted(long revision) {
        compactRevision = Optional.of(Math.max(revision, compactRevision.orElse(0L)));
    }

    synchronized void gap(Gap gap) {
        if (gaps.size() < GAPS_MAX) {
            gaps.add(gap);
        }
    }

    synchronized Optional<LineageId> lineage() {
        return lineage;
    }

    /// @param of the lineage at the time of the request; the same revision has different data in
    ///   another lineage
    synchronized void addSample(LineageId of, HashKvSample addSample) {
        if (lineage.equals(Optional.of(of)) && samples.size() < SAMPLES_MAX) {
            samples.add(addSample);
        }
    }

    /// Removes and returns the samples that belong in a segment ending at this revision.
    synchronized List<HashKvSample> takeSamples(long last) {
        var due = samples.stream().filter(addSample -> addSample.revision() <= last).toList();
        samples.removeAll(due);
        return due;
    }

    synchronized void auth(AuthState seen) {
        auth = seen;
    }

    synchronized AuthState auth() {
        return auth;
    }

    /// Records whether an auth change is still waiting for a snapshot.
    synchronized void usersChanged(boolean waiting) {
        usersChanged = waiting;
    }

    synchronized void fail(RuntimeException cause) {
        failure = Optional.of(cause);
    }

    synchronized void throwFailure() {
        if (failure.isPresent()) {
            throw failure.get();
        }
    }
}
