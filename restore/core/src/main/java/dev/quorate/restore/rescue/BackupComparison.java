package dev.quorate.restore.rescue;

import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/// Compares the last revisions of a rescued file with the backups and the archive, which have only
/// committed writes. An isolated leader's log can end in requests that the cluster never applied.
///
/// @param committed a revision up to which the file is known to be committed
public record BackupComparison(Path file, LineageId lineage, long committed) {

    /// Returns whether a later revision of the file is not the one that was backed up.
    public boolean differs(Catalog catalog, ChangeLog archive, ScratchDirectory scratch)
            throws IOException, InterruptedException {
        try (var rescued = SnapshotFile.open(file)) {
            long last = rescued.revision();
            for (var backup : catalog.backups()) {
                var manifest = backup.manifest();
                if (manifest.lineage().equals(lineage)
                        && manifest.revision() > committed
                        && !continues(rescued, manifest).orElse(true)) {
                    return true;
                }
            }
            long after = Math.max(1, Math.max(committed, rescued.state().compactRevision()));
            var entry = rescued.entriesFrom(after + 1);
            try (var events = archive.read(archive.catalog(), lineage, after, scratch)) {
                while (events.revision() < last && events.nextRevision()) {
                    while (events.nextEvent()) {
                        var archived = KeyValue.decode(events.keyValue());
                        if (!entry.next()
                                || entry.main() != events.revision()
                                || entry.tombstone() != events.deletion()
                                || !Arrays.equals(entry.key(), archived.key())
                                || !(entry.tombstone()
                                        || Arrays.equals(entry.value(), archived.value()))) {
                            return true;
                        }
                    }
                }
            }
            return false;
        }
    }

    /// Returns whether the file has a backup's data at that backup's revision. That needs no
    /// identity.
    ///
    /// @return empty if the file lacks that revision, or was compacted after the backup
    public static Optional<Boolean> continues(Path file, Manifest backup)
            throws IOException, InterruptedException {
        try (var rescued = SnapshotFile.open(file)) {
            return continues(rescued, backup);
        }
    }

    private static Optional<Boolean> continues(SnapshotFile rescued, Manifest backup)
            throws IOException, InterruptedException {
        if (backup.revision() <= rescued.revision()
                && rescued.hashKv(backup.revision(), backup.compactRevision())
                        instanceof HashKv.Hash hash) {
            return Optional.of(hash.matches((int) backup.hashKv()));
        }
        return Optional.empty();
    }
}
