package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.BRANCH_CHILD;
import static dev.quorate.backup.snapshot.bolt.PageLayout.BRANCH_KEY_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.BRANCH_POSITION;
import static dev.quorate.backup.snapshot.bolt.PageLayout.ELEMENT_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.KEY_BYTES_MAX;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_COUNT;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_HEADER_BYTES;

import dev.quorate.backup.snapshot.bolt.Corruption.Kind;

/// A branch page, with a cursor over its children.
final class BranchPage {

    private final FileBytes bytes;
    private final long table;
    private final int count;
    private final KeyRange range;
    private int next;

    private BranchPage(FileBytes bytes, long offset, KeyRange range) {
        this.bytes = bytes;
        this.table = offset + PAGE_HEADER_BYTES;
        this.count = bytes.unsignedShort(offset + PAGE_COUNT);
        this.range = range;
    }

    static BranchPage load(FileBytes bytes, long offset, long end, KeyRange range)
            throws SnapshotException {
        var page = new BranchPage(bytes, offset, range);
        page.check(offset, end);
        return page;
    }

    private void check(long offset, long end) throws SnapshotException {
        long previousEnd = table + (long) count * ELEMENT_BYTES;
        if (count == 0 || previousEnd > end) {
            throw new SnapshotException(
                    Kind.ELEMENT_OUT_OF_RANGE,
                    offset,
                    "invalid branch page: %d elements in %d bytes".formatted(count, end - offset));
        }
        for (int i = 0; i < count; i++) {
            long key = keyOffset(i);
            long keyLength = keyLength(i);
            if (key < previousEnd
                    || key + keyLength > end
                    || keyLength == 0
                    || keyLength > KEY_BYTES_MAX) {
                throw new SnapshotException(
                        Kind.ELEMENT_OUT_OF_RANGE,
                        elementOffset(i),
                        "invalid branch element %d: key of %d bytes at byte %d, page ends at %d"
                                .formatted(i, keyLength, key, end));
            }
            if (i > 0 && bytes.compare(keyOffset(i - 1), keyLength(i - 1), key, keyLength) >= 0) {
                throw new SnapshotException(
                        Kind.KEYS_OUT_OF_ORDER,
                        key,
                        "branch key %d is not greater than the previous key".formatted(i));
            }
            previousEnd = key + keyLength;
        }
        range.check(bytes, keyOffset(0), keyLength(0));
        range.check(bytes, keyOffset(count - 1), keyLength(count - 1));
    }

    /// Advances to the next child, if there is one.
    boolean advance() {
        next++;
        return next <= count;
    }

    void advanceToLast() {
        next = count;
    }

    /// Moves to the child that contains a key, or would contain it.
    void advanceTo(byte[] key) {
        var wanted = FileBytes.of(key);
        int low = 0;
        int high = count - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            int order = bytes.compare(keyOffset(middle), keyLength(middle), wanted, 0, key.length);
            if (order > 0) {
                high = middle - 1;
            } else {
                low = middle;
            }
        }
        next = low + 1;
    }

    /// Returns the page ID of the current child.
    long child() {
        return bytes.longAt(childOffset());
    }

    /// Returns the file offset of that page ID.
    long childOffset() {
        return elementOffset(next - 1) + BRANCH_CHILD;
    }

    KeyRange childRange() {
        int index = next - 1;
        return index + 1 < count
                ? new KeyRange(
                        keyOffset(index),
                        keyLength(index),
                        keyOffset(index + 1),
                        keyLength(index + 1))
                : new KeyRange(
                        keyOffset(index), keyLength(index), range.below(), range.belowLength());
    }

    private long elementOffset(int index) {
        return table + (long) index * ELEMENT_BYTES;
    }

    private long keyOffset(int index) {
        return elementOffset(index) + bytes.unsignedInt(elementOffset(index) + BRANCH_POSITION);
    }

    private long keyLength(int index) {
        return bytes.unsignedInt(elementOffset(index) + BRANCH_KEY_BYTES);
    }
}
