package dev.quorate.restore.verify;

import dev.quorate.manager.spec.value.MemberId;

import java.util.List;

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
/// @param hashed the members that reported the snapshot file's HashKV at its revision
public record RestoreVerification(
        long revision,
        long compactRevision,
        long hashKv,
        long keys,
        long clusterId,
        int voters,
        boolean matchesSnapshot,
        List<MemberId> hashed) {}
