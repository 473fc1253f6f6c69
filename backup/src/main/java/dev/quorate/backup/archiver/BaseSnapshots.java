package dev.quorate.backup.archiver;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.repository.BackupRepository;

import java.io.IOException;
import java.time.Instant;

/// Snapshots that a chain of changes can start from.
@FunctionalInterface
public interface BaseSnapshots {
    /// Takes one now, into the lineage that the store says is current; see
    /// [BackupRepository#lineages].
    ///
    /// @param reason why, in a few words
    Base take(String reason) throws IOException, InterruptedException;

    /// @param compactRevision its history reaches back to here; -1 when nothing was compacted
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
