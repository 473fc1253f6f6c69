package dev.quorate.backup.archiver;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;

/// Records the cluster revision over time from linearizable reads. Any revision above a read's
/// result was committed after that read started.
final class RevisionTimestamps {
    private static final int LOOKS_MAX = 100_000;

    private final ArrayDeque<Look> looks = new ArrayDeque<>();

    /// @param at when the read started
    record Look(Instant at, long revision) {}

    synchronized void add(Look look) {
        var last = looks.peekLast();
        if (last != null && last.revision() >= look.revision()) {
            // For the same revision, the later read gives the tighter bound.
            looks.removeLast();
        }
        looks.addLast(look);
        if (looks.size() > LOOKS_MAX) {
            looks.removeFirst();
        }
    }

    /// Returns the earliest possible commit time of a revision. Revisions must be queried in
    /// ascending order, because older entries are discarded.
    ///
    /// @return empty if no read returned a lower revision
    synchronized Optional<Instant> before(long revision) {
        Optional<Look> latest = Optional.empty();
        while (!looks.isEmpty() && looks.getFirst().revision() < revision) {
            latest = Optional.of(looks.removeFirst());
        }
        latest.ifPresent(looks::addFirst);
        return latest.map(Look::at);
    }

    /// Discards all entries, for use when the lineage changes.
    synchronized void clear() {
        looks.clear();
    }
}
