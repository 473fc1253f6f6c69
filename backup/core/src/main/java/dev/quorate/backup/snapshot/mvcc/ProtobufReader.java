package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;

/// Reads a protobuf message in place, field by field. It is as strict as etcd's decoder (gogo,
/// `mvccpb/kv.pb.go`) and also skips unknown fields, but it rejects groups.
public final class ProtobufReader {

    static final int VARINT = 0;
    static final int FIXED_64 = 1;
    static final int BYTES = 2;
    static final int FIXED_32 = 5;

    /// The continuation bit of each varint byte.
    private static final long CONTINUED = 0x8080_8080_8080_8080L;

    private static final int VARINT_BITS_MAX = 63;
    private static final int FIELD_MAX = (1 << 29) - 1;

    private final FileBytes bytes;
    private final Kind kind;
    private long at;
    private long end;
    private long fieldOffset;
    private int field;
    private int wireType;
    private long length;

    /// @param kind the kind of finding for a malformed message
    public ProtobufReader(FileBytes bytes, Kind kind) {
        this.bytes = bytes;
        this.kind = kind;
    }

    public void start(long offset, long messageLength) {
        at = offset;
        end = offset + messageLength;
    }

    /// Advances to the next field, if there is one. The caller must read or skip it before the next
    /// call.
    public boolean next() throws SnapshotException {
        if (at == end) {
            return false;
        }
        fieldOffset = at;
        long tag = varint();
        wireType = (int) (tag & 7);
        long number = tag >>> 3;
        if (number == 0 || number > FIELD_MAX) {
            throw new SnapshotException(
                    kind, fieldOffset, "invalid protobuf field number %d".formatted(number));
        }
        field = (int) number;
        return true;
    }

    public int field() {
        return field;
    }

    /// Returns where the tag of the current field begins.
    long fieldOffset() {
        return fieldOffset;
    }

    /// Returns whether the current field is length-delimited.
    public boolean isBytes() {
        return wireType == BYTES;
    }

    /// Reads the current field as a varint.
    public long number() throws SnapshotException {
        require(VARINT);
        return varint();
    }

    /// Reads the current field as bytes and returns their offset. [#length] returns their length.
    public long bytes() throws SnapshotException {
        require(BYTES);
        return lengthDelimited();
    }

    public long length() {
        return length;
    }

    public void skip() throws SnapshotException {
        switch (wireType) {
            case VARINT -> varint();
            case FIXED_64 -> advance(Long.BYTES);
            case BYTES -> lengthDelimited();
            case FIXED_32 -> advance(Integer.BYTES);
            default ->
                    throw new SnapshotException(
                            kind, at, "unsupported protobuf wire type %d".formatted(wireType));
        }
    }

    private void require(int expected) throws SnapshotException {
        if (wireType != expected) {
            throw new SnapshotException(
                    kind,
                    at,
                    "protobuf field %d has wire type %d, expected %d"
                            .formatted(field, wireType, expected));
        }
    }

    private long lengthDelimited() throws SnapshotException {
        length = varint();
        long start = at;
        advance(length);
        return start;
    }

    private void advance(long count) throws SnapshotException {
        if (count < 0 || count > end - at) {
            throw new SnapshotException(
                    kind,
                    at,
                    "protobuf field has %s bytes, but only %d remain"
                            .formatted(Long.toUnsignedString(count), end - at));
        }
        at += count;
    }

    /// Reads eight bytes at once if possible. Most varints are short and not at the end of the
    /// message.
    private long varint() throws SnapshotException {
        if (end - at >= Long.BYTES) {
            long word = bytes.longAt(at);
            if ((word & 0x80) == 0) {
                at++;
                return word & 0x7F;
            }
            long stops = ~word & CONTINUED;
            if (stops != 0) {
                at += (Long.numberOfTrailingZeros(stops) >>> 3) + 1;
                return joined(word & (stops ^ (stops - 1)) & ~CONTINUED);
            }
        }
        return varintByBytes();
    }

    /// Packs the low seven bits of each byte together.
    private static long joined(long sevens) {
        long pairs = (sevens & 0x007F_007F_007F_007FL) | ((sevens & 0x7F00_7F00_7F00_7F00L) >>> 1);
        long fours = (pairs & 0x3FFF_0000_3FFFL) | ((pairs & 0x3FFF_0000_3FFF_0000L) >>> 2);
        return (fours & 0x0FFF_FFFFL) | ((fours & 0x0FFF_FFFF_0000_0000L) >>> 4);
    }

    private long varintByBytes() throws SnapshotException {
        long value = 0;
        for (int shift = 0; shift <= VARINT_BITS_MAX; shift += 7) {
            if (at == end) {
                throw new SnapshotException(kind, at, "truncated protobuf varint");
            }
            int next = bytes.unsignedByte(at++);
            value |= (long) (next & 0x7F) << shift;
            if (next < 0x80) {
                return value;
            }
        }
        throw new SnapshotException(kind, at, "protobuf varint exceeds 64 bits");
    }
}
