package dev.quorate.restore.verify;

/// What was found true of a restored cluster.
///
/// @param revision at which all members were compared: the first that the cluster served, or a
///   later one where that was compacted before the proof
/// @param compactRevision the same on all members; -1 when nothing was ever compacted
/// @param hashKv equal on all members at that revision
/// @param keys at that revision
/// @param clusterId etcd's id, the same on all members and unlike that of the source
/// @param asFile whether they have what the file holds; otherwise its history was compacted before
///   the proof, and they were only compared with each other
public record RestoreVerification(
        long revision,
        long compactRevision,
        long hashKv,
        long keys,
        long clusterId,
        int voters,
        boolean asFile) {}
