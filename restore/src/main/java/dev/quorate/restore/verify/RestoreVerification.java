package dev.quorate.restore.verify;

/// The verified state of a restored cluster.
///
/// @param revision the revision at which the members were compared: the first one served, or a
///   later one if that was already compacted
/// @param compactRevision equal on all members; -1 if never compacted
/// @param hashKv equal on all members at that revision
/// @param keys the number of keys at that revision
/// @param clusterId equal on all members and different from the source's
/// @param matchesSnapshot whether the members were compared with the snapshot file; after a
///   compaction they can be compared only with each other
public record RestoreVerification(
        long revision,
        long compactRevision,
        long hashKv,
        long keys,
        long clusterId,
        int voters,
        boolean matchesSnapshot) {}
