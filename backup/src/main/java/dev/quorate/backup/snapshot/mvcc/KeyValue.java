package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;

import java.nio.ByteBuffer;
import java.util.Arrays;

/// A decoded `mvccpb.KeyValue` from a watch event or a snapshot.
///
/// @param createRevision 0 for a deletion
/// @param version the number of puts since the key was created; 0 for a deletion
/// @param lease the key's lease, or 0
public record KeyValue(
        byte[] key, long createRevision, long modRevision, long version, byte[] value, long lease) {

    /// Each of the six fields has a tag of one byte, and a number or length of at most ten.
    private static final int OVERHEAD_BYTES_MAX = 6 * 11;

    private static final int LENGTH_DELIMITED = 2;

    /// @param encoded the `mvccpb.KeyValue` of a put or deletion
    /// @throws SnapshotException if it is malformed
    public static KeyValue decode(byte[] encoded) throws SnapshotException {
        var bytes = FileBytes.of(encoded);
        var fields = new KeyValueFields(bytes);
        fields.read(0, encoded.length);
        return new KeyValue(
                bytes.copy(fields.keyOffset, (int) fields.keyLength),
                fields.createRevision,
                fields.modRevision,
                fields.version,
                bytes.copy(fields.valueOffset, (int) fields.valueLength),
                fields.lease);
    }

    /// Returns the `mvccpb.KeyValue` that etcd stores for this key. Empty fields are left out.
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(key.length + value.length + OVERHEAD_BYTES_MAX);
        putBytes(out, 1, key);
        putNumber(out, 2, createRevision);
        putNumber(out, 3, modRevision);
        putNumber(out, 4, version);
        putBytes(out, 5, value);
        putNumber(out, 6, lease);
        return Arrays.copyOf(out.array(), out.position());
    }

    private static void putBytes(ByteBuffer out, int field, byte[] bytes) {
        if (bytes.length > 0) {
            putVarint(out, (field << 3) | LENGTH_DELIMITED);
            putVarint(out, bytes.length);
            out.put(bytes);
        }
    }

    private static void putNumber(ByteBuffer out, int field, long number) {
        if (number != 0) {
            putVarint(out, (long) field << 3);
            putVarint(out, number);
        }
    }

    private static void putVarint(ByteBuffer out, long number) {
        long rest = number;
        while ((rest & ~0x7fL) != 0) {
            out.put((byte) (rest | 0x80));
            rest >>>= 7;
        }
        out.put((byte) rest);
    }
}
