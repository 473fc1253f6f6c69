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
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.io.DiskReserve;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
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
    private final OffHeapBitSet reached;
    private long entries;
    private long leasesAdded;
    private List<Long> leasesAssumed = List.of();

    /// @param arena must stay open while writing
    RebuiltDatabase(RebuildInput source, Compaction compaction, Arena arena)
            throws SnapshotException {
        this.source = source;
        this.base = source.base();
        this.compaction = compaction;
        this.arena = arena;
        this.reached = base.pageSet(arena);
    }

    /// @param liveKeys visits the keys that exist at the revision
    void writeTo(Path file, EntryVisitor liveKeys) throws IOException, InterruptedException {
        var plan = source.plan();
        int pageBytes = plan.pageBytes() == 0 ? (int) base.meta().pageBytes() : plan.pageBytes();
        var buckets = base.requiredBuckets(reached);
        try (var channel = DiskReserve.open(file);
                var database = new DatabaseWriter(channel, pageBytes);
                var live = new LiveLeases(source.seed())) {
            var key = buckets.find(BucketName.KEY).orElseThrow();
            database.bucket(
                    BucketName.KEY, key.sequence(), tree -> writeEntries(tree, live, liveKeys));
            for (var bucket : buckets.headers()) {
                if (!bucket.name().equals(BucketName.KEY)) {
                    copy(bucket, added(bucket.name(), live), database);
                }
            }
            database.finish(base.meta().transaction(), base.meta().rootSequence());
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

    private void writeEntries(TreeWriter tree, LiveLeases live, EntryVisitor liveKeys)
            throws IOException, InterruptedException {
        boolean onlyLive = compaction.revision() >= source.revision();
        if (!onlyLive) {
            LiveEntries.find(source, KeyFilter.ALL).forEach(liveKeys);
        }
        if (compaction.equals(Compaction.NONE)) {
            source.history().forEachUpTo(source.revision(), entry -> write(entry, tree, live));
            return;
        }
        var newest = source.newestPuts(compaction, arena);
        long[] number = {0};
        source.history()
                .forEachUpTo(
                        source.revision(),
                        entry -> {
                            if (compaction.keeps(entry, ++number[0], newest)) {
                                write(entry, tree, live);
                                if (onlyLive && !entry.tombstone() && !entry.bumpMark()) {
                                    liveKeys.visit(entry);
                                }
                            }
                        });
        if (compaction.bumped()) {
            tree.add(name(compaction.revision()), new byte[0]);
            entries++;
        }
    }

    private void write(Entry entry, TreeWriter tree, LiveLeases live) throws IOException {
        long start = entry.dataOffset();
        int nameLength = entry.revisionKeyLength();
        tree.add(entry.bytes(), start, nameLength, entry.dataEnd() - start - nameLength);
        live.add(entry);
        if (compaction.bumped()) {
            sum.add(entry);
        }
        entries++;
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

    private void copy(BucketHeader bucket, Iterator<Added> added, DatabaseWriter database)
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
