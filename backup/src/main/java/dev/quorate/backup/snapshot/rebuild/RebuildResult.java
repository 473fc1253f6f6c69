package dev.quorate.backup.snapshot.rebuild;

import dev.quorate.backup.snapshot.SnapshotReport;

import java.nio.file.Path;
import java.util.List;

/// The result of a [Rebuild].
///
/// @param revision the rebuilt revision
/// @param compactRevision the file's compact revision, or -1 if never compacted. With a bump this
///   is `revision`, because the bump removes all earlier history
/// @param hashKv the HashKV at `revision` and `compactRevision`
/// @param report the verification report of the written file, including its trailer; it has the
///   revisions after a bump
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
        List<Long> leasesAssumed) {}
