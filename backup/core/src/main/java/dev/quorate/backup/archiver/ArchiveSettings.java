package dev.quorate.backup.archiver;

import java.time.Duration;

/// The tuning parameters of the archiver.
///
/// @param flushEvery the maximum time that a change waits before its segment is finalized
/// @param flushBytes the uncompressed size at which a segment is finalized earlier
/// @param mergeSegments the number of small segments that are merged into one, because readers must
///   fetch the footer of every segment
/// @param spoolBytesMax the spool size at which the archiver pauses until the store accepts uploads
///   again
/// @param catchUpRevisionsMax the lag beyond which a new base snapshot is taken; to catch up, etcd
///   rereads its remaining history for every 1,000 revisions and stalls writes meanwhile
/// @param pollEvery the interval for polling the cluster revision, which bounds the uncertainty of
///   change timestamps
/// @param sampleEvery the interval for sampling HashKV, which blocks writes on the member while it
///   runs
/// @param listEvery the interval for listing all leases, because leases without keys appear in no
///   event
/// @param timeout the timeout of one request to a member
/// @param retryDelay the delay before a retry after a member or store error
public record ArchiveSettings(
        Duration flushEvery,
        long flushBytes,
        int mergeSegments,
        long spoolBytesMax,
        long catchUpRevisionsMax,
        Duration pollEvery,
        Duration sampleEvery,
        Duration listEvery,
        Duration timeout,
        Duration retryDelay) {
    public static final ArchiveSettings DEFAULT =
            new ArchiveSettings(
                    Duration.ofSeconds(5),
                    4L << 20,
                    100,
                    1L << 30,
                    50_000,
                    Duration.ofSeconds(1),
                    Duration.ofMinutes(10),
                    Duration.ofMinutes(1),
                    Duration.ofSeconds(5),
                    Duration.ofMillis(500));

    public ArchiveSettings {
        if (flushEvery.isNegative()
                || flushBytes < 1
                || mergeSegments < 2
                || spoolBytesMax < flushBytes) {
            throw new IllegalArgumentException("settings out of range");
        }
    }

    public ArchiveSettings withFlush(Duration every, long bytes) {
        return new ArchiveSettings(
                every,
                bytes,
                mergeSegments,
                Math.max(bytes, spoolBytesMax),
                catchUpRevisionsMax,
                pollEvery,
                sampleEvery,
                listEvery,
                timeout,
                retryDelay);
    }
}
