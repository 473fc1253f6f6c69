package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.DEPTH_MAX;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FIRST_PAGE;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_BRANCH;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_LEAF;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_FLAGS;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_HEADER_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_ID;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_OVERFLOW;

import dev.quorate.backup.snapshot.bolt.Corruption.Kind;

import java.util.ArrayDeque;

/// Iterates over a bucket's leaves in key order. It always rejects page IDs out of range, pages
/// reached twice and impossible depths, so a pass over any file terminates in time proportional to
/// the pages visited.
public final class TreeCursor {

    private final FileBytes bytes;
    private final MetaPage meta;
    private final OffHeapBitSet reached;
    private final BucketHeader bucket;
    private final LeafPage leaf;
    private final ArrayDeque<BranchPage> branches = new ArrayDeque<>();
    private boolean started;

    public TreeCursor(FileBytes bytes, MetaPage meta, OffHeapBitSet reached, BucketHeader bucket) {
        this.bytes = bytes;
        this.meta = meta;
        this.reached = reached;
        this.bucket = bucket;
        this.leaf = new LeafPage(bytes);
    }

    /// Loads the next leaf, if there is one.
    public boolean next() throws SnapshotException {
        if (!started) {
            started = true;
            if (bucket.inline()) {
                loadInline();
                return true;
            }
            if (enter(bucket.rootPage(), bucket.headerOffset(), KeyRange.ALL)) {
                return true;
            }
        }
        while (!branches.isEmpty()) {
            var branch = branches.getLast();
            if (!branch.advance()) {
                branches.removeLast();
            } else if (enter(branch.child(), branch.childOffset(), branch.childRange())) {
                return true;
            }
        }
        return false;
    }

    /// Starts at the last leaf instead of the first. Checks only the pages on the path to it.
    public void last() throws SnapshotException {
        started = true;
        if (bucket.inline()) {
            loadInline();
            return;
        }
        boolean atLeaf = enter(bucket.rootPage(), bucket.headerOffset(), KeyRange.ALL);
        while (!atLeaf) {
            var branch = branches.removeLast();
            branch.advanceToLast();
            atLeaf = enter(branch.child(), branch.childOffset(), branch.childRange());
        }
    }

    /// Starts at the leaf that contains a key, or would contain it. Checks only the pages on the
    /// path to it.
    public void seek(byte[] key) throws SnapshotException {
        started = true;
        if (bucket.inline()) {
            loadInline();
            return;
        }
        boolean atLeaf = enter(bucket.rootPage(), bucket.headerOffset(), KeyRange.ALL);
        while (!atLeaf) {
            var branch = branches.getLast();
            branch.advanceTo(key);
            atLeaf = enter(branch.child(), branch.childOffset(), branch.childRange());
        }
    }

    public LeafPage leaf() {
        return leaf;
    }

    /// Loads a page as the current leaf, or pushes it on the stack of branches.
    ///
    /// @return whether it is a leaf
    private boolean enter(long page, long referrer, KeyRange range) throws SnapshotException {
        if (page < FIRST_PAGE || page >= meta.highWaterMark()) {
            throw new SnapshotException(
                    Kind.PAGE_OUT_OF_RANGE,
                    referrer,
                    "bucket %s refers to page %s, but the database has %d pages"
                            .formatted(
                                    bucket.shownName(),
                                    Long.toUnsignedString(page),
                                    meta.highWaterMark()));
        }
        long offset = page * meta.pageBytes();
        long id = bytes.longAt(offset + PAGE_ID);
        int flags = bytes.unsignedShort(offset + PAGE_FLAGS);
        long overflow = bytes.unsignedInt(offset + PAGE_OVERFLOW);
        if (id != page || (flags != FLAG_BRANCH && flags != FLAG_LEAF)) {
            throw new SnapshotException(
                    Kind.PAGE_HEADER_INVALID,
                    offset,
                    "page %d of bucket %s has an invalid header (page %s, type 0x%x)"
                            .formatted(page, bucket.shownName(), Long.toUnsignedString(id), flags));
        }
        if (page + overflow >= meta.highWaterMark()) {
            throw new SnapshotException(
                    Kind.PAGE_OUT_OF_RANGE,
                    offset + PAGE_OVERFLOW,
                    "page %d has %d overflow pages, but the database has %d pages"
                            .formatted(page, overflow, meta.highWaterMark()));
        }
        markReached(page, overflow, referrer);
        long end = (page + overflow + 1) * meta.pageBytes();
        if (flags == FLAG_LEAF) {
            leaf.load(offset, end, range);
            return true;
        }
        if (branches.size() == DEPTH_MAX) {
            throw new SnapshotException(
                    Kind.TREE_TOO_DEEP,
                    offset,
                    "the tree has more than %d levels".formatted(DEPTH_MAX));
        }
        branches.addLast(BranchPage.load(bytes, offset, end, range));
        return false;
    }

    private void markReached(long page, long overflow, long referrer) throws SnapshotException {
        for (long each = page; each <= page + overflow; each++) {
            if (!reached.add(each)) {
                throw new SnapshotException(
                        Kind.PAGE_REACHED_TWICE,
                        referrer,
                        "page %d is referenced twice, the second time from bucket %s"
                                .formatted(each, bucket.shownName()));
            }
        }
    }

    /// Loads an inline image. It has a page header, of which only the count is meaningful.
    private void loadInline() throws SnapshotException {
        long offset = bucket.inlineOffset();
        if (bucket.end() - offset < PAGE_HEADER_BYTES
                || bytes.unsignedShort(offset + PAGE_FLAGS) != FLAG_LEAF) {
            throw new SnapshotException(
                    Kind.BUCKET_INVALID,
                    offset,
                    "inline bucket %s contains no leaf page".formatted(bucket.shownName()));
        }
        leaf.load(offset, bucket.end(), KeyRange.ALL);
    }
}
