package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.Interruption;
import dev.quorate.KeyText;
import dev.quorate.backup.inspect.SnapshotContents;
import dev.quorate.backup.snapshot.SnapshotState;

import java.util.List;
import java.util.Optional;

/// Summarizes the keys in a snapshot.
///
/// @param entries all stored versions, including tombstones
/// @param prefixes all key prefixes, largest first
public record BackupContents(
        long revision,
        long compactRevision,
        boolean compacting,
        long keys,
        long bytes,
        long entries,
        long entryBytes,
        long leases,
        long leasedKeys,
        Auth auth,
        List<Prefix> prefixes,
        List<LargeKey> largest,
        @JsonIgnore SnapshotState state) {
    /// The authentication state, with the numbers of users and roles.
    public record Auth(boolean enabled, long revision, int users, int roles) {}

    /// The totals for the keys under one prefix.
    public record Prefix(
            String prefix,
            String prefixBase64,
            long keys,
            long bytes,
            long entries,
            long entryBytes) {}

    /// One of the largest keys.
    public record LargeKey(
            String key,
            String keyBase64,
            long bytes,
            long revision,
            long version,
            Optional<String> lease) {}

    public static BackupContents of(SnapshotContents contents) {
        var state = contents.state();
        var auth = contents.auth();
        return new BackupContents(
                contents.revision(),
                state.compactRevision(),
                state.compacting(),
                contents.keys(),
                contents.bytes(),
                contents.entries(),
                contents.entryBytes(),
                state.leases(),
                contents.leasedKeys(),
                new Auth(auth.enabled(), auth.revision(), auth.users().size(), auth.roles().size()),
                contents.groups().stream().map(BackupContents::prefix).toList(),
                contents.largest().stream().map(BackupContents::largeKey).toList(),
                state);
    }

    private static Prefix prefix(SnapshotContents.Group group) {
        Interruption.check();
        return new Prefix(
                KeyText.of(group.prefix()),
                HistoryEntry.base64(group.prefix()),
                group.keys(),
                group.bytes(),
                group.entries(),
                group.entryBytes());
    }

    private static LargeKey largeKey(SnapshotContents.LargeKey key) {
        return new LargeKey(
                KeyText.of(key.key()),
                HistoryEntry.base64(key.key()),
                key.bytes(),
                key.revision(),
                key.version(),
                HistoryEntry.leaseId(key.lease()));
    }
}
