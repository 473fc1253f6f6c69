package dev.quorate.backup.archiver;

import dev.quorate.backup.history.Continuity;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.manager.etcd.EtcdException;

import java.util.List;

/// The reason why the archiver stopped consuming a watch.
sealed interface WatchOutcome {
    /// A stop was requested.
    record Stopped() implements WatchOutcome {}

    /// The member or the connection failed. Another member may work.
    ///
    /// @param permanent whether this member fails in the same way until an operator acts
    record Lost(String reason, boolean permanent) implements WatchOutcome {
        static Lost of(EtcdException failure) {
            return new Lost(String.valueOf(failure.getMessage()), failure.kind().isPermanent());
        }

        @Override
        public String toString() {
            return reason;
        }
    }

    /// The next revisions were compacted.
    record Compacted(long compactRevision) implements WatchOutcome {
        @Override
        public String toString() {
            return "etcd has compacted its history up to revision " + compactRevision;
        }
    }

    /// The lag is so large that a new snapshot costs the cluster less than catching up.
    record TooFarBehind(long clusterRevision) implements WatchOutcome {
        @Override
        public String toString() {
            return "the archive is too far behind revision " + clusterRevision;
        }
    }

    /// The watch is open, but has delivered no complete revision for minutes, or its next response
    /// is too large to receive.
    record Stalled(String reason) implements WatchOutcome {
        @Override
        public String toString() {
            return reason;
        }
    }

    /// The watch skipped revisions.
    record Skipped(long expected, long found) implements WatchOutcome {
        @Override
        public String toString() {
            return "the watch delivered revision %d instead of %d".formatted(found, expected);
        }
    }

    /// The cluster's history differs from the archive.
    ///
    /// @param differing the states that a member differs from; empty for the end of the chain
    record RolledBack(String how, List<RecordedState> differing) implements WatchOutcome {
        RolledBack(String how) {
            this(how, List.of());
        }

        /// Keeps the digests out of the log.
        @Override
        public String toString() {
            return how;
        }
    }

    /// The watch is intact, but the store or the other members suggest another lineage.
    ///
    /// @param differing the stored states that differ from the chain
    record Contested(String how, List<RecordedState> differing) implements WatchOutcome {
        @Override
        public String toString() {
            return how;
        }
    }

    /// One of this manager's snapshots differs from the chain.
    ///
    /// @param lastMatch the last revision at which a snapshot matched during this run, or 0
    /// @param firstDigest the revision at which this run compared the chain with a member
    record Mismatched(Continuity.ArchiveWrong found, long lastMatch, long firstDigest)
            implements WatchOutcome {
        @Override
        public String toString() {
            return "the archive differs from a snapshot at revision "
                    + found.differing().getFirst().revision();
        }
    }

    /// A snapshot has moved this manager to another lineage.
    record Superseded() implements WatchOutcome {
        @Override
        public String toString() {
            return "a snapshot has begun another lineage";
        }
    }

    /// The watch must be opened again. Nothing has failed.
    record Reopen() implements WatchOutcome {}

    /// The spool reached its size limit because uploads are not keeping up.
    ///
    /// @param discardedBytes at least the size of the revision that was partly received
    record SpoolFull(String cause, long discardedBytes) implements WatchOutcome {
        @Override
        public String toString() {
            return cause;
        }
    }
}
