package dev.quorate.backup.snapshot.bolt;

import java.lang.foreign.Arena;

/// Opens cursors over the buckets of a mapped file. Methods that take an [OffHeapBitSet] record
/// visited pages in it and read each page at most once.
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

    /// Lists the buckets and checks that those that etcd creates at startup exist.
    public BucketList requiredBuckets(OffHeapBitSet reached) throws SnapshotException {
        var buckets = buckets(reached);
        for (var name : BucketName.REQUIRED) {
            if (buckets.find(name).isEmpty()) {
                throw missing(name);
            }
        }
        return buckets;
    }

    public TreeCursor tree(OffHeapBitSet reached, BucketHeader bucket) {
        return new TreeCursor(bytes, meta, reached, bucket);
    }

    /// Opens a cursor at any page, even if no bucket refers to the page.
    public TreeCursor subtree(OffHeapBitSet reached, long page) {
        return tree(reached, new BucketHeader("", page, 0, 0, 0));
    }

    /// Returns whether a page below the high-water mark has the header of a leaf.
    public boolean isLeaf(long page) {
        long offset = page * meta.pageBytes();
        return page >= PageLayout.FIRST_PAGE
                && bytes.longAt(offset + PageLayout.PAGE_ID) == page
                && bytes.unsignedShort(offset + PageLayout.PAGE_FLAGS) == PageLayout.FLAG_LEAF;
    }

    /// Marks the freelist's own pages as visited, if there is a freelist.
    public void markFreelist(OffHeapBitSet reached) throws SnapshotException {
        if (meta.hasFreelist()) {
            new Freelist(bytes, meta).markPages(reached);
        }
    }

    /// @param reached all pages in use
    public void checkFreelist(OffHeapBitSet reached, Arena arena) throws SnapshotException {
        if (meta.hasFreelist()) {
            new Freelist(bytes, meta).check(reached, pageSet(arena));
        }
    }

    public SnapshotException missing(String bucket) {
        return new SnapshotException(
                Corruption.Kind.BUCKET_MISSING,
                meta.rootPage() * meta.pageBytes(),
                "missing bucket " + bucket);
    }
}
