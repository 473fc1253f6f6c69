package dev.quorate.backup.snapshot.bolt;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/// Reads numbers and byte ranges from a mapped file, or from other memory with the same layout. All
/// reads are unaligned, because inline pages can start anywhere.
///
/// Bulk operations copy to the heap first. If a mapped file is truncated, a plain read throws a
/// catchable `InternalError`, but the same fault in the JVM's checksum intrinsics would crash the
/// process.
public final class FileBytes {

    private static final ValueLayout.OfByte BYTE = ValueLayout.JAVA_BYTE;
    private static final ValueLayout.OfShort SHORT =
            ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    private static final ValueLayout.OfInt INT =
            ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    private static final ValueLayout.OfLong LONG =
            ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
    private static final ValueLayout.OfLong BIG_ENDIAN_LONG =
            ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

    private static final int CACHE_LINE_BYTES = 64;

    private final MemorySegment segment;

    /// Write-only. Prevents the JIT compiler from eliminating the reads in [#prefetch].
    long fetched;

    public FileBytes(MemorySegment segment) {
        this.segment = segment;
    }

    public static FileBytes of(byte[] array) {
        return new FileBytes(MemorySegment.ofArray(array));
    }

    public long length() {
        return segment.byteSize();
    }

    public int unsignedByte(long offset) {
        return segment.get(BYTE, offset) & 0xFF;
    }

    int unsignedShort(long offset) {
        return segment.get(SHORT, offset) & 0xFFFF;
    }

    long unsignedInt(long offset) {
        return segment.get(INT, offset) & 0xFFFF_FFFFL;
    }

    public long longAt(long offset) {
        return segment.get(LONG, offset);
    }

    public long bigEndianLong(long offset) {
        return segment.get(BIG_ENDIAN_LONG, offset);
    }

    /// Prefetches a range into the CPU cache, so that later scattered reads do not each wait for
    /// memory.
    void prefetch(long from, long to) {
        long sum = 0;
        for (long at = from; at + Long.BYTES <= to; at += CACHE_LINE_BYTES) {
            sum ^= longAt(at);
        }
        fetched = sum;
    }

    /// Compares two ranges in bbolt's key order: by unsigned bytes, with a prefix first.
    int compare(long left, long leftLength, long right, long rightLength) {
        return compare(left, leftLength, this, right, rightLength);
    }

    /// Compares a range with one in other memory.
    public int compare(long left, long leftLength, FileBytes other, long right, long rightLength) {
        long common = Math.min(leftLength, rightLength);
        long at = 0;
        for (; at + Long.BYTES <= common; at += Long.BYTES) {
            long leftWord = bigEndianLong(left + at);
            long rightWord = other.bigEndianLong(right + at);
            if (leftWord != rightWord) {
                return Long.compareUnsigned(leftWord, rightWord);
            }
        }
        for (; at < common; at++) {
            int difference = unsignedByte(left + at) - other.unsignedByte(right + at);
            if (difference != 0) {
                return difference;
            }
        }
        return Long.compare(leftLength, rightLength);
    }

    public void copy(long offset, byte[] target, int targetOffset, int length) {
        MemorySegment.copy(segment, BYTE, offset, target, targetOffset, length);
    }

    void copy(long offset, MemorySegment target, long targetOffset, long length) {
        MemorySegment.copy(segment, offset, target, targetOffset, length);
    }

    public MemorySegment slice(long offset, long length) {
        return segment.asSlice(offset, length);
    }

    public byte[] copy(long offset, int length) {
        var target = new byte[length];
        copy(offset, target, 0, length);
        return target;
    }

    /// Converts a fault in the mapping, caused by truncation during the read, to a
    /// [SnapshotException].
    ///
    /// @throws InternalError the given error, if it has another cause
    public static SnapshotException truncated(InternalError error) {
        var message = error.getMessage();
        if (message == null || !message.contains("unsafe memory access")) {
            throw error;
        }
        return new SnapshotException(
                Corruption.Kind.CHANGED_WHILE_READ,
                0,
                "the file was truncated while it was being read",
                error);
    }
}
