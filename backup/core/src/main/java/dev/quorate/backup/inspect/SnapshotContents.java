package dev.quorate.backup.inspect;

import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.SnapshotState;

import java.util.List;

/// A summary of the keys in a snapshot.
///
/// @param keys the number of live keys
/// @param bytes the size of the live keys and their values
/// @param entries the number of stored entries, including old versions and tombstones
/// @param entryBytes the size of the keys and values of all entries
/// @param leasedKeys the number of live keys attached to a lease
/// @param groups the totals by prefix, largest first
/// @param largest the largest keys, largest first
public record SnapshotContents(
        long revision,
        long keys,
        long bytes,
        long entries,
        long entryBytes,
        long leasedKeys,
        List<Group> groups,
        List<LargeKey> largest,
        SnapshotState state,
        AuthState auth) {
    public SnapshotContents {
        groups = List.copyOf(groups);
        largest = List.copyOf(largest);
    }

    /// The same totals for the keys with one prefix.
    ///
    /// @param prefix empty for keys that belong to no group
    public record Group(byte[] prefix, long keys, long bytes, long entries, long entryBytes) {}

    /// One of the largest keys.
    ///
    /// @param revision the revision of its last change
    public record LargeKey(byte[] key, long bytes, long revision, long version, long lease) {}
}
