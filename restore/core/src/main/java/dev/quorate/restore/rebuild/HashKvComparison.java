package dev.quorate.restore.rebuild;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.mvcc.HashKv;

import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/// Compares the rebuilt keyspace with the HashKV samples taken from the source cluster.
///
/// @param match the newest matching sample
/// @param mismatch the newest mismatch, unless a sample at the same or a later revision matches
record HashKvComparison(Optional<HashKvSample> match, Optional<Mismatch> mismatch) {
    /// Computes HashKV from the snapshot and the changes.
    @FunctionalInterface
    interface Content {
        HashKv hashKv(long revision, long compactRevision) throws IOException, InterruptedException;
    }

    record Mismatch(HashKvSample sample, HashKv.Hash computed) {}

    /// Compares the samples, newest first. One match per revision is enough, because a corrupt
    /// member disagrees with all others. A match says nothing about later revisions.
    ///
    /// @param answers the samples by revision
    static HashKvComparison of(NavigableMap<Long, List<HashKvSample>> answers, Content content)
            throws IOException, InterruptedException {
        var mismatch = Optional.<Mismatch>empty();
        for (var asked : answers.descendingMap().values()) {
            for (var sample : asked) {
                // A sample is not comparable if its compaction revision does not fit the snapshot.
                if (content.hashKv(sample.revision(), sample.compactRevision())
                        instanceof HashKv.Hash computed) {
                    if (computed.matches(sample.hash())) {
                        return new HashKvComparison(
                                Optional.of(sample),
                                mismatch.filter(
                                        other -> other.sample().revision() > sample.revision()));
                    }
                    if (mismatch.isEmpty() && computed.contradicts(sample.hash())) {
                        mismatch = Optional.of(new Mismatch(sample, computed));
                    }
                }
            }
        }
        return new HashKvComparison(Optional.empty(), mismatch);
    }

    /// Returns the error for a mismatch, if there is one.
    Optional<OperatorException> refusal(Manifest base) {
        return mismatch.map(other ->
                ErrorCode.ARCHIVE_CONTRADICTS_CLUSTER.error(
                        "HashKV mismatch: backup %s and its archive give %d at revision %d, but member %s reported %d"
                                .formatted(
                                        base.id(),
                                        Integer.toUnsignedLong(other.computed().value()),
                                        other.sample().revision(),
                                        other.sample().member(),
                                        Integer.toUnsignedLong(other.sample().hash())),
                        "No data was restored.",
                        match.map(same ->
                                        Remedy.check(
                                                "restore the last verified revision with --to-revision %s@%s"
                                                        .formatted(
                                                                base.lineage(), same.revision())))
                                .orElse(
                                        Remedy.check("choose a later backup:")
                                                .then(Subcommand.BACKUP_LIST.on(base.cluster())))));
    }
}
