package dev.quorate.backup.archiver;

import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ArchiverStatus.Deliveries;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/// What the archiver's threads tell each other, and others.
final class ArchiverProgress {
    private static final int GAPS_MAX = 1000;
    private static final int MARKS_MAX = 32;

    private final Spool spool;

    /// For the times of changes, and for how current the store is.
    final RevisionTimestamps changeTimes = new RevisionTimestamps();

    private final RevisionTimestamps storeTimes = new RevisionTimestamps();
    private final List<Gap> gaps = new ArrayList<>();
    private final List<HashKvSample> marks = new ArrayList<>();
    private State state = State.STARTING;
    private Optional<LineageId> lineage = Optional.empty();
    private Optional<Endpoint> endpoint = Optional.empty();
    private Optional<Instant> currentAsOf = Optional.empty();
    private Optional<String> problem = Optional.empty();
    private Optional<String> storeProblem = Optional.empty();

    /// The revision where a chain begins that no snapshot leads to yet.
    private OptionalLong lacksBase = OptionalLong.empty();

    private Optional<String> baseProblem = Optional.empty();
    private Optional<String> rollback = Optional.empty();
    private Optional<RuntimeException> failure = Optional.empty();
    private AuthState auth = AuthState.UNKNOWN;
    private boolean usersChanged;
    private long archivedRevision;
    private long clusterRevision;
    private long connections;
    private long lookedNanos = System.nanoTime();
    private Optional<Long> compactRevision = Optional.empty();
    private long forks;
    private Deliveries deliveries = Deliveries.NONE;

    /// The last revision of each lineage that was brought into the store.
    private final Map<LineageId, Long> published = new HashMap<>();

    // Written for each revision, by the one who follows.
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
                deliveries,
                usersChanged,
                storeProblem.or(() -> baseProblem).or(() -> problem));
    }

    synchronized void state(State next) {
        state = next;
    }

    /// A chain begins or goes on here.
    ///
    /// @param inStore the last revision that the store is known to have
    synchronized void startFrom(LineageId in, long revision, long inStore) {
        if (!lineage.equals(Optional.of(in))) {
            changeTimes.clear();
            storeTimes.clear();
            marks.clear();
            clusterRevision = 0;
            currentAsOf = Optional.empty();
        }
        lineage = Optional.of(in);
        receivedRevision = revision;
        // What a run before has left is published while the store is still being read.
        archivedRevision =
                lacksBase.isPresent() ? inStore : Math.max(inStore, published.getOrDefault(in, 0L));
        rollback = Optional.empty();
    }

    synchronized void connected(Endpoint to) {
        if (!endpoint.equals(Optional.of(to))) {
            // That was another member's history.
            rollback = Optional.empty();
        }
        endpoint = Optional.of(to);
        connections++;
        problem = Optional.empty();
        state = State.FOLLOWING;
    }

    synchronized Optional<Endpoint> endpoint() {
        return endpoint;
    }

    synchronized void problem(String text) {
        problem = Optional.of(text);
    }

    /// The store did not take a segment.
    synchronized void refused(String why) {
        storeProblem = Optional.of(why);
        deliveries = deliveries.andFailure();
    }

    void received(long revision, int events) {
        receivedRevision = revision;
        receivedEvents.addAndGet(events);
    }

    long receivedRevision() {
        return receivedRevision;
    }

    synchronized void published(LocalSegment sealed) {
        storeProblem = Optional.empty();
        deliveries = deliveries.and(sealed);
        published.merge(sealed.lineage(), sealed.last(), Math::max);
        if (lineage.equals(Optional.of(sealed.lineage())) && lacksBase.isEmpty()) {
            archived(sealed.last());
        }
    }

    private void archived(long revision) {
        archivedRevision = Math.max(archivedRevision, revision);
        currentAsOf = storeTimes.before(archivedRevision + 1).or(() -> currentAsOf);
    }

    /// What a run before has brought into the store.
    synchronized void inStore(LineageId in, long last) {
        published.merge(in, last, Math::max);
    }

    /// Until a snapshot is stored that leads to a chain, nobody can bring back what the chain has.
    ///
    /// @param start where the chain begins that lacks one; empty when none does
    synchronized void lacksBase(OptionalLong start) {
        lacksBase = start;
        baseProblem = Optional.empty();
    }

    /// @param start of the chain that it was to lead to
    synchronized void baseFailed(long start, String why) {
        if (lacksBase.equals(OptionalLong.of(start))) {
            baseProblem = Optional.of(why);
        }
    }

    /// A snapshot leads to the chain that begins at a revision.
    synchronized void based(LineageId in, long start) {
        if (lacksBase.equals(OptionalLong.of(start))) {
            lacksBase(OptionalLong.empty());
            if (lineage.equals(Optional.of(in))) {
                archived(Math.max(start, published.getOrDefault(in, 0L)));
            }
        }
    }

    synchronized void looked(RevisionTimestamps.Look look) {
        lookedNanos = System.nanoTime();
        clusterRevision = look.revision();
        changeTimes.add(look);
        storeTimes.add(look);
        currentAsOf = storeTimes.before(archivedRevision + 1).or(() -> currentAsOf);
    }

    /// When a member last answered a linearizable read, by [System#nanoTime].
    synchronized long lookedNanos() {
        return lookedNanos;
    }

    synchronized long clusterRevision() {
        return clusterRevision;
    }

    synchronized void rolledBack(String how) {
        rollback = Optional.of(how);
    }

    synchronized Optional<String> rollback() {
        return rollback;
    }

    /// Another lineage was opened, since the history was not the archived one.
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

    /// @param of the lineage that was followed when the member was asked: at the same revision of
    ///   another one it had other data
    synchronized void mark(LineageId of, HashKvSample mark) {
        if (lineage.equals(Optional.of(of)) && marks.size() < MARKS_MAX) {
            marks.add(mark);
        }
    }

    /// The marks that a segment with this last revision can carry.
    synchronized List<HashKvSample> takeMarks(long last) {
        var ripe = marks.stream().filter(mark -> mark.revision() <= last).toList();
        marks.removeAll(ripe);
        return ripe;
    }

    synchronized void auth(AuthState seen) {
        auth = seen;
    }

    synchronized AuthState auth() {
        return auth;
    }

    /// Whether a change of users or roles is to have a snapshot yet.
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
