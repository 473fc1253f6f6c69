package dev.quorate.backup.archiver;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.repository.BackupRepository;

import java.io.IOException;
import java.time.Instant;

/// Takes the base snapshots from which archive chains start.
@FunctionalInterface
public interface BaseSnapshots {
    /// Takes a snapshot in the current lineage; see [BackupRepository#lineages].
    ///
    /// @param reason a short explanation for the operator
    Base take(String reason) throws IOException, InterruptedException;

    /// @param compactRevision the start of the snapshot's history; -1 if never compacted
    record Base(LineageId lineage, long revision, long compactRevision, Instant takenAt) {
        static Base of(Manifest manifest) {
            return new Base(
                    manifest.lineage(),
                    manifest.revision(),
                    manifest.compactRevision(),
                    manifest.takenAt());
        }
    }
}
