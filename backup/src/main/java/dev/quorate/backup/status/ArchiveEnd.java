package dev.quorate.backup.status;

import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.log.segment.RevisionCheck;
import dev.quorate.backup.log.segment.SegmentException;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// The last revision of a lineage that is archived. A cluster that was set back while nobody
/// archived may be far beyond it again, and shows by nothing else that its history is another.
///
/// @param before H of the revision before
/// @param key of the chain
public record ArchiveEnd(ChainHash before, LogPosition last, ChainKey key) {
    /// `mod_revision` of a `KeyValue`: a watch tells it of a deletion, and the store does not keep
    /// it (`api/mvccpb/kv.proto`).
    private static final int MOD_REVISION = 3 << 3;

    /// @param key of the chain, as far as it is known here
    /// @param file is made and deleted
    /// @return empty where its segment is damaged or of another chain
    public static Optional<ArchiveEnd> of(
            ChangeLog log, LogCatalog.Entry newest, ChainKey key, Path file) throws IOException {
        var segment = newest.segment();
        var own = segment.seal().isPresent() ? key : ChainKey.NONE;
        if (own.id() != segment.chain()) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    new ArchiveEnd(
                            log.beforeLast(newest, file),
                            new LogPosition(newest.lineage(), newest.last(), segment.after()),
                            own));
        } catch (SegmentException damaged) {
            return Optional.empty();
        }
    }

    /// Whether a snapshot has the same changes there. One that does not reach so far, or was
    /// compacted beyond, does not tell.
    ///
    /// @param report of the same file
    public boolean contradictedBy(SnapshotFile snapshot, SnapshotReport report)
            throws SnapshotException {
        long revision = last.revision();
        if (report.revision() < revision || report.compactRevision() >= revision) {
            return false;
        }
        var check = new RevisionCheck(before, last, key);
        var entries = snapshot.entriesFrom(revision);
        while (entries.next() && entries.main() == revision) {
            check.event(entries.tombstone(), watched(entries));
        }
        return !check.same();
    }

    private static byte[] watched(EntryCursor entry) throws SnapshotException {
        var stored = entry.encodedKeyValue();
        if (!entry.tombstone()) {
            return stored;
        }
        var told = new ByteArrayOutputStream();
        told.writeBytes(stored);
        told.write(MOD_REVISION);
        long rest = entry.main();
        for (; rest > 0x7F; rest >>>= 7) {
            told.write((int) (rest & 0x7F) | 0x80);
        }
        told.write((int) rest);
        return told.toByteArray();
    }
}
