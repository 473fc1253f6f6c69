package dev.quorate.backup.history;

import com.google.common.hash.Hashing;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Manifest.Sample;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// Compares a snapshot with the puts that a backup has sampled in its manifest. Unlike the keyspace
/// digest, this works after a compaction, which removes puts but never adds or changes one
/// (`server/storage/mvcc/kvstore_compaction.go`, etcd 3.6).
///
/// A difference proves another history. Equality proves nothing, because clones share old keys.
public final class SampledPuts {
    /// The number of revisions that are sampled from each end of a history.
    private static final int STEPS = 16;

    private final Manifest backup;
    private final SnapshotFile later;
    private final DigestKey key;

    SampledPuts(Manifest backup, SnapshotFile later, DigestKey key) {
        this.backup = backup;
        this.later = later;
        this.key = key;
    }

    /// Returns at most 32 samples of a snapshot, by revision and with plain digests.
    public static List<Sample> of(SnapshotFile file) throws IOException {
        var samples = new ArrayList<Sample>();
        for (long from : startRevisions(file.revision())) {
            if (!samples.isEmpty() && from <= samples.getLast().revision()) {
                continue;
            }
            EntryCursor put = file.entriesFrom(from);
            if (!nextPut(put, Long.MAX_VALUE)) {
                break;
            }
            samples.add(
                    new Sample(from, put.main(), put.sub(), PublishedDigest.plain(digest(put))));
        }
        return samples;
    }

    /// Returns revisions that are dense at both ends of a history. A new installation differs in
    /// its first writes, and a rollback in the last ones.
    private static SortedSet<Long> startRevisions(long last) {
        var revisions = new TreeSet<Long>();
        for (int step = 0; step < STEPS; step++) {
            long distance = Math.round(Math.pow((double) last, (double) step / STEPS));
            revisions.add(distance);
            revisions.add(last + 1 - distance);
        }
        return revisions;
    }

    /// Returns whether the snapshot has a put that the backup's history does not have.
    boolean differ() throws IOException {
        return compareUpTo(backup.revision()).contains(Agreement.DIFFERENT);
    }

    /// Returns whether the snapshot began like the backup's history, according to most of the older
    /// samples. Two installations of the same software have a few equal puts.
    Agreement beginning() throws IOException {
        List<Agreement> results = compareUpTo(backup.revision() / 2);
        int equal = Collections.frequency(results, Agreement.EQUAL);
        int different = Collections.frequency(results, Agreement.DIFFERENT);
        if (equal + different == 0) {
            return Agreement.NOT_COMPARABLE;
        }
        return Agreement.of(equal > different);
    }

    /// Compares the samples that start at or before a revision.
    private List<Agreement> compareUpTo(long lastStart) throws IOException {
        // Until this member has finished the backup's compaction, it may have more old puts.
        boolean compactedAsFar =
                later.state().finishedCompactRevision() >= backup.compactRevision();
        var results = new ArrayList<Agreement>();
        for (Sample sample : backup.keyspace().samples().orElse(List.of())) {
            if (sample.from() <= lastStart && key.canCompare(sample.digest())) {
                results.add(compare(sample, compactedAsFar));
            }
        }
        return results;
    }

    private Agreement compare(Sample sample, boolean compactedAsFar) throws IOException {
        EntryCursor put = later.entriesFrom(sample.from());
        while (nextPut(put, sample.revision())) {
            if (put.main() == sample.revision() && put.sub() == sample.sub()) {
                return key.compare(sample.digest(), sample.revision(), digest(put));
            }
            boolean missingFromBackup = put.main() < sample.revision() || put.sub() < sample.sub();
            if (missingFromBackup && compactedAsFar) {
                return Agreement.DIFFERENT;
            }
        }
        return Agreement.NOT_COMPARABLE;
    }

    /// Advances to the next put at or before a revision, if there is one.
    private static boolean nextPut(EntryCursor entries, long lastRevision) throws IOException {
        while (entries.next() && entries.main() <= lastRevision) {
            if (!entries.tombstone() && !entries.bumpMark()) {
                return true;
            }
        }
        return false;
    }

    private static long digest(EntryCursor put) throws IOException {
        return Hashing.farmHashFingerprint64().hashBytes(put.encodedKeyValue()).asLong();
    }
}
