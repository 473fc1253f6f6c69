package dev.quorate.backup.log.segment;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.SegmentException.Kind;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/// The first frame of a segment, which identifies the segment and makes truncation detectable.
public record SegmentHeader(
        LineageId lineage,
        long first,
        long last,
        ChainHash before,
        long objectBytes,
        boolean encrypted) {
    private static final int MAGIC_AT = SegmentFormat.FRAME_HEAD_BYTES;

    public byte[] encode() {
        var name = lineage.text().getBytes(US_ASCII);
        int content =
                SegmentFormat.HEADER_MAGIC.length
                        + Short.BYTES
                        + 3 * Long.BYTES
                        + ChainHash.BYTES
                        + 1
                        + name.length
                        + Integer.BYTES;
        var buffer = ByteBuffer.allocate(SegmentFormat.FRAME_HEAD_BYTES + content);
        buffer.order(ByteOrder.LITTLE_ENDIAN).putInt(SegmentFormat.FRAME_MAGIC).putInt(content);
        buffer.order(ByteOrder.BIG_ENDIAN)
                .put(SegmentFormat.HEADER_MAGIC)
                .putShort((short) SegmentFormat.version(encrypted))
                .putLong(objectBytes)
                .putLong(first)
                .putLong(last)
                .put(before.bytes())
                .put((byte) name.length)
                .put(name);
        buffer.putInt(SegmentFormat.crc(buffer.array(), 0, buffer.position()));
        return buffer.array();
    }

    /// @param bytes the first bytes of the object, which may extend past the header
    public static SegmentHeader decode(byte[] bytes) throws SegmentException {
        if (bytes.length < MAGIC_AT + SegmentFormat.HEADER_MAGIC.length) {
            throw new SegmentException(
                    Kind.TRUNCATED, "ends inside the header, at byte %d".formatted(bytes.length));
        }
        var buffer = ByteBuffer.wrap(bytes);
        var framed = buffer.order(ByteOrder.LITTLE_ENDIAN).getInt(0) == SegmentFormat.FRAME_MAGIC;
        var ours =
                Arrays.equals(
                        bytes,
                        MAGIC_AT,
                        MAGIC_AT + SegmentFormat.HEADER_MAGIC.length,
                        SegmentFormat.HEADER_MAGIC,
                        0,
                        SegmentFormat.HEADER_MAGIC.length);
        if (!framed && !ours) {
            throw new SegmentException(Kind.NOT_A_SEGMENT, "the header magic is missing");
        }
        int content = buffer.getInt(Integer.BYTES);
        if (!framed || !ours || content < 0 || content > SegmentFormat.HEADER_BYTES_MAX) {
            throw corrupt("invalid header magic or length");
        }
        int end = MAGIC_AT + content;
        if (end > bytes.length) {
            throw new SegmentException(
                    Kind.TRUNCATED, "ends inside the header, at byte %d".formatted(bytes.length));
        }
        return decode(buffer.limit(end).order(ByteOrder.BIG_ENDIAN));
    }

    private static SegmentHeader decode(ByteBuffer frame) throws SegmentException {
        int crcAt = frame.limit() - Integer.BYTES;
        if (crcAt < MAGIC_AT || SegmentFormat.crc(frame.array(), 0, crcAt) != frame.getInt(crcAt)) {
            throw corrupt("header checksum mismatch");
        }
        frame.position(MAGIC_AT + SegmentFormat.HEADER_MAGIC.length);
        try {
            var encrypted = SegmentFooter.encrypted(Short.toUnsignedInt(frame.getShort()));
            long objectBytes = frame.getLong();
            long first = frame.getLong();
            long last = frame.getLong();
            var before = new byte[ChainHash.BYTES];
            frame.get(before);
            var name = new byte[Byte.toUnsignedInt(frame.get())];
            frame.get(name);
            if (first < 1 || last < first) {
                throw corrupt("invalid header: revisions %d to %d".formatted(first, last));
            }
            return new SegmentHeader(
                    new LineageId(new String(name, US_ASCII)),
                    first,
                    last,
                    ChainHash.of(before),
                    objectBytes,
                    encrypted);
        } catch (BufferUnderflowException tooShort) {
            throw new SegmentException(
                    Kind.CORRUPT, "the header ends before its last field", tooShort);
        } catch (IllegalArgumentException malformed) {
            throw new SegmentException(
                    Kind.CORRUPT, "malformed header: " + malformed.getMessage(), malformed);
        }
    }

    private static SegmentException corrupt(String detail) {
        return new SegmentException(Kind.CORRUPT, detail);
    }
}
