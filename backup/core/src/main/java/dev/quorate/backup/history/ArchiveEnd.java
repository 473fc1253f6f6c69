package dev.quorate.backup.history;

import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.ChainHashCheck;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// The events of the last archived revision of a lineage. If the keyspace digests differ, equal
/// events tell a wrong change in the archive from a rollback. They may also outlast a compaction.
///
/// @param before the chain hash of the preceding revision
public record ArchiveEnd(ChainHash before, LogPosition last, ChainKey key) {
    /// The protobuf tag of `KeyValue.mod_revision` (`api/mvccpb/kv.proto`). A watch sends this
    /// field for a deletion, but etcd's backend does not store it.
    private static final int MOD_REVISION = 3 << 3;

    /// @param key the chain key, or [ChainKey#NONE] if unknown
    /// @param file a temporary file that this method creates and deletes
    /// @return empty if the segment is corrupt or unreadable, or has a different chain key
    public static Optional<ArchiveEnd> of(
            ChangeLog log, LogCatalog.Entry newest, ChainKey key, Path file) throws IOException {
        var segment = newest.segment();
        var own = segment.encryption().isPresent() ? key : ChainKey.NONE;
        if (own.id() != segment.chain()) {
            return Optional.empty();
        }
        var last = new LogPosition(newest.lineage(), newest.last(), segment.after());
        return log.beforeLast(newest, file).map(before -> new ArchiveEnd(before, last, own));
    }

    /// Returns whether a snapshot has different events at this revision. Returns false if the
    /// snapshot ends earlier or has compacted the revision.
    ///
    /// @param report the verification report of the same snapshot
    public boolean contradictedBy(SnapshotFile snapshot, SnapshotReport report)
            throws SnapshotException {
        return report.revision() >= last.revision()
                && report.compactRevision() < last.revision()
                && !confirmedBy(snapshot);
    }

    /// Returns whether a snapshot has the same events at this revision. They may have survived a
    /// compaction.
    public boolean confirmedBy(SnapshotFile snapshot) throws SnapshotException {
        long revision = last.revision();
        var check = new ChainHashCheck(before, last, key);
        var entries = snapshot.entriesFrom(revision);
        while (entries.next() && entries.main() == revision) {
            check.event(entries.tombstone(), watched(entries));
        }
        return check.same();
    }

    private static byte[] watched(EntryCursor entry) throws SnapshotException {
        var stored = entry.encodedKeyValue();
        if (!entry.tombstone()) {
            return stored;
        }
        var encoded = new ByteArrayOutputStream();
        encoded.writeBytes(stored);
        encoded.write(MOD_REVISION);
        long rest = entry.main();
        for (; rest > 0x7F; rest >>>= 7) {
            encoded.write((int) (rest & 0x7F) | 0x80);
        }
        encoded.write((int) rest);
        return encoded.toByteArray();
    }
}
