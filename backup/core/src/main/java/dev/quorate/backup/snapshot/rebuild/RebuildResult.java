package dev.quorate.backup.snapshot.rebuild;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The result of a [Rebuild].
///
/// @param revision the rebuilt revision
/// @param compactRevision the file's compact revision, or -1 if never compacted. With a bump this
///   is `revision`, because the bump removes all earlier history
/// @param hashKv the HashKV at `revision` and `compactRevision`
/// @param report the verification report of the written file; it has the revisions after a bump
/// @param leasesAdded the number of records written for leases that were missing or outdated in the
///   base
/// @param leasesAssumed up to 1,000 of those leases whose TTL was unknown
public record RebuildResult(
        Path file,
        long revision,
        long compactRevision,
        int hashKv,
        SnapshotReport report,
        long leasesAdded,
        List<Long> leasesAssumed) {
    /// Hashes a file that was written with [Trailer#OMITTED]. It only reads, so others may use the
    /// file meanwhile.
    public SnapshotReport hash() throws IOException, InterruptedException {
        try (var written = SnapshotFile.open(file)) {
            return written.withChecksums(report);
        }
    }

    /// Appends the trailer, syncs the file, and returns the result that [Trailer#APPENDED] gives.
    ///
    /// @param hashed the result of [#hash]
    public RebuildResult withTrailer(SnapshotReport hashed) throws IOException {
        return new RebuildResult(
                file,
                revision,
                compactRevision,
                hashKv,
                RebuildWriter.appendTrailer(file, hashed),
                leasesAdded,
                leasesAssumed);
    }
}
