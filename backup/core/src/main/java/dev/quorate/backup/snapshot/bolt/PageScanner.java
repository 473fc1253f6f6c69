package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.FIRST_PAGE;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_BRANCH;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_FREELIST;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_LEAF;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_FLAGS;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_HEADER_BYTES;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/// Reads the pages of a damaged bbolt file. Unlike [TreeCursor], it needs no meta page, and it
/// continues after a page that it cannot use.
///
/// bbolt does not erase freed pages, so a stale page looks live. But a branch key always equals the
/// first key of its child (`node.go`, `spill`), which exposes most stale pages. That rule also
/// keeps a walk from reaching a page twice.
public final class PageScanner {

    /// The bounds of a walk over a whole bucket. etcd's keys do not begin with nine bytes of 0xff.
    @SuppressWarnings("MutablePublicArray")
    public static final byte[] LOWEST = {};

    @SuppressWarnings("MutablePublicArray")
    public static final byte[] HIGHEST = {-1, -1, -1, -1, -1, -1, -1, -1, -1};

    private static final int USUAL_PAGE_BYTES = 4096;
    private static final int SAMPLED_PAGES = 4096;

    private final FileBytes bytes;
    private final long pageBytes;

    /// Returns false if the records cannot belong to the bucket, which makes the leaf a hole.
    public interface Leaves {
        boolean accept(LeafPage leaf) throws IOException;
    }

    /// Receives a range of keys, from inclusive to exclusive, whose page is unusable.
    public interface Holes {
        void accept(byte[] from, byte[] below) throws IOException;
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Walk(byte[] from, byte[] below, Leaves leaves, Holes holes) {}

    /// Takes the page size from a meta page, or else from the size at which most pages have their
    /// own ID.
    public PageScanner(FileBytes bytes) {
        this.bytes = bytes;
        long best = USUAL_PAGE_BYTES;
        long most = identified(best);
        for (long size = PageLayout.PAGE_BYTES_MIN; size <= PageLayout.PAGE_BYTES_MAX; size *= 2) {
            long count = metas(size).isEmpty() ? identified(size) : Long.MAX_VALUE;
            if (count > most) {
                best = size;
                most = count;
            }
        }
        pageBytes = best;
    }

    private long identified(long size) {
        return LongStream.range(FIRST_PAGE, Math.min(SAMPLED_PAGES, bytes.length() / size))
                .filter(page -> hasHeader(page, size))
                .count();
    }

    private boolean hasHeader(long page, long size) {
        int flags = bytes.unsignedShort(page * size + PAGE_FLAGS);
        return bytes.longAt(page * size) == page
                && (flags == FLAG_LEAF || flags == FLAG_BRANCH || flags == FLAG_FREELIST);
    }

    /// Returns the valid meta pages, newest first.
    public List<MetaPage> metas() {
        return metas(pageBytes);
    }

    private List<MetaPage> metas(long size) {
        return LongStream.of(0, size)
                .filter(offset -> MetaPage.problem(bytes, offset).isEmpty())
                .mapToObj(offset -> MetaPage.read(bytes, offset))
                .filter(meta -> meta.pageBytes() == size && meta.invalidField().isEmpty())
                .sorted(Comparator.comparingLong(MetaPage::transaction).reversed())
                .toList();
    }

    public long pages() {
        return bytes.length() / pageBytes;
    }

    /// Returns a page if it is a well-formed leaf, whether or not a tree refers to it.
    public Optional<LeafPage> leaf(long page) {
        return Optional.ofNullable(has(page, FLAG_LEAF) ? load(page, KeyRange.ALL) : null);
    }

    /// Returns whether a page is a leaf or a branch that begins with a key.
    public boolean beginsWith(long page, byte[] key) {
        boolean leaf = has(page, FLAG_LEAF);
        if (!leaf && !has(page, FLAG_BRANCH)) {
            return false;
        }
        long element = page * pageBytes + PAGE_HEADER_BYTES;
        long position = element + (leaf ? PageLayout.LEAF_POSITION : PageLayout.BRANCH_POSITION);
        long offset = element + bytes.unsignedInt(position);
        return bytes.unsignedShort(page * pageBytes + PageLayout.PAGE_COUNT) > 0
                && bytes.unsignedInt(position + Integer.BYTES) == key.length
                && offset + key.length <= bytes.length()
                && bytes.compare(offset, key.length, FileBytes.of(key), 0, key.length) == 0;
    }

    /// Visits the leaves and holes of a bucket that overlap a range of keys, in key order.
    public void walk(BucketHeader bucket, byte[] from, byte[] below, Leaves leaves, Holes holes)
            throws IOException {
        if (!bucket.inline()) {
            visit(bucket.rootPage(), KeyRange.ALL, 0, new Walk(from, below, leaves, holes));
            return;
        }
        long offset = bucket.inlineOffset();
        var leaf =
                bucket.end() - offset >= PAGE_HEADER_BYTES
                                && bytes.unsignedShort(offset + PAGE_FLAGS) == FLAG_LEAF
                        ? load(offset, bucket.end(), KeyRange.ALL)
                        : null;
        if (leaf == null || !leaves.accept(leaf)) {
            holes.accept(LOWEST, HIGHEST);
        }
    }

    /// Reads the header that the root bucket stores for another bucket.
    public BucketHeader bucket(String name, long offset, long length) throws SnapshotException {
        return BucketHeader.read(bytes, name, offset, length);
    }

    private void visit(long page, KeyRange range, int depth, Walk walk) throws IOException {
        var first = key(range.from(), range.fromLength(), LOWEST);
        var next = key(range.below(), range.belowLength(), HIGHEST);
        if (Arrays.compareUnsigned(next, walk.from) <= 0
                || Arrays.compareUnsigned(first, walk.below) >= 0) {
            return;
        }
        if (depth == 0 || (depth < PageLayout.DEPTH_MAX && beginsWith(page, first))) {
            var leaf = has(page, FLAG_LEAF) ? load(page, range) : null;
            if (leaf != null && walk.leaves.accept(leaf)) {
                return;
            }
            var branch = has(page, FLAG_BRANCH) ? branch(page, range) : null;
            if (branch != null) {
                while (branch.advance()) {
                    visit(branch.child(), branch.childRange(), depth + 1, walk);
                }
                return;
            }
        }
        walk.holes.accept(first, next);
    }

    private byte[] key(long offset, long length, byte[] unbounded) {
        return length < 0 ? unbounded : bytes.copy(offset, (int) length);
    }

    private boolean has(long page, int flags) {
        return page >= FIRST_PAGE
                && page < pages()
                && bytes.longAt(page * pageBytes) == page
                && bytes.unsignedShort(page * pageBytes + PAGE_FLAGS) == flags;
    }

    /// Returns the end of a page. An overflow page that is missing, or has been reused as a page of
    /// its own, makes the page end at its start.
    private long end(long page) {
        long last = page + bytes.unsignedInt(page * pageBytes + PageLayout.PAGE_OVERFLOW);
        for (long each = page + 1; each <= last; each++) {
            if (each >= pages() || hasHeader(each, pageBytes)) {
                return page * pageBytes;
            }
        }
        return (last + 1) * pageBytes;
    }

    private @Nullable LeafPage load(long page, KeyRange range) {
        return load(page * pageBytes, end(page), range);
    }

    private @Nullable LeafPage load(long offset, long end, KeyRange range) {
        try {
            var leaf = new LeafPage(bytes);
            leaf.load(offset, end, range);
            return leaf;
        } catch (SnapshotException _) {
            return null;
        }
    }

    private @Nullable BranchPage branch(long page, KeyRange range) {
        try {
            return BranchPage.load(bytes, page * pageBytes, end(page), range);
        } catch (SnapshotException _) {
            return null;
        }
    }
}
