package dev.quorate.backup.archiver;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;

/// Records the cluster revision over time from linearizable reads. Any revision above a read's
/// result was committed after that read started.
final class RevisionTimestamps {
    private static final int OBSERVATIONS_MAX = 100_000;

    private final ArrayDeque<Observation> observations = new ArrayDeque<>();

    /// @param at when the read started
    record Observation(Instant at, long revision) {}

    synchronized void add(Observation observation) {
        var last = observations.peekLast();
        if (last != null && last.revision() >= observation.revision()) {
            // For the same revision, the later read gives the tighter bound.
            observations.removeLast();
        }
        observations.addLast(observation);
        if (observations.size() > OBSERVATIONS_MAX) {
            observations.removeFirst();
        }
    }

    /// Returns the earliest possible commit time of a revision. Revisions must be queried in
    /// ascending order, because older entries are discarded.
    ///
    /// @return empty if no read returned a lower revision
    synchronized Optional<Instant> before(long revision) {
        Optional<Observation> latest = Optional.empty();
        while (!observations.isEmpty() && observations.getFirst().revision() < revision) {
            latest = Optional.of(observations.removeFirst());
        }
        latest.ifPresent(observations::addFirst);
        return latest.map(Observation::at);
    }

    /// Discards all entries, for use when the lineage changes.
    synchronized void clear() {
        observations.clear();
    }
}
