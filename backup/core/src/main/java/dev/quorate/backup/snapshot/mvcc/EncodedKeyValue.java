package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;

import java.nio.ByteBuffer;
import java.util.Arrays;

/// An `mvccpb.KeyValue` in a reader's buffer. Its parts are copied only on request. One instance
/// serves all events, so it is valid only until the reader advances.
public final class EncodedKeyValue {
    private byte[] array = new byte[0];
    private KeyValueFields fields = new KeyValueFields(FileBytes.of(array));
    private int offset;
    private int length;
    private boolean parsed;

    @SuppressWarnings("ReferenceEquality") // The fields refer to one array, whatever it holds.
    public void moveTo(byte[] buffer, int start, int bytes) {
        if (buffer != array) {
            array = buffer;
            fields = new KeyValueFields(FileBytes.of(buffer));
        }
        offset = start;
        length = bytes;
        parsed = false;
    }

    /// Returns a view of the encoded bytes.
    public ByteBuffer bytes() {
        return ByteBuffer.wrap(array, offset, length);
    }

    /// Returns a copy of the encoded bytes.
    public byte[] toArray() {
        return copy(offset, length);
    }

    /// @throws SnapshotException if the message is malformed
    public byte[] key() throws SnapshotException {
        parse();
        return copy(fields.keyOffset, fields.keyLength);
    }

    public int valueLength() throws SnapshotException {
        parse();
        return (int) fields.valueLength;
    }

    /// Returns the number of bytes before the value. They are a valid put, because etcd writes the
    /// key, the revisions and the version first (`api/mvccpb/kv.proto`). Without a value, these are
    /// all bytes.
    public int bytesBeforeValue() throws SnapshotException {
        parse();
        return fields.valueLength == 0 ? length : (int) (fields.valueFieldOffset - offset);
    }

    public KeyValue decode() throws SnapshotException {
        parse();
        return withValue(copy(fields.valueOffset, fields.valueLength));
    }

    /// Like [#decode], with an empty value.
    public KeyValue decodeWithoutValue() throws SnapshotException {
        return withValue(new byte[0]);
    }

    private KeyValue withValue(byte[] value) throws SnapshotException {
        byte[] key = key();
        return new KeyValue(
                key,
                fields.createRevision,
                fields.modRevision,
                fields.version,
                value,
                fields.lease);
    }

    private void parse() throws SnapshotException {
        if (!parsed) {
            fields.read(offset, length);
            parsed = true;
        }
    }

    private byte[] copy(long from, long bytes) {
        return Arrays.copyOfRange(array, (int) from, (int) (from + bytes));
    }
}
