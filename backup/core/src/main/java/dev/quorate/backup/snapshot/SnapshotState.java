package dev.quorate.backup.snapshot;

import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;

/// The content of a snapshot's metadata buckets.
///
/// @param consistentIndex the index of the last applied Raft entry
/// @param term the term of that entry; 0 before etcd 3.5
/// @param confState JSON; since 3.5
/// @param storageVersion such as `3.6.0`; since 3.6
/// @param scheduledCompactRevision the last compaction that was started, or -1
/// @param finishedCompactRevision the last compaction that was finished, or -1
/// @param clusterVersion such as `3.6.0`
/// @param downgrade JSON; since 3.5
/// @param members the members of the source cluster
/// @param removedMembers their IDs, in hexadecimal
/// @param leases the number of leases; [SnapshotFile#forEachLease] reads them
public record SnapshotState(
        long consistentIndex,
        long term,
        @Nullable String confState,
        @Nullable String storageVersion,
        long scheduledCompactRevision,
        long finishedCompactRevision,
        @Nullable String clusterVersion,
        @Nullable String downgrade,
        boolean authEnabled,
        long authRevision,
        List<Member> members,
        List<String> removedMembers,
        List<Alarm> alarms,
        long leases) {

    /// @param id in hexadecimal
    /// @param json as etcd stores it
    public record Member(String id, String json) {}

    /// @param type 1 for NOSPACE, 2 for CORRUPT
    public record Alarm(long memberId, long type) {}

    /// @param ttlSeconds the granted TTL
    /// @param remainingSeconds the remaining TTL at the last checkpoint, or 0 without a checkpoint
    public record Lease(long id, long ttlSeconds, long remainingSeconds) {}

    /// Returns the revision up to which history may be missing, or -1 if it was never compacted.
    public long compactRevision() {
        return Math.max(scheduledCompactRevision, finishedCompactRevision);
    }

    /// Returns the store's revision as etcd computes it at startup. The last entry alone is not
    /// enough, because before 3.4.34 and 3.5.16 a compaction at a tombstone's revision removes the
    /// tombstone.
    static long revision(long lastMain, SnapshotState state) {
        return Math.max(1, Math.max(lastMain, state.compactRevision()));
    }

    /// Returns false if the file is of a minor version whose records and hashes Quorate does not
    /// know.
    public boolean knownVersion() {
        return unknownVersion(storageVersion).isEmpty();
    }

    static Optional<EtcdVersion> unknownVersion(@Nullable String storageVersion) {
        return Optional.ofNullable(storageVersion)
                .flatMap(EtcdVersion::reported)
                .filter(version -> !version.known());
    }

    /// Returns whether a compaction was in progress when the snapshot was taken. etcd resumes it at
    /// startup.
    public boolean compacting() {
        return scheduledCompactRevision > finishedCompactRevision;
    }
}
