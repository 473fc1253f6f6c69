package dev.quorate.backup.snapshot.bolt;

import static dev.quorate.backup.snapshot.bolt.PageLayout.BUCKET_HEADER_BYTES;
import static dev.quorate.backup.snapshot.bolt.PageLayout.BUCKET_ROOT_PAGE;
import static dev.quorate.backup.snapshot.bolt.PageLayout.BUCKET_SEQUENCE;

import dev.quorate.backup.snapshot.bolt.Corruption.Kind;

/// The location of a bucket's tree: a root page, or an inline page image after the header.
///
/// @param rootPage 0 if the bucket is inline
/// @param headerOffset the file offset of the header
/// @param end the end of the header, or of an inline bucket's page image
public record BucketHeader(String name, long rootPage, long sequence, long headerOffset, long end) {

    private static final int SHOWN_CHARACTERS_MAX = 40;

    static BucketHeader root(MetaPage meta) {
        long offset = meta.offset() + PageLayout.META_ROOT_PAGE;
        return new BucketHeader("", meta.rootPage(), meta.rootSequence(), offset, offset);
    }

    static BucketHeader read(FileBytes bytes, String name, long offset, long length)
            throws SnapshotException {
        if (length < BUCKET_HEADER_BYTES) {
            throw new SnapshotException(
                    Kind.BUCKET_INVALID,
                    offset,
                    "bucket %s has a header of %d bytes, expected %d"
                            .formatted(shown(name), length, BUCKET_HEADER_BYTES));
        }
        return new BucketHeader(
                name,
                bytes.longAt(offset + BUCKET_ROOT_PAGE),
                bytes.longAt(offset + BUCKET_SEQUENCE),
                offset,
                offset + length);
    }

    boolean inline() {
        return rootPage == 0;
    }

    /// Returns the offset of an inline bucket's page image.
    long inlineOffset() {
        return headerOffset + BUCKET_HEADER_BYTES;
    }

    /// Returns the name, sanitized for messages because it comes from an untrusted file.
    String shownName() {
        return name.isEmpty() ? "(root)" : shown(name);
    }

    private static String shown(String text) {
        var shown = new StringBuilder();
        text.chars()
                .limit(SHOWN_CHARACTERS_MAX)
                .forEach(each -> shown.append(each > ' ' && each < 0x7f ? (char) each : '?'));
        return shown.toString();
    }
}
