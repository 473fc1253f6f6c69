package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.MAGIC;
import static dev.quorate.backup.snapshot.bolt.PageLayout.MAGIC_REVERSED;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_MAGIC;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_PAGE_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.META_VERSION;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_BYTES_MAX;
import static dev.quorate.backup.snapshot.bolt.PageLayout.PAGE_BYTES_MIN;
import static dev.quorate.backup.snapshot.bolt.PageLayout.SECTOR_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.TRAILER_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.VERSION;

import dev.quorate.Problem;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;

import java.util.ArrayList;
import java.util.List;

/// The top-level layout of a snapshot file: the current meta page, the end of the database, and the
/// trailer.
///
/// @param meta the valid meta page with the newest transaction
/// @param databaseBytes the file size without the trailer
/// @param findings layout problems that do not prevent reading the file
public record BoltFile(
        MetaPage meta, long databaseBytes, boolean trailerPresent, List<Corruption> findings) {

    private static final int SHOWN_BYTES = 8;

    public static BoltFile read(FileBytes bytes) throws SnapshotException {
        long firstPage = firstMetaProbe(bytes);
        var meta = newestMeta(bytes, firstPage);
        var contradiction = meta.invalidField();
        if (contradiction.isPresent()) {
            throw new SnapshotException(
                    Kind.META_INVALID,
                    meta.offset(),
                    "the meta page has a valid checksum but an " + contradiction.get());
        }
        if (bytes.length() < meta.usedBytes()) {
            throw new SnapshotException(
                    Kind.TRUNCATED,
                    bytes.length(),
                    "the file has %d bytes, expected at least %d (%d pages of %d bytes)"
                            .formatted(
                                    bytes.length(),
                                    meta.usedBytes(),
                                    meta.highWaterMark(),
                                    meta.pageBytes()));
        }
        boolean trailer =
                bytes.length() % SECTOR_BYTES == TRAILER_BYTES
                        && bytes.length() >= meta.usedBytes() + TRAILER_BYTES;
        long databaseBytes = trailer ? bytes.length() - TRAILER_BYTES : bytes.length();
        var findings = metaFindings(bytes, meta);
        endFinding(bytes, meta, trailer, findings);
        return new BoltFile(meta, databaseBytes, trailer, List.copyOf(findings));
    }

    /// Returns the offset of a valid meta page. Tries page 0, then page 1 for each possible page
    /// size.
    private static long firstMetaProbe(FileBytes bytes) throws SnapshotException {
        if (bytes.length() == 0) {
            throw new SnapshotException(Kind.EMPTY, 0, "the file is empty");
        }
        if (MetaPage.problem(bytes, 0).isEmpty()) {
            return 0;
        }
        for (long size = PAGE_BYTES_MIN; size <= PAGE_BYTES_MAX; size *= 2) {
            if (MetaPage.problem(bytes, size).isEmpty()
                    && bytes.unsignedInt(size + META_PAGE_BYTES) == size) {
                return size;
            }
        }
        throw unrecognized(bytes);
    }

    private static MetaPage newestMeta(FileBytes bytes, long firstPage) {
        var first = MetaPage.read(bytes, firstPage);
        if (firstPage != 0 || first.pageBytes() < PAGE_BYTES_MIN) {
            return first;
        }
        if (MetaPage.problem(bytes, first.pageBytes()).isPresent()) {
            return first;
        }
        var second = MetaPage.read(bytes, first.pageBytes());
        return Long.compareUnsigned(second.transaction(), first.transaction()) > 0 ? second : first;
    }

    /// Checks both meta pages. bbolt needs only one, but a member always sends two valid ones.
    private static List<Corruption> metaFindings(FileBytes bytes, MetaPage meta) {
        var findings = new ArrayList<Corruption>();
        for (long page = 0; page < PageLayout.FIRST_PAGE; page++) {
            long offset = page * meta.pageBytes();
            var problem = MetaPage.problem(bytes, offset);
            if (problem.isEmpty()) {
                problem = MetaPage.read(bytes, offset).invalidField();
            }
            if (problem.isEmpty()) {
                problem = MetaPage.read(bytes, offset).headerProblem(bytes, page);
            }
            if (problem.isPresent()) {
                findings.add(
                        new Corruption(
                                Kind.META_INVALID,
                                offset,
                                "meta page %d: %s".formatted(page, problem.get())));
            }
        }
        return findings;
    }

    /// Adds a finding if the bytes after the last used page are neither a trailer nor whole pages.
    /// A streamed database ends at its last used page. One copied from a data directory may have
    /// additional whole pages.
    private static void endFinding(
            FileBytes bytes, MetaPage meta, boolean trailer, List<Corruption> findings) {
        long beyond = bytes.length() - meta.usedBytes();
        if (trailer || beyond % meta.pageBytes() == 0) {
            return;
        }
        if (beyond < TRAILER_BYTES) {
            findings.add(
                    new Corruption(
                            Kind.TRUNCATED,
                            bytes.length(),
                            "the trailer has only %d of %d bytes"
                                    .formatted(beyond, TRAILER_BYTES)));
            return;
        }
        findings.add(
                new Corruption(
                        Kind.TRAILING_BYTES,
                        meta.usedBytes(),
                        "%d extra bytes after the last page that are neither a trailer nor whole pages"
                                .formatted(beyond)));
    }

    private static SnapshotException unrecognized(FileBytes bytes) {
        if (bytes.length() < META_MAGIC + Integer.BYTES) {
            return new SnapshotException(
                    Kind.NOT_A_SNAPSHOT,
                    0,
                    "the file is too small for a snapshot (%d bytes)".formatted(bytes.length()));
        }
        long magic = bytes.unsignedInt(META_MAGIC);
        if (magic == MAGIC_REVERSED) {
            return new SnapshotException(
                    Kind.BIG_ENDIAN,
                    META_MAGIC,
                    "the file was written on a big-endian machine; only little-endian files are"
                            + " supported");
        }
        if (magic != MAGIC) {
            return new SnapshotException(Kind.NOT_A_SNAPSHOT, 0, looksLike(bytes));
        }
        if (bytes.length() < PageLayout.META_END) {
            return new SnapshotException(
                    Kind.TRUNCATED, bytes.length(), "the file ends within its first meta page");
        }
        long version = bytes.unsignedInt(META_VERSION);
        if (version != VERSION) {
            return new SnapshotException(
                    Kind.FORMAT_UNSUPPORTED,
                    META_VERSION,
                    "unsupported bbolt format version %d, expected %d".formatted(version, VERSION));
        }
        return new SnapshotException(
                Kind.META_INVALID,
                0,
                "neither meta page is valid; page 0: "
                        + MetaPage.problem(bytes, 0).map(Problem::text).orElse("no error"));
    }

    private static String looksLike(FileBytes bytes) {
        int first = bytes.unsignedByte(0) << 8 | bytes.unsignedByte(1);
        if (first == 0x1f8b) {
            return "the file appears to be gzip-compressed; decompress it first";
        }
        if (bytes.unsignedInt(0) == 0xFD2FB528L) {
            return "the file appears to be zstd-compressed; decompress it first";
        }
        var shown = new StringBuilder("no bbolt meta page; the file starts with");
        for (int i = 0; i < SHOWN_BYTES; i++) {
            shown.append(" %02x".formatted(bytes.unsignedByte(i)));
        }
        return shown.toString();
    }
}
