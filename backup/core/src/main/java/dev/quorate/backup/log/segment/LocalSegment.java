package dev.quorate.backup.log.segment;

import com.google.common.io.ByteStreams;

import dev.quorate.backup.format.LineageId;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.Sha256;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// A finalized, signed segment in a local file, which may not be uploaded yet.
///
/// @param name the object name in the store
/// @param stored the digest of the file
public record LocalSegment(Path file, SegmentName name, Segment segment, ContentDigest stored) {
    public LineageId lineage() {
        return segment.lineage();
    }

    /// Returns the age recipients; empty for plain text.
    public List<String> recipients() {
        return segment.encryption().map(EncryptionHeader::recipients).orElse(List.of());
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

    /// Returns the position before the first revision.
    public LogPosition start() {
        return new LogPosition(lineage(), first() - 1, segment.before());
    }

    /// Returns the position of the last revision.
    public LogPosition end() {
        return new LogPosition(lineage(), last(), segment.after());
    }

    /// Describes the content of [#openSignedBy].
    ///
    /// @return empty if the file is missing or has changed
    public Optional<LocalSegment> signedBy(SigningKey key) throws IOException {
        try (InputStream in = openSignedBy(key)) {
            ContentDigest digest = ContentDigest.of(in);
            if (!Sha256.of(file).hex().equals(stored.sha256())) {
                return Optional.empty();
            }
            Segment signed = withSigner(key);
            return Optional.of(
                    new LocalSegment(file, SegmentName.of(signed, digest), signed, digest));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /// Reads the file with a footer that another key has signed. A full spool has no room for a
    /// copy.
    public InputStream openSignedBy(SigningKey key) throws IOException {
        Segment signed = withSigner(key);
        long footerAt = bytes() - SegmentFooter.encode(signed, 0, key).length;
        var footer = new ByteArrayInputStream(SegmentFooter.encode(signed, footerAt, key));
        return new SequenceInputStream(
                ByteStreams.limit(Files.newInputStream(file), footerAt), footer);
    }

    private Segment withSigner(SigningKey key) {
        return segment.with(bytes(), segment.contentSha256(), key.verifyingKey());
    }
}
