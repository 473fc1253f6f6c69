package dev.quorate.backup.history;

import java.time.Instant;

/// The revision reported by the running cluster.
///
/// @param revision the highest revision that any member reported
/// @param certain whether the read was linearizable, so that no higher revision existed
/// @param at the time of the read
/// @param atStart the revision when the command began. A search need not reach beyond it.
public record LiveRevision(long revision, boolean certain, Instant at, long atStart) {
    public LiveRevision(long revision, boolean certain, Instant at) {
        this(revision, certain, at, revision);
    }

    public LiveRevision startingAt(long earlier) {
        return new LiveRevision(revision, certain, at, earlier);
    }
}
