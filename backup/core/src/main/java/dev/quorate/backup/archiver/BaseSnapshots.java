package dev.quorate.backup.archiver;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.history.ArchiverFindings;

import java.io.IOException;
import java.time.Instant;

/// Takes the base snapshots from which archive chains start.
@FunctionalInterface
public interface BaseSnapshots {
    /// Takes a snapshot in the lineage that its content continues; see
    /// [dev.quorate.backup.history.ContinuityRules].
    ///
    /// @param reason a short explanation for the operator
    Base take(String reason, ArchiverFindings findings) throws IOException, InterruptedException;

    /// @param compactRevision the start of the snapshot's history; -1 if never compacted
    /// @param digest [PublishedDigest#NONE] if the members dispute the snapshot
    record Base(
            LineageId lineage,
            long revision,
            long compactRevision,
            Instant takenAt,
            PublishedDigest digest) {
        public static Base of(Manifest manifest) {
            return new Base(
                    manifest.lineage(),
                    manifest.revision(),
                    manifest.compactRevision(),
                    manifest.takenAt(),
                    manifest.keyspace().disputed()
                            ? PublishedDigest.NONE
                            : manifest.keyspace().digest());
        }
    }
}
