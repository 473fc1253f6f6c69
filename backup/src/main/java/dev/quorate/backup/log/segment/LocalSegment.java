package dev.quorate.backup.log.segment;

import dev.quorate.backup.format.LineageId;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.Sha256;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Optional;

/// A finalized, signed segment in a local file, which may not be uploaded yet.
///
/// @param name the object name in the store
/// @param stored the digest of the file
public record LocalSegment(Path file, SegmentName name, Segment segment, ContentDigest stored) {
    public LineageId lineage() {
        return segment.lineage();
    }

    public long first() {
        return name.first();
    }

    public long last() {
        return name.last();
    }

    public long bytes() {
        return stored.bytes();
    }

    public long events() {
        return segment.events();
    }

    public Instant notAfter() {
        return segment.notAfter();
    }

    /// Returns the position before the first revision.
    public LogPosition start() {
        return new LogPosition(lineage(), first() - 1, segment.before());
    }

    /// Returns the position of the last revision.
    public LogPosition end() {
        return new LogPosition(lineage(), last(), segment.after());
    }

    /// Writes a copy whose footer another key has signed. The footer keeps the digest of the body.
    ///
    /// @return empty if this segment's file is missing or has changed
    public Optional<LocalSegment> signedBy(SigningKey key, Path copy) throws IOException {
        try (var in = Files.newInputStream(file)) {
            DiskReserve.copy(in, copy);
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
        if (!Sha256.of(copy).hex().equals(stored.sha256())) {
            return Optional.empty();
        }
        Segment signed = segment.with(bytes(), segment.contentSha256(), key.verifyingKey());
        long footerAt = bytes() - SegmentFooter.encode(signed, 0, key).length;
        try (var channel = FileChannel.open(copy, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(SegmentFooter.encode(signed, footerAt, key)), footerAt);
        }
        var digest = new ContentDigest(Sha256.of(copy).hex(), bytes());
        return Optional.of(new LocalSegment(copy, SegmentName.of(signed, digest), signed, digest));
    }
}
