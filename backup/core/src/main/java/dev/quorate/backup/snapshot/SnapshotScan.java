package dev.quorate.backup.snapshot;

import dev.quorate.backup.snapshot.bolt.BoltBuckets;
import dev.quorate.backup.snapshot.bolt.BoltFile;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TreeCursor;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;
import dev.quorate.backup.snapshot.mvcc.HashKvReader;
import dev.quorate.backup.snapshot.mvcc.HashKvSum;
import dev.quorate.backup.snapshot.mvcc.HistoryCheck;
import dev.quorate.backup.snapshot.mvcc.KeyIndex;
import dev.quorate.backup.snapshot.mvcc.KeyspaceDigest;
import dev.quorate.backup.snapshot.mvcc.RangeChecksum;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;

/// Reads all reachable pages in one pass, computing the checksums that need each byte only once.
final class SnapshotScan {

    private static final int INTERRUPT_EVERY_ENTRIES = 4096;

    private final FileBytes bytes;
    private final BoltBuckets contents;
    private final SnapshotState state;
    private final KeyIndex index;
    private final HistoryCheck history;
    private final RevisionCheck revisions;
    private final RangeChecksum status = new RangeChecksum();
    private final RangeChecksum keyBucket = new RangeChecksum();
    private final List<Corruption> warnings = new ArrayList<>();
    private final KeyspaceDigest.Terms terms = new KeyspaceDigest.Terms();
    private long lastMain;
    private long entries;
    private long totalEntries;
    private long leasedKeys;
    private int hashKv;
    private long keyspaceDigest;

    /// @param index must have `history` as its observer
    SnapshotScan(
            FileBytes bytes,
            BoltBuckets contents,
            SnapshotState state,
            HistoryCheck history,
            RevisionCheck revisions,
            KeyIndex index) {
        this.contents = contents;
        this.state = state;
        this.history = history;
        this.revisions = revisions;
        this.index = index;
        this.bytes = bytes;
    }

    void read(Arena arena) throws SnapshotException, InterruptedException {
        var reached = contents.pageSet(arena);
        contents.markFreelist(reached);
        var buckets = contents.requiredBuckets(reached);
        for (var bucket : buckets.headers()) {
            var tree = contents.tree(reached, bucket);
            if (bucket.name().equals(BucketName.KEY)) {
                readEntries(new EntryCursor(bytes, tree));
            } else {
                readRecords(bucket.name(), tree);
            }
        }
        contents.checkFreelist(reached, arena);
        revisions.finish(reached).ifPresent(warnings::add);
        warnings.addAll(history.warnings());
        // Without compaction, HashKV and the status hash cover the same bytes of this bucket.
        hashKv = keyBucket.value();
    }

    /// Corrects the sums of the first pass, which could not know the entries that later ones
    /// replace. It decodes a value only for its lease, because the first pass has already validated
    /// them.
    void excludeReplaced(HashKvReader reader, Arena arena)
            throws IOException, InterruptedException {
        // In a rebuilt file, every entry is the newest put of its key.
        if (index.live() == entries) {
            return;
        }
        long compactRevision = state.compactRevision();
        boolean compacted = compactRevision > 0;
        var live = index.newestPuts(arena);
        var sum = new HashKvSum(compactRevision, live::contains);
        var entry = EntryCursor.open(contents, arena);
        for (long i = 1; entry.nextRevisionKey(); i++) {
            if (compacted) {
                sum.add(entry);
            }
            if (!live.contains(i)) {
                keyspaceDigest -= terms.of(entry);
                excludeLease(entry);
            }
            allowInterrupt(i);
        }
        if (compacted) {
            hashKv =
                    index.live() > 0
                            ? sum.value()
                            : reader.hashWithoutLiveKeys(revision(), compactRevision);
        }
    }

    private void excludeLease(EntryCursor replaced) throws SnapshotException {
        if (leasedKeys > 0) {
            replaced.readKeyValue();
            if (replaced.lease() != 0) {
                leasedKeys--;
            }
        }
    }

    SnapshotReport report(long fileBytes, BoltFile container, DatabaseDigest.Result digest) {
        return new SnapshotReport(
                fileBytes,
                container.databaseBytes(),
                (int) container.meta().pageBytes(),
                container.trailerPresent(),
                digest.sha256(),
                digest.snapshotSha256(),
                digest.snapshotCrc32c(),
                revision(),
                state.compactRevision(),
                entries,
                totalEntries,
                index.readable(),
                leasedKeys,
                hashKv,
                status.value(),
                keyspaceDigest,
                state,
                List.copyOf(warnings));
    }

    private long revision() {
        return SnapshotState.revision(lastMain, state);
    }

    private void readEntries(EntryCursor entry) throws SnapshotException, InterruptedException {
        keyBucket.addText(BucketName.KEY);
        while (entry.next()) {
            keyBucket.add(bytes, entry.dataOffset(), entry.dataEnd());
            history.add(index.batchPosition(), entry);
            revisions.add(entry);
            index.record(entry);
            keyspaceDigest += terms.of(entry);
            if (entry.lease() != 0) {
                leasedKeys++;
            }
            entries++;
            allowInterrupt(entries);
        }
        index.flush();
        status.join(keyBucket);
        lastMain = Math.max(0, entry.main());
        totalEntries += entries;
    }

    static void allowInterrupt(long entry) throws InterruptedException {
        if (entry % INTERRUPT_EVERY_ENTRIES == 0 && Thread.interrupted()) {
            throw new InterruptedException();
        }
    }

    private void readRecords(String bucket, TreeCursor tree) throws SnapshotException {
        status.addText(bucket);
        var leaf = tree.leaf();
        while (tree.next()) {
            for (int i = 0; i < leaf.count(); i++) {
                if (leaf.isBucket(i)) {
                    throw new SnapshotException(
                            Kind.BUCKET_INVALID,
                            leaf.elementOffset(i),
                            "nested bucket, which etcd never creates");
                }
                status.add(bytes, leaf.keyOffset(i), leaf.valueOffset(i) + leaf.valueLength(i));
            }
            totalEntries += leaf.count();
        }
    }
}
