package dev.quorate.backup.archiver;

import java.time.Duration;

/// How the archiver works.
///
/// @param flushEvery how long a change may wait before its segment is sealed
/// @param flushBytes at which size, uncompressed, a segment is sealed before that
/// @param mergeSegments so many short segments are put into the store once more as a single one,
///   which takes their place: whoever reads the archive looks at every segment of it
/// @param spoolBytesMax how much may wait on this machine for a store that is away; at that the
///   archiver pauses, and goes on where it stopped when the store is back
/// @param catchUpRevisionsMax farther behind, a new base is taken: etcd reads all its history from
///   there on for each thousand revisions, and stalls writes meanwhile
/// @param lookEvery how often the cluster's revision is asked for, which bounds what is uncertain
///   of the time of a change
/// @param sampleEvery how often HashKV is sampled; it stops writes on that member while it runs
/// @param listEvery how often all leases are listed: no change names one that no key hangs on
/// @param patience of one call to a member
/// @param rest before the next attempt, when members or store gave trouble
public record ArchiveSettings(
        Duration flushEvery,
        long flushBytes,
        int mergeSegments,
        long spoolBytesMax,
        long catchUpRevisionsMax,
        Duration lookEvery,
        Duration sampleEvery,
        Duration listEvery,
        Duration patience,
        Duration rest) {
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
                lookEvery,
                sampleEvery,
                listEvery,
                patience,
                rest);
    }

    public ArchiveSettings withLimits(long spoolBytes, long catchUpRevisions) {
        return new ArchiveSettings(
                flushEvery,
                Math.min(flushBytes, spoolBytes),
                mergeSegments,
                spoolBytes,
                catchUpRevisions,
                lookEvery,
                sampleEvery,
                listEvery,
                patience,
                rest);
    }

    public ArchiveSettings withLooks(Duration look, Duration sample) {
        return new ArchiveSettings(
                flushEvery,
                flushBytes,
                mergeSegments,
                spoolBytesMax,
                catchUpRevisionsMax,
                look,
                sample,
                listEvery,
                patience,
                rest);
    }

    public ArchiveSettings withLists(Duration every) {
        return new ArchiveSettings(
                flushEvery,
                flushBytes,
                mergeSegments,
                spoolBytesMax,
                catchUpRevisionsMax,
                lookEvery,
                sampleEvery,
                every,
                patience,
                rest);
    }
}
