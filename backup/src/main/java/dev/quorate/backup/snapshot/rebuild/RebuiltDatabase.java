package dev.quorate.backup.snapshot.rebuild;

import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.StateReader;
import dev.quorate.backup.snapshot.bolt.BoltBuckets;
import dev.quorate.backup.snapshot.bolt.BucketHeader;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.DatabaseWriter;
import dev.quorate.backup.snapshot.bolt.OffHeapBitSet;
import dev.quorate.backup.snapshot.bolt.RecordMerge;
import dev.quorate.backup.snapshot.bolt.RecordMerge.Added;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TreeWriter;
import dev.quorate.backup.snapshot.mvcc.Compaction;
import dev.quorate.backup.snapshot.mvcc.Entry;
import dev.quorate.backup.snapshot.mvcc.EntryVisitor;
import dev.quorate.backup.snapshot.mvcc.HashKvSum;
import dev.quorate.backup.snapshot.mvcc.RebuildException;
import dev.quorate.io.DiskReserve;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

/// Writes a rebuilt database without its trailer. The `key` bucket comes from the history, the
/// `lease` bucket gets the missing leases, and all other buckets are copied from the base. The
/// consistent index is unchanged, because etcd's restore starts a new Raft log.
final class RebuiltDatabase {

    /// Both records are set, because etcd resumes an unfinished compaction at startup.
    private static final List<String> COMPACTION_RECORDS =
            List.of("finishedCompactRev", "scheduledCompactRev");

    private final RebuildInput source;
    private final BoltBuckets base;
    private final Compaction compaction;
    private final HashKvSum sum = new HashKvSum(0, _ -> true);
    private final Arena arena;

    /// The puts that survive the compaction; null without one.
    private @Nullable OffHeapBitSet newest;

    private long entries;
    private long leasesAdded;
    private List<Long> leasesAssumed = List.of();

    /// @param arena must stay open while writing
    RebuiltDatabase(RebuildInput source, Compaction compaction, Arena arena) {
        this.source = source;
        this.base = source.base();
        this.compaction = compaction;
        this.arena = arena;
    }

    /// Only appends to the file, so that it can be hashed meanwhile. The meta pages come first and
    /// depend on all others, so a pass that copies no data computes them.
    ///
    /// @param liveKeys visits the keys that exist at the revision
    void writeTo(Path file, EntryVisitor liveKeys) throws IOException, InterruptedException {
        int pageBytes =
                source.plan().pageBytes() == 0
                        ? (int) base.meta().pageBytes()
                        : source.plan().pageBytes();
        boolean onlyLive = compaction.revision() >= source.revision();
        if (!compaction.equals(Compaction.NONE)) {
            newest = source.newestPuts(compaction, arena);
        }
        byte[] measured;
        try (var database = DatabaseWriter.measuring(pageBytes)) {
            measured = write(database, _ -> {});
        }
        EntryVisitor tally =
                entry -> {
                    if (compaction.bumped()) {
                        sum.add(entry);
                    }
                    if (onlyLive && !entry.tombstone() && !entry.bumpMark()) {
                        liveKeys.visit(entry);
                    }
                };
        try (var channel = DiskReserve.open(file);
                var database = DatabaseWriter.appending(channel, pageBytes, measured)) {
            if (!Arrays.equals(write(database, tally), measured)) {
                throw new RebuildException(
                        RebuildException.Reason.OUTPUT_CORRUPT,
                        "the snapshot or the changes were modified during the rebuild");
            }
        }
        if (!onlyLive) {
            source.forEachLive(liveKeys);
        }
    }

    /// @param kept visits each entry of the `key` bucket that comes from the history
    /// @return the meta pages
    private byte[] write(DatabaseWriter database, EntryVisitor kept)
            throws IOException, InterruptedException {
        OffHeapBitSet reached = base.pageSet(arena);
        var buckets = base.requiredBuckets(reached);
        try (var live = new LiveLeases(source.seed())) {
            var key = buckets.find(BucketName.KEY).orElseThrow();
            database.bucket(BucketName.KEY, key.sequence(), tree -> writeEntries(tree, live, kept));
            for (var bucket : buckets.headers()) {
                if (!bucket.name().equals(BucketName.KEY)) {
                    copy(bucket, reached, added(bucket.name(), live), database);
                }
            }
            return database.finish(base.meta().transaction(), base.meta().rootSequence());
        }
    }

    /// Returns the number of entries in the `key` bucket.
    long entries() {
        return entries;
    }

    RebuildResult result(Path file, SnapshotReport report) {
        return new RebuildResult(
                file,
                source.revision(),
                compaction.bumped() ? source.revision() : report.compactRevision(),
                compaction.bumped() ? sum.value() : report.hashKv(),
                report,
                leasesAdded,
                leasesAssumed);
    }

    private void writeEntries(TreeWriter tree, LiveLeases live, EntryVisitor kept)
            throws IOException, InterruptedException {
        entries = 0;
        long[] number = {0};
        source.history()
                .forEachUpTo(
                        source.revision(),
                        entry -> {
                            if (newest == null || compaction.keeps(entry, ++number[0], newest)) {
                                long start = entry.dataOffset();
                                int nameLength = entry.revisionKeyLength();
                                tree.add(
                                        entry.bytes(),
                                        start,
                                        nameLength,
                                        entry.dataEnd() - start - nameLength);
                                live.add(entry);
                                kept.visit(entry);
                                entries++;
                            }
                        });
        if (compaction.bumped()) {
            tree.add(name(compaction.revision()), new byte[0]);
            entries++;
        }
    }

    private Iterator<Added> added(String bucket, LiveLeases live) throws SnapshotException {
        return switch (bucket) {
            case BucketName.META -> compactionRecords();
            case BucketName.LEASE -> {
                var plan = source.plan();
                var known = plan.leaseTtls();
                var missing = live.missingIn(new StateReader(base, arena), known);
                yield new LeaseRecords(missing, known, plan.defaultTtlSeconds());
            }
            default -> Collections.emptyIterator();
        };
    }

    private void copy(
            BucketHeader bucket,
            OffHeapBitSet reached,
            Iterator<Added> added,
            DatabaseWriter database)
            throws IOException, InterruptedException {
        boolean dropped = source.plan().alarmsDropped() && bucket.name().equals(BucketName.ALARM);
        var records = new RecordMerge(base.bytes(), base.tree(reached, bucket), added);
        database.bucket(
                bucket.name(),
                bucket.sequence(),
                tree -> {
                    if (!dropped) {
                        records.writeTo(tree);
                    }
                });
        if (added instanceof LeaseRecords leases) {
            leasesAdded = leases.added();
            leasesAssumed = leases.assumed();
        }
    }

    private Iterator<Added> compactionRecords() {
        if (compaction.equals(Compaction.NONE)) {
            return Collections.emptyIterator();
        }
        return COMPACTION_RECORDS.stream()
                .map(key ->
                        new Added(
                                key.getBytes(StandardCharsets.ISO_8859_1),
                                name(compaction.revision())))
                .iterator();
    }

    private static byte[] name(long revision) {
        return ByteBuffer.allocate(Entry.REVISION_BYTES)
                .putLong(revision)
                .put((byte) '_')
                .putLong(0)
                .array();
    }
}
