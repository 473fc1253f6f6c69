package dev.quorate.backup.log.segment;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.segment.SegmentException.Kind;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.Sha256;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.spec.value.MemberId;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Encodes and decodes the last frame of a segment, which holds its signed metadata. The footer is
/// located from the end of the object, so the catalog does not have to read the body.
public final class SegmentFooter {
    private static final int SIGNATURE_BYTES = 64;

    private SegmentFooter() {}

    /// @param segment the metadata; the object size is computed here
    /// @param footerAt the offset of the footer in the object
    static byte[] encode(Segment segment, long footerAt, SigningKey key) {
        var buffer = ByteBuffer.allocate(SegmentFormat.FOOTER_BYTES_MAX);
        buffer.position(SegmentFormat.FRAME_HEAD_BYTES);
        int signatureAt = bytes(segment);
        int length = signatureAt + SIGNATURE_BYTES + SegmentFormat.FOOTER_END_BYTES;
        put(segment, footerAt + length, buffer);
        if (buffer.position() != signatureAt) {
            throw new IllegalStateException("footer size differs from the computed size");
        }
        var signed =
                Arrays.copyOfRange(buffer.array(), SegmentFormat.FRAME_HEAD_BYTES, signatureAt);
        buffer.put(key.sign(signed));
        buffer.order(ByteOrder.LITTLE_ENDIAN)
                .putInt(0, SegmentFormat.FRAME_MAGIC)
                .putInt(Integer.BYTES, length - SegmentFormat.FRAME_HEAD_BYTES);
        buffer.order(ByteOrder.BIG_ENDIAN)
                .putInt(SegmentFormat.crc(buffer.array(), 0, buffer.position()))
                .putInt(length)
                .putInt(SegmentFormat.END_MAGIC);
        return Arrays.copyOf(buffer.array(), length);
    }

    /// Describes the signature of a footer that [#decode] has verified. The footer has the digest
    /// of the body.
    public static SignatureStatus.Signed signature(Segment segment) {
        var signed = ByteBuffer.allocate(bytes(segment) - SegmentFormat.FRAME_HEAD_BYTES);
        put(segment, segment.objectBytes(), signed);
        return new SignatureStatus.Signed(segment.signer(), Sha256.ofBytes(signed.array()));
    }

    /// Returns the number of bytes before the signature, including the frame header.
    private static int bytes(Segment segment) {
        return SegmentFormat.FRAME_HEAD_BYTES
                + SegmentFormat.FOOTER_MAGIC.length
                + Short.BYTES
                + 1
                + segment.lineage().text().length()
                + 10 * Long.BYTES
                + 3 * ChainHash.BYTES
                + 1
                + Short.BYTES
                + samples(segment).size() * (4 * Long.BYTES + Integer.BYTES)
                + segment.encryption().map(SegmentFooter::bytes).orElse(0)
                + bytes(segment.keyspace())
                + 1
                + segment.signer().encoded().length;
    }

    private static int bytes(Segment.Keyspace keyspace) {
        return 4 * Long.BYTES + Integer.BYTES + 1 + keyspace.writer().host().length();
    }

    private static int bytes(EncryptionHeader encryption) {
        int recipients = encryption.recipients().stream().mapToInt(text -> 1 + text.length()).sum();
        return Long.BYTES + ChainHash.BYTES + 1 + recipients;
    }

    /// Returns the samples as stored, which means masked for an encrypted segment.
    private static List<HashKvSample> samples(Segment segment) {
        return segment.encryption().map(EncryptionHeader::samples).orElse(segment.samples());
    }

    private static void put(Segment segment, long objectBytes, ByteBuffer buffer) {
        var name = segment.lineage().text().getBytes(US_ASCII);
        buffer.put(SegmentFormat.FOOTER_MAGIC)
                .putShort((short) SegmentFormat.version(segment.encryption().isPresent()))
                .put((byte) name.length)
                .put(name)
                .putLong(segment.first())
                .putLong(segment.last())
                .put(segment.before().bytes())
                .put(segment.after().bytes())
                .putLong(segment.events())
                .putLong(segment.leases())
                .putLong(SegmentFormat.micros(segment.notBefore()))
                .putLong(SegmentFormat.micros(segment.lastNotBefore()))
                .putLong(SegmentFormat.micros(segment.notAfter()))
                .put((byte) (segment.auth().enabled() ? 1 : 0))
                .putLong(segment.auth().revision())
                .putShort((short) samples(segment).size());
        for (var sample : samples(segment)) {
            buffer.putLong(sample.member().value())
                    .putLong(sample.revision())
                    .putLong(sample.compactRevision())
                    .putInt(sample.hash())
                    .putLong(SegmentFormat.micros(sample.at()));
        }
        var signer = segment.signer().encoded();
        buffer.putLong(objectBytes)
                .putLong(segment.bodyBytes())
                .put(segment.contentSha256().bytes());
        segment.encryption().ifPresent(encryption -> put(encryption, buffer));
        put(segment.keyspace(), buffer);
        buffer.put((byte) signer.length).put(signer);
    }

    private static void put(Segment.Keyspace keyspace, ByteBuffer buffer) {
        var host = keyspace.writer().host().getBytes(US_ASCII);
        buffer.putLong(keyspace.before().keyId())
                .putLong(keyspace.before().value())
                .putLong(keyspace.after().keyId())
                .putLong(keyspace.after().value())
                .putInt(HexFormat.fromHexDigits(keyspace.writer().id()))
                .put((byte) host.length)
                .put(host);
    }

    private static void put(EncryptionHeader encryption, ByteBuffer buffer) {
        buffer.putLong(encryption.chain())
                .put(encryption.beforeLast().bytes())
                .put((byte) encryption.recipients().size());
        for (var recipient : encryption.recipients()) {
            buffer.put((byte) recipient.length()).put(recipient.getBytes(US_ASCII));
        }
    }

    /// Reads the footer length.
    ///
    /// @param tail the last bytes of the object
    public static int length(byte[] tail) throws SegmentException {
        var buffer = ByteBuffer.wrap(tail);
        int magicAt = tail.length - Integer.BYTES;
        if (magicAt < Integer.BYTES || buffer.getInt(magicAt) != SegmentFormat.END_MAGIC) {
            throw corrupt("the end marker is missing");
        }
        int length = buffer.getInt(magicAt - Integer.BYTES);
        if (length < SegmentFormat.FOOTER_END_BYTES + SIGNATURE_BYTES
                || length > Math.min(tail.length, SegmentFormat.FOOTER_BYTES_MAX)) {
            throw corrupt("invalid footer length %d".formatted(length));
        }
        return length;
    }

    /// @param tail the last bytes of the object, including the whole footer
    public static Segment decode(byte[] tail) throws SegmentException {
        int length = length(tail);
        var frame = ByteBuffer.wrap(Arrays.copyOfRange(tail, tail.length - length, tail.length));
        int crcAt = length - SegmentFormat.FOOTER_END_BYTES;
        frame.order(ByteOrder.LITTLE_ENDIAN);
        if (frame.getInt(0) != SegmentFormat.FRAME_MAGIC
                || frame.getInt(Integer.BYTES) != length - SegmentFormat.FRAME_HEAD_BYTES) {
            throw corrupt("invalid frame header in the footer");
        }
        frame.order(ByteOrder.BIG_ENDIAN);
        if (SegmentFormat.crc(frame.array(), 0, crcAt) != frame.getInt(crcAt)) {
            throw corrupt("footer checksum mismatch");
        }
        frame.position(SegmentFormat.FRAME_HEAD_BYTES);
        try {
            var segment = fields(frame);
            if (frame.position() != crcAt - SIGNATURE_BYTES) {
                throw corrupt("the footer length does not match its fields");
            }
            verify(frame.array(), frame.position(), segment.signer());
            return segment;
        } catch (BufferUnderflowException tooShort) {
            throw new SegmentException(
                    Kind.CORRUPT, "the footer ends before its last field", tooShort);
        } catch (IllegalArgumentException malformed) {
            throw new SegmentException(
                    Kind.CORRUPT, "malformed footer: " + malformed.getMessage(), malformed);
        }
    }

    private static Segment fields(ByteBuffer frame) throws SegmentException {
        if (!Arrays.equals(
                take(frame, SegmentFormat.FOOTER_MAGIC.length), SegmentFormat.FOOTER_MAGIC)) {
            throw corrupt("invalid footer magic");
        }
        var encrypted = encrypted(Short.toUnsignedInt(frame.getShort()));
        var lineage =
                new LineageId(new String(take(frame, Byte.toUnsignedInt(frame.get())), US_ASCII));
        long first = frame.getLong();
        long last = frame.getLong();
        var before = ChainHash.of(take(frame, ChainHash.BYTES));
        var after = ChainHash.of(take(frame, ChainHash.BYTES));
        long events = frame.getLong();
        long leases = frame.getLong();
        var notBefore = SegmentFormat.time(frame.getLong());
        var lastNotBefore = SegmentFormat.time(frame.getLong());
        var notAfter = SegmentFormat.time(frame.getLong());
        var auth = new AuthState(frame.get() != 0, frame.getLong());
        var samples = samples(frame);
        long objectBytes = frame.getLong();
        long bodyBytes = frame.getLong();
        var content = ChainHash.of(take(frame, ChainHash.BYTES));
        var encryption =
                encrypted
                        ? Optional.of(encryption(frame, samples))
                        : Optional.<EncryptionHeader>empty();
        var keyspace = keyspace(frame);
        var signer = VerifyingKey.decode(take(frame, Byte.toUnsignedInt(frame.get())));
        if (first < 1 || last < first || events < last - first + 1 || leases < 0) {
            throw corrupt(
                    "invalid footer: revisions %d to %d with event count %d"
                            .formatted(first, last, events));
        }
        return new Segment(
                lineage,
                first,
                last,
                before,
                after,
                events,
                leases,
                notBefore,
                lastNotBefore,
                notAfter,
                auth,
                encrypted ? List.of() : samples,
                objectBytes,
                bodyBytes,
                content,
                encryption,
                signer,
                keyspace);
    }

    private static Segment.Keyspace keyspace(ByteBuffer frame) {
        var before = new PublishedDigest(frame.getLong(), frame.getLong());
        var after = new PublishedDigest(frame.getLong(), frame.getLong());
        var id = HexFormat.of().toHexDigits(frame.getInt());
        var host = new String(take(frame, Byte.toUnsignedInt(frame.get())), US_ASCII);
        return new Segment.Keyspace(before, after, new WriterId(id, host));
    }

    private static EncryptionHeader encryption(ByteBuffer frame, List<HashKvSample> samples)
            throws SegmentException {
        long chain = frame.getLong();
        var beforeLast = ChainHash.of(take(frame, ChainHash.BYTES));
        int count = Byte.toUnsignedInt(frame.get());
        if (count > EncryptionHeader.RECIPIENTS_MAX || chain == 0) {
            throw corrupt(
                    "invalid encryption fields in the footer (recipient count %d)"
                            .formatted(count));
        }
        var recipients = new ArrayList<String>();
        for (int i = 0; i < count; i++) {
            recipients.add(new String(take(frame, Byte.toUnsignedInt(frame.get())), US_ASCII));
        }
        return new EncryptionHeader(chain, beforeLast, samples, recipients);
    }

    private static List<HashKvSample> samples(ByteBuffer frame) throws SegmentException {
        int count = Short.toUnsignedInt(frame.getShort());
        if (count > SegmentFormat.SAMPLES_MAX) {
            throw corrupt("invalid sample count %d in the footer".formatted(count));
        }
        var samples = new ArrayList<HashKvSample>();
        for (int i = 0; i < count; i++) {
            samples.add(
                    new HashKvSample(
                            new MemberId(frame.getLong()),
                            frame.getLong(),
                            frame.getLong(),
                            frame.getInt(),
                            SegmentFormat.time(frame.getLong())));
        }
        return samples;
    }

    private static void verify(byte[] frame, int signatureAt, VerifyingKey signer)
            throws SegmentException {
        var content = Arrays.copyOfRange(frame, SegmentFormat.FRAME_HEAD_BYTES, signatureAt);
        var signature = Arrays.copyOfRange(frame, signatureAt, signatureAt + SIGNATURE_BYTES);
        if (!signer.verify(content, signature)) {
            throw new SegmentException(
                    Kind.BAD_SIGNATURE, "it does not match the footer and the public key");
        }
    }

    /// Validates a format version and returns whether it denotes an encrypted segment.
    static boolean encrypted(int version) throws SegmentException {
        if (version > SegmentFormat.ENCRYPTED) {
            throw new SegmentException(
                    Kind.TOO_NEW,
                    "written by a newer Quorate version (format %d; this version supports up to %d)"
                            .formatted(version, SegmentFormat.ENCRYPTED));
        }
        if (version < 1) {
            throw corrupt("invalid format version " + version);
        }
        return version == SegmentFormat.ENCRYPTED;
    }

    private static byte[] take(ByteBuffer frame, int length) {
        var bytes = new byte[length];
        frame.get(bytes);
        return bytes;
    }

    private static SegmentException corrupt(String detail) {
        return new SegmentException(Kind.CORRUPT, detail);
    }
}
