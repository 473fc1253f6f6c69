package dev.quorate.backup.archiver;

/// Why a watch is followed no longer.
sealed interface WatchOutcome {
    /// Somebody asked for it.
    record Stopped() implements WatchOutcome {}

    /// The member or the way to it; another may do.
    record Lost(String reason) implements WatchOutcome {}

    /// The changes that come next were compacted away.
    record Compacted(long compactRevision) implements WatchOutcome {}

    /// So many revisions that a new snapshot costs the cluster less.
    record TooFarBehind(long clusterRevision) implements WatchOutcome {}

    /// etcd left revisions out.
    record Hole(long expected, long found) implements WatchOutcome {}

    /// The cluster has another history than the one that is archived.
    record RolledBack(String how) implements WatchOutcome {}

    /// This machine keeps no more for a store that is away.
    record SpoolFull() implements WatchOutcome {}
}
