package dev.quorate.manager.node;

import dev.quorate.manager.spec.value.MemberId;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// The start of the Raft log that etcd creates for a member that joins a cluster (`Create` in
/// `server/storage/wal/wal.go`, 3.4 to 3.7).
///
/// With a log, etcd ignores the `--initial-cluster` flags, and learns its peers from their requests
/// (`bootstrapClusterWithWAL`). So a learner joins with the owner's unchanged settings. The header
/// has no entry, vote or membership. etcd does not document this use; see ADR 3.
public record LogHeader(MemberId member, long clusterId) {
    public static final String SEGMENT = "0000000000000000-0000000000000000.wal";

    /// etcd allocates each segment (`SegmentSizeBytes`). A shorter file would look truncated to a
    /// rescue.
    public static final long SEGMENT_BYTES = 64_000_000;

    private static final int METADATA = 1;
    private static final int CHECKSUM = 4;
    private static final int SNAPSHOT = 5;

    /// The Protocol Buffers tags of the numeric fields 1 and 2, and of a record's data.
    private static final int FIRST_TAG = 0x08;

    private static final int SECOND_TAG = 0x10;
    private static final int DATA_TAG = 0x1a;

    /// Returns three frames: the initial checksum, the IDs, and a snapshot with index and term 0.
    public byte[] bytes() {
        var log = new ByteArrayOutputStream();
        var checksum = new CRC32C();
        log.writeBytes(frame(CHECKSUM, new byte[0], checksum));
        log.writeBytes(frame(METADATA, numbers(member.value(), clusterId), checksum));
        log.writeBytes(frame(SNAPSHOT, numbers(0, 0), checksum));
        return log.toByteArray();
    }

    /// Encodes one record as a frame of the WAL. The highest byte of a frame's length gives its
    /// padding (`encodeFrameSize` in `encoder.go`).
    ///
    /// @param checksum runs over the data of all records
    private static byte[] frame(int type, byte[] data, CRC32C checksum) {
        checksum.update(data);
        var record = new ByteArrayOutputStream();
        record.writeBytes(numbers(type, checksum.getValue()));
        if (data.length > 0) {
            record.write(DATA_TAG);
            writeVarint(record, data.length);
            record.writeBytes(data);
        }
        int padding = Math.floorMod(-record.size(), Long.BYTES);
        long length = record.size();
        if (padding > 0) {
            length |= (0x80L | padding) << 56;
        }
        return ByteBuffer.allocate(Long.BYTES + record.size() + padding)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(length)
                .put(record.toByteArray())
                .array();
    }

    /// Encodes a message with two numbers. etcd writes these fields even if they are zero.
    private static byte[] numbers(long first, long second) {
        var message = new ByteArrayOutputStream();
        message.write(FIRST_TAG);
        writeVarint(message, first);
        message.write(SECOND_TAG);
        writeVarint(message, second);
        return message.toByteArray();
    }

    private static void writeVarint(ByteArrayOutputStream out, long value) {
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            out.write((int) (rest & 0x7f) | 0x80);
            rest >>>= 7;
        }
        out.write((int) rest);
    }
}
