package dev.quorate.backup.archiver;

/// The reason why the archiver stopped consuming a watch.
sealed interface WatchOutcome {
    /// A stop was requested.
    record Stopped() implements WatchOutcome {}

    /// The member or the connection failed. Another member may work.
    record Lost(String reason) implements WatchOutcome {}

    /// The next revisions were compacted.
    record Compacted(long compactRevision) implements WatchOutcome {}

    /// The lag is so large that a new snapshot costs the cluster less than catching up.
    record TooFarBehind(long clusterRevision) implements WatchOutcome {}

    /// The watch is open, but has delivered no complete revision for minutes.
    record Stalled(String reason) implements WatchOutcome {}

    /// The watch skipped revisions.
    record Skipped(long expected, long found) implements WatchOutcome {}

    /// The cluster's history differs from the archive.
    record RolledBack(String how) implements WatchOutcome {}

    /// The connection was lost before anything was archived, so no revision can show that the
    /// cluster is still the one in the base snapshot. Or a snapshot has closed the chain's lineage.
    record Unconfirmed(long revision) implements WatchOutcome {}

    /// The spool reached its size limit because uploads are not keeping up.
    record SpoolFull() implements WatchOutcome {}
}
