package dev.quorate.backup.log.segment;

import com.github.luben.zstd.ZstdInputStream;
import com.google.common.io.ByteStreams;

import dev.quorate.Text;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.log.segment.SegmentException.Kind;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/// A local segment file that has passed all integrity checks and can be read.
public final class SegmentFile {
    private static final int BUFFER_BYTES = 256 << 10;

    private final Path file;
    private final Segment segment;
    private final SegmentHeader header;
    private final long footerAt;

    private SegmentFile(Path file, Segment segment, SegmentHeader header, long footerAt) {
        this.file = file;
        this.segment = segment;
        this.header = header;
        this.footerAt = footerAt;
    }

    /// Checks the frames, checksums, digest and signature of a file, and that it matches its name.
    ///
    /// @param expected the name under which the segment was found
    /// @throws SegmentException if a check fails
    public static SegmentFile open(
            Path file, LineageId lineage, SegmentName expected, VerifyingKey trusted)
            throws IOException {
        try (var channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long size = channel.size();
            var header =
                    SegmentHeader.decode(
                            read(channel, 0, Math.min(size, SegmentFormat.HEADER_BYTES_MAX)));
            requireSize(header, size);
            long tailBytes = Math.min(size, SegmentFormat.FOOTER_BYTES_MAX);
            var tail = read(channel, size - tailBytes, tailBytes);
            var segment = SegmentFooter.decode(tail);
            long footerAt = size - SegmentFooter.length(tail);
            if (!SegmentWriter.digest(channel, footerAt).equals(segment.contentSha256())) {
                throw new SegmentException(
                        Kind.CORRUPT, "SHA-256 mismatch in the first %d bytes".formatted(footerAt));
            }
            requireSame(header, segment);
            requireName(segment, size, lineage, expected);
            requireSigner(segment, trusted);
            return new SegmentFile(file, segment, header, footerAt);
        }
    }

    /// Opens and checks a segment file in the spool.
    ///
    /// @return empty if the file name is not a segment name
    /// @throws SegmentException if a check fails
    public static Optional<LocalSegment> openSpooled(
            Path file, LineageId lineage, VerifyingKey trusted) throws IOException {
        var name = SegmentName.parse(file.getFileName().toString());
        if (name.isEmpty()) {
            return Optional.empty();
        }
        var segment = open(file, lineage, name.get(), trusted).segment();
        try (var channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long size = channel.size();
            var stored = new ContentDigest(SegmentWriter.digest(channel, size).hex(), size);
            return Optional.of(new LocalSegment(file, name.get(), segment, stored));
        }
    }

    public static void requireSize(SegmentHeader header, long size) throws SegmentException {
        if (size < header.objectBytes()) {
            throw new SegmentException(
                    Kind.TRUNCATED, "ends at byte %d of %d".formatted(size, header.objectBytes()));
        }
        if (size > header.objectBytes()) {
            throw new SegmentException(
                    Kind.CORRUPT,
                    "unexpected data after the end (%s)"
                            .formatted(Text.size(size - header.objectBytes())));
        }
    }

    private static void requireSame(SegmentHeader header, Segment segment) throws SegmentException {
        if (!header.lineage().equals(segment.lineage())
                || header.first() != segment.first()
                || header.last() != segment.last()
                || !header.before().equals(segment.before())
                || header.encrypted() != segment.encryption().isPresent()) {
            throw new SegmentException(Kind.CORRUPT, "the header does not match the footer");
        }
    }

    public static void requireName(
            Segment segment, long size, LineageId lineage, SegmentName expected)
            throws SegmentException {
        if (!segment.lineage().equals(lineage)
                || segment.first() != expected.first()
                || segment.last() != expected.last()
                || segment.objectBytes() != size
                || segment.encryption().isPresent() != expected.encrypted()) {
            throw new SegmentException(
                    Kind.MISPLACED,
                    "contains revisions %d to %d of lineage %s in %d bytes"
                            .formatted(
                                    segment.first(),
                                    segment.last(),
                                    segment.lineage(),
                                    segment.objectBytes()));
        }
    }

    public static void requireSigner(Segment segment, VerifyingKey trusted)
            throws SegmentException {
        SignatureStatus signature = SegmentFooter.signature(segment);
        if (signature.isRevokedBy(trusted)) {
            throw new SegmentException(Kind.REVOKED, "the current key does not endorse it");
        }
        if (!signature.isSignedBy(trusted)) {
            throw new SegmentException(Kind.FOREIGN, "that key is not trusted");
        }
    }

    private static byte[] read(FileChannel channel, long from, long length) throws IOException {
        var buffer = ByteBuffer.allocate(Math.toIntExact(length));
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, from + buffer.position()) < 0) {
                throw new IOException("segment file was truncated while it was being read");
            }
        }
        return buffer.array();
    }

    public Path file() {
        return file;
    }

    public Segment segment() {
        return segment;
    }

    /// Returns the chain hash H(last - 1). For an unencrypted segment this reads the whole body.
    public ChainHash beforeLast() throws IOException {
        if (segment.encryption().isPresent()) {
            return segment.encryption().get().beforeLast();
        }
        var before = segment.before();
        try (var cursor = read()) {
            while (cursor.nextRevision()) {
                before = cursor.position().hash();
            }
        }
        return before;
    }

    /// Reads an unencrypted segment.
    public SegmentCursor read() throws IOException {
        return read(AgeIdentities.NONE);
    }

    /// Returns a cursor at the start of the segment. The caller closes it.
    ///
    /// @throws dev.quorate.OperatorException [dev.quorate.Failure#WRONG_KEY] if the segment is
    ///   encrypted and no identity can decrypt it
    public SegmentCursor read(AgeIdentities identities) throws IOException {
        int bodyAt = header.encode().length;
        var channel = FileChannel.open(file, StandardOpenOption.READ);
        try {
            channel.position(bodyAt);
            var rest = new BufferedInputStream(Channels.newInputStream(channel), BUFFER_BYTES);
            if (segment.encryption().isEmpty()) {
                return SegmentCursor.over(segment, ChainKey.NONE, decompressed(rest), channel);
            }
            var encrypted = ByteStreams.limit(rest, footerAt - bodyAt);
            var body = decompressed(EncryptedBody.open(encrypted, segment, identities));
            return SegmentCursor.over(segment, EncryptedBody.key(body, segment), body, channel);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    private static DataInputStream decompressed(InputStream compressed) throws IOException {
        return new DataInputStream(new ZstdInputStream(compressed));
    }
}
