package dev.quorate.restore.rescue.read;

import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.ProtobufReader;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// The fields of a protobuf message that has only varints and bytes, as all of etcd's have. A
/// malformed message has no fields.
public final class Message {

    private static final int FIELDS_MAX = 100_000;

    /// The longs per field: its number, its value or offset, and its length or -1 for a varint.
    private static final int WIDTH = 3;

    private final Bytes source;
    private long[] fields = new long[6 * WIDTH];
    private int end;

    public Message(Bytes source) {
        this.source = source;
        var reader = new ProtobufReader(source.in(), Corruption.Kind.RECORD_INVALID);
        reader.start(source.offset(), source.length());
        try {
            while (end < FIELDS_MAX * WIDTH && reader.next()) {
                fields = end == fields.length ? Arrays.copyOf(fields, 2 * end) : fields;
                boolean bytes = reader.isBytes();
                fields[end++] = reader.field();
                fields[end++] = bytes ? reader.bytes() : reader.number();
                fields[end++] = bytes ? reader.length() : -1;
            }
        } catch (SnapshotException _) {
            end = 0;
        }
    }

    private int find(int field) {
        int at = end - WIDTH;
        while (at >= 0 && fields[at] != field) {
            at -= WIDTH;
        }
        return at;
    }

    public boolean has(int field) {
        return find(field) >= 0;
    }

    int fieldCount() {
        return end / WIDTH;
    }

    /// Returns the highest field number, or 0 if there are no fields.
    int highest() {
        long highest = 0;
        for (int at = 0; at < end; at += WIDTH) {
            highest = Math.max(highest, fields[at]);
        }
        return (int) highest;
    }

    /// Returns a varint, or 0 if it is absent.
    public long number(int field) {
        int at = find(field);
        return at < 0 || fields[at + 2] >= 0 ? 0 : fields[at + 1];
    }

    /// Returns a field of bytes, which is empty if it is absent.
    public Bytes bytes(int field) {
        return bytesAt(find(field));
    }

    private Bytes bytesAt(int at) {
        return at < 0 || fields[at + 2] < 0
                ? Bytes.EMPTY
                : new Bytes(source.in(), fields[at + 1], fields[at + 2]);
    }

    Message message(int field) {
        return new Message(bytes(field));
    }

    List<Bytes> repeated(int field) {
        var all = new ArrayList<Bytes>();
        for (int at = 0; at < end; at += WIDTH) {
            if (fields[at] == field) {
                all.add(bytesAt(at));
            }
        }
        return all;
    }

    /// Encodes a message.
    public static final class Writer {

        private final ByteArrayOutputStream out = new ByteArrayOutputStream();

        /// Writes a number. The value 0 is omitted, as etcd's encoder does for proto3.
        public Writer number(int field, long value) {
            return value == 0 ? this : always(field, value);
        }

        public Writer always(int field, long value) {
            return varint((long) field << 3).varint(value);
        }

        /// Writes bytes, unless they are empty.
        public Writer bytes(int field, byte[] value) {
            if (value.length > 0) {
                header(field, value.length).out.writeBytes(value);
            }
            return this;
        }

        /// Begins the last field, whose content the caller appends.
        Writer header(int field, long length) {
            return varint((long) field << 3 | 2).varint(length);
        }

        private Writer varint(long number) {
            long rest = number;
            for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
                out.write((int) (rest | 0x80));
            }
            out.write((int) rest);
            return this;
        }

        public byte[] toArray() {
            return out.toByteArray();
        }
    }
}
