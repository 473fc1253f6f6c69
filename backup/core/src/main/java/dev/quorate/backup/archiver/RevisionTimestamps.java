package dev.quorate.backup.archiver;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;

/// Records the cluster revision over time from linearizable reads. Any revision above a read's
/// result was committed after that read started, and all others before it ended.
final class RevisionTimestamps {
    private static final int OBSERVATIONS_MAX = 100_000;

    private final ArrayDeque<Observation> observations = new ArrayDeque<>();

    /// @param at when the read started
    /// @param seenAt when the first read with this result ended
    record Observation(Instant at, long revision, Instant seenAt) {}

    synchronized void add(Observation observation) {
        if (!observations.isEmpty() && wasOvertaken(observation, observations.getLast())) {
            return;
        }
        Instant seenAt = observation.seenAt();
        while (!observations.isEmpty()
                && observations.getLast().revision() >= observation.revision()) {
            // For the same revision, the later start and the earlier end are the tighter bounds.
            Observation replaced = observations.removeLast();
            if (replaced.revision() == observation.revision()) {
                seenAt = replaced.seenAt();
            }
        }
        observations.addLast(new Observation(observation.at(), observation.revision(), seenAt));
        if (observations.size() > OBSERVATIONS_MAX) {
            observations.removeFirst();
        }
    }

    /// Returns whether a later read began and ended while this one was waiting for its member.
    private static boolean wasOvertaken(Observation read, Observation last) {
        return read.at().isBefore(last.at()) && !read.seenAt().isBefore(last.at());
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

    /// Returns the latest possible commit time of a revision, or empty if no read has returned it
    /// yet. Call it after [#before], which discards the entries that this would have to skip.
    synchronized Optional<Instant> seenAt(long revision) {
        for (Observation observation : observations) {
            if (observation.revision() >= revision) {
                return Optional.of(observation.seenAt());
            }
        }
        return Optional.empty();
    }

    /// Discards all entries, for use when the lineage changes.
    synchronized void clear() {
        observations.clear();
    }
}
