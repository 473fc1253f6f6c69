package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.FIRST_PAGE;
import static dev.quorate.backup.snapshot.bolt.PageLayout.FLAG_META;
import static dev.quorate.backup.snapshot.bolt.PageLayout.MAGIC;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_CHECKSUM;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_END;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_FREELIST_PAGE;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_HIGH_WATER_MARK;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_MAGIC;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_PAGE_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_ROOT_PAGE;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_ROOT_SEQUENCE;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_TRANSACTION;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_VERSION;
import static dev.quorate.backup.snapshot.bolt.PageLayout.NO_FREELIST;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_BYTES_MAX;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_BYTES_MIN;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_FLAGS;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_ID;
import static dev.quorate.backup.snapshot.bolt.PageLayout.VERSION;

import dev.quorate.Problem;

import java.util.Optional;

/// One of the two meta pages, each of which points to the root of a transaction's tree.
///
/// @param offset the page's file offset
/// @param highWaterMark the number of pages in use; higher page IDs do not exist
/// @param transaction the transaction ID; the page with the higher one is current
public record MetaPage(
        long offset,
        long pageBytes,
        long rootPage,
        long rootSequence,
        long freelistPage,
        long highWaterMark,
        long transaction) {

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /// Far above any real file, but low enough that page ID × page size cannot overflow.
    private static final long PAGES_MAX = 1L << 40;

    static MetaPage read(FileBytes bytes, long offset) {
        return new MetaPage(
                offset,
                bytes.unsignedInt(offset + META_PAGE_BYTES),
                bytes.longAt(offset + META_ROOT_PAGE),
                bytes.longAt(offset + META_ROOT_SEQUENCE),
                bytes.longAt(offset + META_FREELIST_PAGE),
                bytes.longAt(offset + META_HIGH_WATER_MARK),
                bytes.longAt(offset + META_TRANSACTION));
    }

    /// Returns the reason for which bbolt would reject the page, if any.
    static Optional<Problem> problem(FileBytes bytes, long offset) {
        if (offset + META_END > bytes.length()) {
            return Optional.of(new Problem("the page is beyond the end of the file"));
        }
        long magic = bytes.unsignedInt(offset + META_MAGIC);
        if (magic != MAGIC) {
            return Optional.of(
                    new Problem("magic number is %08x, expected %08x".formatted(magic, MAGIC)));
        }
        long version = bytes.unsignedInt(offset + META_VERSION);
        if (version != VERSION) {
            return Optional.of(
                    new Problem("format version is %d, expected %d".formatted(version, VERSION)));
        }
        long stored = bytes.longAt(offset + META_CHECKSUM);
        long computed = checksum(bytes, offset);
        if (stored != computed) {
            return Optional.of(
                    new Problem(
                            "checksum mismatch: stored %016x, computed %016x"
                                    .formatted(stored, computed)));
        }
        return Optional.empty();
    }

    /// Checks for invalid fields that a valid checksum does not rule out. bbolt trusts them and
    /// would fail later.
    Optional<Problem> invalidField() {
        if (pageBytes < PAGE_BYTES_MIN
                || pageBytes > PAGE_BYTES_MAX
                || Long.bitCount(pageBytes) != 1) {
            return Optional.of(new Problem("invalid page size (%d bytes)".formatted(pageBytes)));
        }
        if (highWaterMark <= FIRST_PAGE || highWaterMark > PAGES_MAX) {
            return Optional.of(
                    new Problem(
                            "invalid page count (%s)"
                                    .formatted(Long.toUnsignedString(highWaterMark))));
        }
        if (rootPage < FIRST_PAGE || rootPage >= highWaterMark) {
            return Optional.of(
                    new Problem(
                            "invalid root page (%s of %d pages)"
                                    .formatted(Long.toUnsignedString(rootPage), highWaterMark)));
        }
        if (hasFreelist() && (freelistPage < FIRST_PAGE || freelistPage >= highWaterMark)) {
            return Optional.of(
                    new Problem(
                            "invalid freelist page (%s of %d pages)"
                                    .formatted(
                                            Long.toUnsignedString(freelistPage), highWaterMark)));
        }
        return Optional.empty();
    }

    /// Checks the page header, which bbolt ignores.
    Optional<Problem> headerProblem(FileBytes bytes, long page) {
        long id = bytes.longAt(offset + PAGE_ID);
        int flags = bytes.unsignedShort(offset + PAGE_FLAGS);
        return id == page && flags == FLAG_META
                ? Optional.empty()
                : Optional.of(
                        new Problem(
                                "invalid page header (page %d, type 0x%x)".formatted(id, flags)));
    }

    boolean hasFreelist() {
        return freelistPage != NO_FREELIST;
    }

    /// Returns the size of the pages in use.
    public long usedBytes() {
        return highWaterMark * pageBytes;
    }

    static long checksum(FileBytes bytes, long offset) {
        long hash = FNV_OFFSET;
        for (long at = offset + META_MAGIC; at < offset + META_CHECKSUM; at++) {
            hash = (hash ^ bytes.unsignedByte(at)) * FNV_PRIME;
        }
        return hash;
    }
}
