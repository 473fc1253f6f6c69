package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.ELEMENT_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.KEY_BYTES_MAX;
import static dev.quorate.backup.snapshot.bolt.PageLayout.LEAF_FLAGS;
import static dev.quorate.backup.snapshot.bolt.PageLayout.LEAF_FLAG_BUCKET;
import static dev.quorate.backup.snapshot.bolt.PageLayout.LEAF_KEY_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.LEAF_POSITION;
import static dev.quorate.backup.snapshot.bolt.PageLayout.LEAF_VALUE_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_COUNT;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_HEADER_BYTES;

import dev.quorate.backup.snapshot.bolt.Corruption.Kind;

/// A leaf page, validated on load: the elements lie inside the page and do not overlap, and the
/// keys ascend within the parent's range. One instance is reused for a whole tree.
///
/// Overlapping elements would let a small file cause unbounded work. bbolt always writes data in
/// element order, so this class requires it.
public final class LeafPage {

    private static final long LOW_HALF = 0xFFFF_FFFFL;

    /// The rest of a large leaf is read sequentially, so it needs no prefetch.
    private static final int FETCHED_BYTES_MAX = 16 * 1024;

    /// Most passes skip the values, so prefetching large records would only waste bandwidth.
    private static final int FETCHED_RECORD_BYTES_MAX = 1024;

    private final FileBytes bytes;
    private long table;
    private int count;

    LeafPage(FileBytes bytes) {
        this.bytes = bytes;
    }

    /// @param end the end of the page including its overflow, or of the inline image
    /// @param range the keys that the parent allows
    void load(long offset, long end, KeyRange range) throws SnapshotException {
        table = offset + PAGE_HEADER_BYTES;
        count = bytes.unsignedShort(offset + PAGE_COUNT);
        long dataStart = table + (long) count * ELEMENT_BYTES;
        if (dataStart > end) {
            throw new SnapshotException(
                    Kind.ELEMENT_OUT_OF_RANGE,
                    offset,
                    "a table of %d elements does not fit in %d bytes"
                            .formatted(count, end - offset));
        }
        if (end - offset < (long) count * FETCHED_RECORD_BYTES_MAX) {
            bytes.prefetch(offset, Math.min(end, offset + FETCHED_BYTES_MAX));
        }
        long previousEnd = dataStart;
        long previousKey = 0;
        long previousLength = 0;
        for (int i = 0; i < count; i++) {
            long element = elementOffset(i);
            // Read the element's four 32-bit fields as two longs.
            long flagsAndPosition = bytes.longAt(element + LEAF_FLAGS);
            long lengths = bytes.longAt(element + LEAF_KEY_BYTES);
            long keyOffset = element + (flagsAndPosition >>> Integer.SIZE);
            long keyLength = lengths & LOW_HALF;
            long valueEnd = keyOffset + keyLength + (lengths >>> Integer.SIZE);
            if (keyOffset < previousEnd
                    || valueEnd > end
                    || keyLength == 0
                    || keyLength > KEY_BYTES_MAX
                    || (flagsAndPosition & LOW_HALF) > LEAF_FLAG_BUCKET) {
                throw new SnapshotException(Kind.ELEMENT_OUT_OF_RANGE, element, describe(i, end));
            }
            if (i > 0 && bytes.compare(previousKey, previousLength, keyOffset, keyLength) >= 0) {
                throw new SnapshotException(
                        Kind.KEYS_OUT_OF_ORDER,
                        keyOffset,
                        "leaf key %d is not greater than the previous key".formatted(i));
            }
            previousEnd = valueEnd;
            previousKey = keyOffset;
            previousLength = keyLength;
        }
        if (count > 0) {
            range.check(bytes, keyOffset(0), keyLength(0));
            range.check(bytes, keyOffset(count - 1), keyLength(count - 1));
        }
    }

    public int count() {
        return count;
    }

    public long elementOffset(int index) {
        return table + (long) index * ELEMENT_BYTES;
    }

    public long keyOffset(int index) {
        return keyOffset(bytes, elementOffset(index));
    }

    /// Returns the offset of an element's key, given the offset of the element.
    static long keyOffset(FileBytes bytes, long element) {
        return element + bytes.unsignedInt(element + LEAF_POSITION);
    }

    public long keyLength(int index) {
        return bytes.unsignedInt(elementOffset(index) + LEAF_KEY_BYTES);
    }

    public long valueOffset(int index) {
        return keyOffset(index) + keyLength(index);
    }

    public long valueLength(int index) {
        return bytes.unsignedInt(elementOffset(index) + LEAF_VALUE_BYTES);
    }

    public boolean isBucket(int index) {
        return bytes.unsignedInt(elementOffset(index) + LEAF_FLAGS) == LEAF_FLAG_BUCKET;
    }

    private String describe(int index, long end) {
        return "invalid leaf element %d: type %d, key of %d bytes and value of %d bytes at byte %d, page ends at %d"
                .formatted(
                        index,
                        bytes.unsignedInt(elementOffset(index) + LEAF_FLAGS),
                        keyLength(index),
                        valueLength(index),
                        keyOffset(index),
                        end);
    }
}
