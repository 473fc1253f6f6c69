package dev.quorate.backup.snapshot.bolt;

import dev.quorate.backup.snapshot.StateReader;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;

import java.lang.foreign.Arena;

/// The buckets of one mapped file, as cursors. Each method that takes a [OffHeapBitSet] reads every
/// page at most once with it.
public final class BoltBuckets {

    private final FileBytes bytes;
    private final MetaPage meta;

    public BoltBuckets(FileBytes bytes, MetaPage meta) {
        this.bytes = bytes;
        this.meta = meta;
    }

    public FileBytes bytes() {
        return bytes;
    }

    public MetaPage meta() {
        return meta;
    }

    public OffHeapBitSet pageSet(Arena arena) throws SnapshotException {
        return new OffHeapBitSet(arena, meta.highWaterMark());
    }

    public BucketList buckets(OffHeapBitSet reached) throws SnapshotException {
        return BucketList.read(bytes, meta, reached);
    }

    /// The buckets, among them all that etcd makes before it serves.
    public BucketList requiredBuckets(OffHeapBitSet reached) throws SnapshotException {
        var buckets = buckets(reached);
        for (var name : BucketName.REQUIRED) {
            if (buckets.find(name).isEmpty()) {
                throw missing(name);
            }
        }
        return buckets;
    }

    public StateReader stateReader(OffHeapBitSet reached) throws SnapshotException {
        return new StateReader(bytes, meta, reached, buckets(reached));
    }

    public TreeCursor tree(OffHeapBitSet reached, BucketHeader bucket) {
        return new TreeCursor(bytes, meta, reached, bucket);
    }

    /// The entries of the `key` bucket, with a set of pages of their own.
    public EntryCursor entries(Arena arena) throws SnapshotException {
        var reached = pageSet(arena);
        var key = buckets(reached).find(BucketName.KEY);
        if (key.isEmpty()) {
            throw missing(BucketName.KEY);
        }
        return entries(tree(reached, key.get()));
    }

    /// Revision of the last entry, 0 without any.
    public long lastMain() throws SnapshotException {
        try (var arena = Arena.ofConfined()) {
            var entries = entries(arena);
            return entries.last() ? entries.main() : 0;
        }
    }

    public EntryCursor entries(TreeCursor tree) {
        return new EntryCursor(bytes, tree);
    }

    /// Adds the freelist's own pages, where there is a freelist, to those reached.
    public void reachFreelist(OffHeapBitSet reached) throws SnapshotException {
        if (meta.hasFreelist()) {
            new Freelist(bytes, meta).reach(reached);
        }
    }

    /// @param reached every page in use
    public void checkFreelist(OffHeapBitSet reached, Arena arena) throws SnapshotException {
        if (meta.hasFreelist()) {
            new Freelist(bytes, meta).check(reached, pageSet(arena));
        }
    }

    public SnapshotException missing(String bucket) {
        return new SnapshotException(
                Corruption.Kind.BUCKET_MISSING,
                meta.rootPage() * meta.pageBytes(),
                "there is no bucket " + bucket);
    }
}
