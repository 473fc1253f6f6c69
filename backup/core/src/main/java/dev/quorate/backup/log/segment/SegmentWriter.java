package dev.quorate.backup.log.segment;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.github.luben.zstd.ZstdOutputStream;
import com.google.common.collect.Comparators;

import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.log.segment.ActiveSegment.FooterData;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.zip.CRC32C;

/// Writes buffered changes to a durable segment file: compressed, optionally encrypted, and signed.
final class SegmentWriter {
    /// As for snapshots, level 1 is faster than the network and within a few percent of the default
    /// level's size.
    private static final int COMPRESSION_LEVEL = 1;

    private static final int BUFFER_BYTES = 256 << 10;

    private final Path directory;
    private final SigningKey key;
    private final SegmentEncryption encryption;

    SegmentWriter(Path directory, SigningKey key, SegmentEncryption encryption) {
        this.directory = directory;
        this.key = key;
        this.encryption = encryption;
    }

    record Draft(
            LogPosition before,
            LogPosition after,
            ChainHash beforeLast,
            long events,
            List<LeaseGrant> leases,
            Instant notBefore,
            Instant lastNotBefore,
            Instant notAfter,
            FooterData footerData,
            OptionalLong digestBefore,
            OptionalLong digestAfter) {
        /// Combines this draft with the one that follows it.
        Draft and(Draft next) {
            var newest = new LinkedHashMap<Long, LeaseGrant>();
            leases.forEach(grant -> newest.put(grant.lease(), grant));
            next.leases.forEach(grant -> newest.put(grant.lease(), grant));
            return new Draft(
                    before,
                    next.after,
                    next.beforeLast,
                    events + next.events,
                    List.copyOf(newest.values()),
                    Comparators.min(notBefore, next.notBefore),
                    Comparators.max(lastNotBefore, next.lastNotBefore),
                    next.notAfter,
                    footerData.and(next.footerData),
                    digestBefore,
                    next.digestAfter);
        }
    }

    /// @param from the buffer offset of the first revision
    /// @param to the buffer offset after the last revision
    /// @param read updated with the bytes read from the buffer
    /// @param expected the expected value of `read`; empty if these bytes are read for the first
    ///   time
    LocalSegment write(
            FileChannel source, long from, long to, Draft draft, CRC32C read, OptionalLong expected)
            throws IOException {
        var partial = directory.resolve(UUID.randomUUID() + ".partial");

        try (var file =
                FileChannel.open(
                        partial, Set.of(CREATE_NEW, READ, WRITE), DurableFiles.OWNER_FILE)) {
            int headerBytes = header(draft, 0).encode().length;
            file.position(headerBytes);
            long bodyBytes = writeBody(source, from, to, draft, file, read);
            if (expected.isPresent() && expected.getAsLong() != read.getValue()) {
                throw new IOException(
                        "checksum mismatch in the local segment buffer: the disk returned different"
                                + " data than was written");
            }
            long footerAt = file.position();
            var segment = segment(draft, bodyBytes);
            int footerBytes = SegmentFooter.encode(segment, footerAt, key).length;
            file.write(ByteBuffer.wrap(header(draft, footerAt + footerBytes).encode()), 0);
            var signed = segment.with(footerAt + footerBytes, digest(file, footerAt));
            file.write(ByteBuffer.wrap(SegmentFooter.encode(signed, footerAt, key)), footerAt);
            file.force(true);
            var stored = new ContentDigest(digest(file, file.size()).hex(), file.size());
            var name = SegmentName.of(signed, stored);
            var target = directory.resolve(name.toString());
            DurableFiles.rename(partial, target);
            return new LocalSegment(target, name, signed, stored);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    private SegmentHeader header(Draft draft, long objectBytes) {
        return new SegmentHeader(
                draft.before().lineage(),
                draft.before().revision() + 1,
                draft.after().revision(),
                draft.before().hash(),
                objectBytes,
                encryption.enabled());
    }

    private Segment segment(Draft draft, long bodyBytes) {
        return new Segment(
                draft.before().lineage(),
                draft.before().revision() + 1,
                draft.after().revision(),
                draft.before().hash(),
                draft.after().hash(),
                draft.events(),
                draft.leases().size(),
                draft.notBefore(),
                draft.lastNotBefore(),
                draft.notAfter(),
                draft.footerData().auth(),
                encryption.enabled() ? List.of() : draft.footerData().samples(),
                0,
                bodyBytes,
                draft.before().hash(),
                encryption.enabled() ? Optional.of(encryptionHeader(draft)) : Optional.empty(),
                key.verifyingKey(),
                new Segment.Keyspace(
                        publish(draft.before(), draft.digestBefore()),
                        publish(draft.after(), draft.digestAfter()),
                        draft.footerData().writer()));
    }

    private PublishedDigest publish(LogPosition position, OptionalLong digest) {
        return DigestKey.publish(position.revision(), digest, encryption.enabled(), key);
    }

    private EncryptionHeader encryptionHeader(Draft draft) {
        return new EncryptionHeader(
                encryption.key().id(),
                draft.beforeLast(),
                draft.footerData().samples().stream()
                        .map(sample -> EncryptionHeader.masked(sample, encryption.key()))
                        .toList(),
                encryption.recipients().texts().stream()
                        .limit(EncryptionHeader.RECIPIENTS_MAX)
                        .toList());
    }

    /// @return the uncompressed size of the body
    private long writeBody(
            FileChannel source, long from, long to, Draft draft, FileChannel file, CRC32C sum)
            throws IOException {
        try (var out =
                new BufferedOutputStream(
                        new Unclosed(Channels.newOutputStream(file)), BUFFER_BYTES)) {
            if (!encryption.enabled()) {
                return compress(source, from, to, draft, out, sum);
            }
            try (var encrypted = encryption.recipients().encrypt(out)) {
                return compress(source, from, to, draft, encrypted, sum);
            }
        }
    }

    private long compress(
            FileChannel source, long from, long to, Draft draft, OutputStream out, CRC32C sum)
            throws IOException {
        try (var compressed = new ZstdOutputStream(new Unclosed(out), COMPRESSION_LEVEL)) {
            compressed.setChecksum(true);
            var body = new DataOutputStream(new BufferedOutputStream(compressed, BUFFER_BYTES));
            if (encryption.enabled()) {
                body.writeByte(SegmentFormat.CHAIN_KEY);
                body.write(encryption.key().bytes());
            }
            if (draft.digestBefore().isPresent()) {
                body.writeByte(SegmentFormat.DIGEST);
                body.writeLong(draft.digestBefore().getAsLong());
            }
            var buffer = ByteBuffer.allocate(BUFFER_BYTES);
            for (long at = from; at < to; ) {
                buffer.clear().limit((int) Math.min(buffer.capacity(), to - at));
                int read = source.read(buffer, at);
                if (read < 0) {
                    throw new IOException(
                            "segment buffer was truncated while the segment was being written");
                }
                body.write(buffer.array(), 0, read);
                sum.update(buffer.array(), 0, read);
                at += read;
            }
            for (var grant : draft.leases()) {
                body.writeByte(SegmentFormat.LEASE);
                body.writeLong(grant.lease());
                body.writeLong(grant.seconds().orElse(0));
                body.writeLong(SegmentFormat.micros(grant.askedAt()));
            }
            body.writeByte(SegmentFormat.BODY_END);
            body.flush();
            return (encryption.enabled() ? 1 + ChainKey.BYTES : 0)
                    + (to - from)
                    + (draft.digestBefore().isPresent() ? 1 + Long.BYTES : 0)
                    + draft.leases().size() * (1L + 3 * Long.BYTES)
                    + 1;
        }
    }

    static ChainHash digest(FileChannel file, long bytes) throws IOException {
        var digest = Sha256.newDigest();
        var buffer = ByteBuffer.allocate(BUFFER_BYTES);
        for (long at = 0; at < bytes; ) {
            buffer.clear().limit((int) Math.min(buffer.capacity(), bytes - at));
            int read = file.read(buffer, at);
            if (read < 0) {
                throw new IOException("segment file was truncated while it was being read");
            }
            digest.update(buffer.flip());
            at += read;
        }
        return ChainHash.of(digest.digest());
    }

    /// Keeps the underlying stream open when the compressor is closed.
    private static final class Unclosed extends FilterOutputStream {
        Unclosed(OutputStream out) {
            super(out);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
        }

        @Override
        public void close() throws IOException {
            flush();
        }
    }
}
