package dev.quorate.backup.snapshot;

import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.PageLayout;

import java.util.List;

/// The statistics and hashes of a verified snapshot, all computed from its content.
///
/// @param fileBytes including the trailer
/// @param databaseBytes excluding the trailer
/// @param sha256 of the database, in hexadecimal; equal to the trailer if there is one. Like the
///   next two, it is unset after [SnapshotFile#verifyStructure].
/// @param snapshotSha256 of the database and its trailer; equal to the file's digest if it has a
///   trailer
/// @param snapshotCrc32c of the same bytes, as a cheap check that a disk returns them unchanged
/// @param revision the store's revision
/// @param compactRevision the revision up to which history may be missing; -1 if never compacted
/// @param entries the number of entries in the `key` bucket
/// @param totalEntries in all buckets; the total that `snapshot status` shows in 3.4 and 3.5
/// @param keys the number of keys that a client can read; the total that `snapshot status` shows in
///   3.6 and later, except that etcd also counts the entry left by a revision bump
/// @param leasedKeys those of `keys` that are attached to a lease
/// @param hashKv the HashKV at `revision` and `compactRevision`
/// @param statusHash the hash that `snapshot status` shows
/// @param keyspaceDigest the [dev.quorate.backup.snapshot.mvcc.KeyspaceDigest] at `revision`
/// @param warnings inconsistencies that do not prevent etcd from starting
public record SnapshotReport(
        long fileBytes,
        long databaseBytes,
        int pageBytes,
        boolean trailerPresent,
        String sha256,
        String snapshotSha256,
        int snapshotCrc32c,
        long revision,
        long compactRevision,
        long entries,
        long totalEntries,
        long keys,
        long leasedKeys,
        int hashKv,
        int statusHash,
        long keyspaceDigest,
        SnapshotState state,
        List<Corruption> warnings) {

    /// Returns the number of keys that are not meant to expire.
    public long keysWithoutLease() {
        return keys - leasedKeys;
    }

    SnapshotReport withChecksums(DatabaseDigest.Result digest) {
        return new SnapshotReport(
                fileBytes,
                databaseBytes,
                pageBytes,
                trailerPresent,
                digest.sha256(),
                digest.snapshotSha256(),
                digest.snapshotCrc32c(),
                revision,
                compactRevision,
                entries,
                totalEntries,
                keys,
                leasedKeys,
                hashKv,
                statusHash,
                keyspaceDigest,
                state,
                warnings);
    }

    /// Returns the report for the same file with its trailer appended.
    public SnapshotReport withTrailer() {
        if (sha256.isEmpty()) {
            throw new IllegalStateException("the file was not hashed");
        }
        return new SnapshotReport(
                databaseBytes + PageLayout.TRAILER_BYTES,
                databaseBytes,
                pageBytes,
                true,
                sha256,
                snapshotSha256,
                snapshotCrc32c,
                revision,
                compactRevision,
                entries,
                totalEntries,
                keys,
                leasedKeys,
                hashKv,
                statusHash,
                keyspaceDigest,
                state,
                warnings);
    }
}
