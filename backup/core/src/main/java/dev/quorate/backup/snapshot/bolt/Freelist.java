package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.FIRST_PAGE;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_FREELIST;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FREELIST_COUNT_FOLLOWS;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_COUNT;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_FLAGS;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_HEADER_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_ID;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_OVERFLOW;

import dev.quorate.backup.snapshot.bolt.Corruption.Kind;

/// The list of free pages. On Linux etcd does not store it, and every unreachable page is free.
final class Freelist {

    private final FileBytes bytes;
    private final MetaPage meta;

    Freelist(FileBytes bytes, MetaPage meta) {
        this.bytes = bytes;
        this.meta = meta;
    }

    boolean isEmpty() {
        return bytes.unsignedShort(meta.freelistPage() * meta.pageBytes() + PAGE_COUNT) == 0;
    }

    /// Marks the list's own pages as visited.
    void markPages(OffHeapBitSet reached) throws SnapshotException {
        long page = meta.freelistPage();
        long offset = page * meta.pageBytes();
        long overflow = bytes.unsignedInt(offset + PAGE_OVERFLOW);
        if (bytes.longAt(offset + PAGE_ID) != page
                || bytes.unsignedShort(offset + PAGE_FLAGS) != FLAG_FREELIST
                || page + overflow >= meta.highWaterMark()) {
            throw new SnapshotException(
                    Kind.FREELIST_INVALID, offset, "page %d is not a freelist".formatted(page));
        }
        for (long each = page; each <= page + overflow; each++) {
            reached.add(each);
        }
    }

    /// Checks that every page is either free or in use, and not both.
    ///
    /// @param free an empty set that receives the free pages
    void check(OffHeapBitSet reached, OffHeapBitSet free) throws SnapshotException {
        long offset = meta.freelistPage() * meta.pageBytes();
        long overflow = bytes.unsignedInt(offset + PAGE_OVERFLOW);
        long end = offset + (overflow + 1) * meta.pageBytes();
        long ids = offset + PAGE_HEADER_BYTES;
        long count = bytes.unsignedShort(offset + PAGE_COUNT);
        if (count == FREELIST_COUNT_FOLLOWS) {
            count = bytes.longAt(ids);
            ids += Long.BYTES;
        }
        if (count < 0 || count > (end - ids) / Long.BYTES) {
            throw new SnapshotException(
                    Kind.FREELIST_INVALID,
                    offset,
                    "%s free pages do not fit in a freelist of %d bytes"
                            .formatted(Long.toUnsignedString(count), end - ids));
        }
        long previous = FIRST_PAGE - 1;
        for (long at = ids; at < ids + count * Long.BYTES; at += Long.BYTES) {
            long id = bytes.longAt(at);
            if (id <= previous || id >= meta.highWaterMark() || reached.contains(id)) {
                throw new SnapshotException(
                        Kind.FREELIST_INVALID,
                        at,
                        "free page %s (after %d) is out of order, out of range or in use"
                                .formatted(Long.toUnsignedString(id), previous));
            }
            free.add(id);
            previous = id;
        }
        for (long page = FIRST_PAGE; page < meta.highWaterMark(); page++) {
            if (!reached.contains(page) && !free.contains(page)) {
                throw new SnapshotException(
                        Kind.PAGE_LOST,
                        page * meta.pageBytes(),
                        "page %d is neither free nor in use".formatted(page));
            }
        }
    }
}
