package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.FIRST_PAGE;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_FREELIST;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_META;
import static dev.quorate.backup.snapshot.bolt.PageLayout.LEAF_FLAG_BUCKET;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_HEADER_BYTES;

import dev.quorate.io.DiskReserve;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.TreeMap;

/// Writes a bbolt file sequentially, bucket by bucket. The same records always produce the same
/// bytes.
public final class DatabaseWriter implements AutoCloseable {

    private static final int USUAL_PAGE_BYTES = 4096;

    private final PageSink sink;
    private final TreeMap<String, byte[]> buckets = new TreeMap<>();

    public DatabaseWriter(FileChannel channel, int pageBytes) throws IOException {
        this(new PageSink(channel, pageBytes, 0));
        sink.start();
    }

    private DatabaseWriter(PageSink sink) {
        this.sink = sink;
    }

    /// Continues a file after its last page, which overwrites a trailer.
    static DatabaseWriter appendingTo(FileChannel channel, MetaPage meta) {
        return new DatabaseWriter(new PageSink(channel, (int) meta.pageBytes(), meta.usedBytes()));
    }

    /// Keeps a bucket of the file that is continued.
    void keep(BucketHeader bucket, FileBytes file) {
        int bytes = Math.toIntExact(bucket.end() - bucket.headerOffset());
        buckets.put(bucket.name(), file.copy(bucket.headerOffset(), bytes));
    }

    /// Writes a new file that has etcd's buckets, no records and no checksum.
    public static void writeEmpty(Path file) throws IOException, InterruptedException {
        try (FileChannel channel = DiskReserve.open(file, StandardOpenOption.CREATE_NEW);
                var database = new DatabaseWriter(channel, USUAL_PAGE_BYTES)) {
            for (String bucket : BucketName.ALL) {
                database.bucket(bucket, 0, _ -> {});
            }
            database.finish(0, 0);
        }
    }

    /// Writes one bucket.
    ///
    /// @param sequence the bucket's sequence counter
    public void bucket(String name, long sequence, BucketContent content)
            throws IOException, InterruptedException {
        try (var tree = new TreeWriter(sink, 0)) {
            content.writeTo(tree);
            buckets.put(name, tree.finish(sequence));
        }
    }

    /// Writes the root bucket, an empty freelist and both meta pages. The freelist saves etcd a
    /// scan for free pages at its first start. The meta pages are ordered as a member sends them:
    /// the even transaction first, then its predecessor.
    ///
    /// @param transaction the transaction ID of the base file
    public void finish(long transaction, long rootSequence) throws IOException {
        finish(transaction, rootSequence, new long[0]);
    }

    /// @param free the IDs of the free pages, in ascending order
    void finish(long transaction, long rootSequence, long[] free) throws IOException {
        if (free.length >= PageLayout.FREELIST_COUNT_FOLLOWS) {
            throw new IllegalArgumentException("too many free pages: " + free.length);
        }

        long root;
        try (var tree = new TreeWriter(sink, LEAF_FLAG_BUCKET)) {
            for (var bucket : buckets.entrySet()) {
                tree.add(name(bucket.getKey()), bucket.getValue());
            }
            root = tree.finishTree();
        }
        long freelist =
                sink.begin(
                        FLAG_FREELIST,
                        free.length,
                        PAGE_HEADER_BYTES + (long) Long.BYTES * free.length);
        for (long page : free) {
            sink.putLong(page);
        }
        sink.end();
        long pages = sink.nextPage();
        long even = (transaction + 2) & ~1L;
        for (long page = 0; page < FIRST_PAGE; page++) {
            sink.meta(page, meta(page, root, rootSequence, freelist, pages, even - page));
        }
    }

    @Override
    public void close() {
        sink.close();
    }

    private byte[] meta(
            long page, long root, long rootSequence, long freelist, long pages, long transaction) {
        var image = ByteBuffer.allocate(sink.pageBytes()).order(ByteOrder.LITTLE_ENDIAN);
        image.putLong(PageLayout.PAGE_ID, page)
                .putShort(PageLayout.PAGE_FLAGS, (short) FLAG_META)
                .putInt(PageLayout.META_MAGIC, (int) PageLayout.MAGIC)
                .putInt(PageLayout.META_VERSION, (int) PageLayout.VERSION)
                .putInt(PageLayout.META_PAGE_BYTES, sink.pageBytes())
                .putLong(PageLayout.META_ROOT_PAGE, root)
                .putLong(PageLayout.META_ROOT_SEQUENCE, rootSequence)
                .putLong(PageLayout.META_FREELIST_PAGE, freelist)
                .putLong(PageLayout.META_HIGH_WATER_MARK, pages)
                .putLong(PageLayout.META_TRANSACTION, transaction)
                .putLong(
                        PageLayout.META_CHECKSUM,
                        MetaPage.checksum(FileBytes.of(image.array()), 0));
        return image.array();
    }

    static byte[] name(String bucket) {
        return bucket.getBytes(StandardCharsets.ISO_8859_1);
    }

    /// Adds a bucket's records to a tree, in key order.
    public interface BucketContent {
        void writeTo(TreeWriter tree) throws IOException, InterruptedException;
    }
}
