package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.BUCKET_HEADER_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.ELEMENT_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_LEAF;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_COUNT;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_FLAGS;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_HEADER_BYTES;

import dev.quorate.backup.snapshot.bolt.BranchLevel.Child;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Writes a bucket's tree from records in key order, writing each page once. It buffers one leaf
/// and a few branch pages, regardless of the number of records.
public final class TreeWriter implements AutoCloseable {

    /// The page fill factor in percent. Entries are only appended, so pages need no room to grow. A
    /// little room lets small records change in place.
    private static final int FILL_PERCENT = 95;

    /// The maximum number of pages per leaf. With single-page leaves, records of a few KiB would
    /// leave pages half empty.
    private static final int LEAF_PAGES_MAX = 4;

    /// The fill level in percent above which a leaf is closed rather than extended by another page.
    private static final int FULL_ENOUGH_PERCENT = 85;

    /// bbolt inlines a bucket of up to 1/4 of a page (`maxInlineBucketSize`).
    private static final int INLINE_PARTS = 4;

    private static final int RECORD_BYTES_MIN = ELEMENT_BYTES + 1;

    private final PageSink sink;
    private final BranchLevel branches;
    private final Arena arena = Arena.ofConfined();
    private final MemorySegment data;
    private final FileBytes dataBytes;
    private final int[] keyLengths;
    private final int[] valueLengths;
    private final int recordFlags;
    private final int fillBytes;
    private int count;
    private int dataLength;
    private boolean leafWritten;

    /// @param recordFlags the flags of every record: [PageLayout#LEAF_FLAG_BUCKET] or 0
    TreeWriter(PageSink sink, int recordFlags) {
        this.sink = sink;
        this.recordFlags = recordFlags;
        fillBytes = sink.pageBytes() * FILL_PERCENT / 100;
        branches = new BranchLevel(sink, fillBytes);
        data = arena.allocate((long) LEAF_PAGES_MAX * fillBytes);
        dataBytes = new FileBytes(data);
        keyLengths = new int[LEAF_PAGES_MAX * fillBytes / RECORD_BYTES_MIN + 1];
        valueLengths = new int[keyLengths.length];
    }

    /// Adds a record whose value follows its key in memory.
    public void add(FileBytes source, long offset, int keyLength, long valueLength)
            throws IOException {
        long bytes = keyLength + valueLength;
        if (count > 0 && endsBefore(bytes)) {
            emitLeaf();
        }
        if (leafBytes() + ELEMENT_BYTES + bytes > data.byteSize()) {
            emitLarge(source, offset, keyLength, valueLength);
            return;
        }
        source.copy(offset, data, dataLength, bytes);
        keyLengths[count] = keyLength;
        valueLengths[count] = (int) valueLength;
        count++;
        dataLength += (int) bytes;
    }

    public void add(byte[] key, byte[] value) throws IOException {
        var record = ByteBuffer.allocate(key.length + value.length).put(key).put(value);
        add(FileBytes.of(record.array()), 0, key.length, value.length);
    }

    /// Writes the remaining records.
    ///
    /// @return the bucket's value in its parent: the header, followed by a page image if it is
    ///   inline
    byte[] finish(long sequence) throws IOException {
        return leafWritten || leafBytes() > sink.pageBytes() / INLINE_PARTS
                ? header(finishTree(), sequence, 0).array()
                : inline(sequence);
    }

    /// Writes the remaining records, never inline.
    ///
    /// @return the root page
    long finishTree() throws IOException {
        if (count > 0 || !leafWritten) {
            emitLeaf();
        }
        return branches.finish();
    }

    @Override
    public void close() {
        arena.close();
    }

    private boolean endsBefore(long recordBytes) {
        long extended = leafBytes() + ELEMENT_BYTES + recordBytes;
        long room = (long) Math.ceilDiv(leafBytes(), sink.pageBytes()) * fillBytes;
        return extended > data.byteSize()
                || (extended > room && leafBytes() >= room * FULL_ENOUGH_PERCENT / 100);
    }

    private int leafBytes() {
        return PAGE_HEADER_BYTES + count * ELEMENT_BYTES + dataLength;
    }

    private void emitLeaf() throws IOException {
        var firstKey = count == 0 ? new byte[0] : dataBytes.copy(0, keyLengths[0]);
        long page = sink.begin(FLAG_LEAF, count, leafBytes());
        int position = count * ELEMENT_BYTES;
        for (int i = 0; i < count; i++) {
            sink.putInt(recordFlags);
            sink.putInt(position);
            sink.putInt(keyLengths[i]);
            sink.putInt(valueLengths[i]);
            position += keyLengths[i] + valueLengths[i] - ELEMENT_BYTES;
        }
        sink.put(dataBytes, 0, dataLength);
        emitted(new Child(firstKey, page));
        count = 0;
        dataLength = 0;
    }

    /// Writes a record that is too large for a shared leaf to its own pages.
    private void emitLarge(FileBytes source, long offset, int keyLength, long valueLength)
            throws IOException {
        long bytes = PAGE_HEADER_BYTES + ELEMENT_BYTES + keyLength + valueLength;
        long page = sink.begin(FLAG_LEAF, 1, bytes);
        sink.putInt(recordFlags);
        sink.putInt(ELEMENT_BYTES);
        sink.putInt(keyLength);
        sink.putInt(valueLength);
        sink.put(source, offset, keyLength + valueLength);
        emitted(new Child(source.copy(offset, keyLength), page));
    }

    private void emitted(Child leaf) throws IOException {
        sink.end();
        branches.add(leaf);
        leafWritten = true;
    }

    private byte[] inline(long sequence) {
        var image = header(0, sequence, leafBytes());
        int leaf = BUCKET_HEADER_BYTES;
        image.putShort(leaf + PAGE_FLAGS, (short) FLAG_LEAF);
        image.putShort(leaf + PAGE_COUNT, (short) count);
        image.position(leaf + PAGE_HEADER_BYTES);
        int position = count * ELEMENT_BYTES;
        for (int i = 0; i < count; i++) {
            image.putInt(recordFlags).putInt(position);
            image.putInt(keyLengths[i]).putInt(valueLengths[i]);
            position += keyLengths[i] + valueLengths[i] - ELEMENT_BYTES;
        }
        return image.put(dataBytes.copy(0, dataLength)).array();
    }

    private static ByteBuffer header(long rootPage, long sequence, int imageBytes) {
        return ByteBuffer.allocate(BUCKET_HEADER_BYTES + imageBytes)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(rootPage)
                .putLong(sequence);
    }
}
