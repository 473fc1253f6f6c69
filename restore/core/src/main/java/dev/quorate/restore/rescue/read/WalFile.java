package dev.quorate.restore.rescue.read;

import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.io.DiskReserve;

import org.jspecify.annotations.Nullable;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.zip.CRC32C;

/// Iterates over the records of one log file whose checksums are right (`wal/decoder.go`, the same
/// in etcd 3.4 to 3.7).
///
/// A record stores the running CRC-32C of all data so far, so it can be checked against its
/// predecessor alone. After damage, reading resumes at the first record that passes this check.
public final class WalFile {

    static final int METADATA = 1;
    static final int ENTRY = 2;
    static final int HARD_STATE = 3;
    static final int CHECKSUM = 4;
    static final int SNAPSHOT = 5;

    private static final int WORD = Long.BYTES;
    private static final int SECTOR_BYTES = 512;
    private static final int LENGTH_BITS = 56;
    private static final long RECORD_BYTES_MAX = 128 << 20;
    private static final int POLYNOMIAL = 0x82F63B78;

    /// The cost of a failed attempt to resume, in addition to the bytes that it has checked.
    private static final int ATTEMPT_BYTES = 4096;

    /// @param end the offset of the next frame
    record Frame(long offset, long end, int type, int checksum, Bytes data) {}

    private final FileBytes bytes;

    /// Limits the work on a crafted file, in which every word could begin a large record.
    private long searchBytesLeft;

    private @Nullable Frame last;
    private long end;
    private boolean skipped;

    WalFile(FileBytes bytes) {
        this.bytes = bytes;
        this.searchBytesLeft = 4 * bytes.length() + (16 << 20);
    }

    /// Returns the next valid record, or null if there is none.
    @Nullable Frame next() throws IOException {
        var frame = frame(bytes, end);
        skipped = frame == null || !(last == null ? frame.type == CHECKSUM : follows(last, frame));
        for (long at = end; skipped; at += WORD) {
            if (at + WORD > bytes.length() || searchBytesLeft < 0) {
                return null;
            }
            if (!beginsFrame(bytes, at)) {
                continue;
            }
            var damaged = frame(bytes, at);
            frame = damaged == null ? null : frame(bytes, damaged.end);
            if (damaged != null && frame != null && follows(damaged, frame)) {
                break;
            }
            searchBytesLeft -= ATTEMPT_BYTES + (frame == null ? 0 : frame.data.length());
            searchBytesLeft -= Math.min(bytes.longAt(at) & RECORD_BYTES_MAX - 1, 1 << 20);
        }
        last = frame;
        end = frame == null ? end : frame.end;
        return frame;
    }

    /// Returns whether damaged bytes precede the record that [#next] has just returned.
    boolean skipped() {
        return skipped;
    }

    /// Returns whether only preallocated zeros follow the last valid record.
    boolean restIsEmpty() {
        long at = end;
        while (at + WORD <= bytes.length() && bytes.longAt(at) == 0) {
            at += WORD;
        }
        return at == bytes.length();
    }

    /// Returns whether an invalid frame was only partly written: the file ends within it, or one of
    /// its sectors has only zeros (`wal/decoder.go`, isTornEntry).
    static boolean tornAt(FileBytes bytes, long at) {
        if (at + WORD > bytes.length() || bytes.longAt(at) == 0) {
            return true;
        }
        long length = bytes.longAt(at) & (1L << LENGTH_BITS) - 1;
        if (length > RECORD_BYTES_MAX) {
            return false;
        }
        long next = at + WORD + length + (-length & 7);
        if (next > bytes.length()) {
            return true;
        }
        boolean zeros = true;
        for (long word = at + WORD; word < next; word += WORD) {
            zeros &= bytes.longAt(word) == 0;
            if ((word + WORD) % SECTOR_BYTES == 0 || word + WORD == next) {
                if (zeros) {
                    return true;
                }
                zeros = true;
            }
        }
        return false;
    }

    private static boolean follows(Frame previous, Frame frame) throws IOException {
        return checksum(previous.checksum, frame.data) == frame.checksum;
    }

    /// Returns whether a frame seems to begin at this offset. Every record begins with its type and
    /// the tag of its checksum.
    private static boolean beginsFrame(FileBytes bytes, long at) {
        return at + 2 * WORD <= bytes.length() && (bytes.longAt(at + WORD) & 0xFFF8FF) == 0x100008;
    }

    /// Decodes a frame without checking its checksum.
    static @Nullable Frame frame(FileBytes bytes, long at) {
        if (!beginsFrame(bytes, at)) {
            return null;
        }
        long length = bytes.longAt(at) & (1L << LENGTH_BITS) - 1;
        long next = at + WORD + length + (-length & 7);
        if (length > RECORD_BYTES_MAX || next > bytes.length()) {
            return null;
        }
        var record = new Message(new Bytes(bytes, at + WORD, length));
        long type = record.number(1);
        return type < METADATA || type > SNAPSHOT
                ? null
                : new Frame(at, next, (int) type, (int) record.number(2), record.bytes(3));
    }

    /// Continues a CRC-32C. The JDK's cannot be given a start value, so four bytes that lead to
    /// that value are hashed first.
    static int checksum(int previous, Bytes... data) throws IOException {
        int state = ~previous;
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            state = state < 0 ? (state ^ POLYNOMIAL) << 1 | 1 : state << 1;
        }
        var checksum = new CRC32C();
        checksum.update(ByteBuffer.allocate(4).putInt(Integer.reverseBytes(~state)).array());
        for (var part : data) {
            part.writeTo(checksum::update);
        }
        return (int) checksum.getValue();
    }

    /// Appends committed requests to the log that `etcdutl snapshot restore` has written. They get
    /// term 1 and the next indexes.
    public static void append(Path file, Iterator<Bytes> requests) throws IOException {
        try (var arena = Arena.ofConfined();
                var channel = DiskReserve.open(file)) {
            var existing = new WalFile(Database.map(file, arena));
            long index = 0;
            int checksum = 0;
            for (var frame = existing.next(); frame != null; frame = existing.next()) {
                index += frame.type == ENTRY ? 1 : 0;
                checksum = frame.checksum;
            }
            var out =
                    new BufferedOutputStream(
                            Channels.newOutputStream(channel.position(existing.end)), 1 << 20);
            while (requests.hasNext()) {
                var request = requests.next();
                var entry = new Message.Writer().number(2, 1).number(3, ++index);
                checksum = write(out, ENTRY, checksum, entry.header(4, request.length()), request);
            }
            var state = new Message.Writer().number(1, 1).number(3, index);
            write(out, HARD_STATE, checksum, state, Bytes.EMPTY);
            out.flush();
        }
    }

    /// Appends a HardState with a higher term and no vote to the log that `etcdutl snapshot
    /// restore` has written, and syncs it. Raft writes the same record when it learns of a later
    /// term (`becomeFollower` in `raft.go`). etcd starts with the last one (`ReadAll` in
    /// `wal/wal.go`).
    ///
    /// @throws IOException if the log does not end in valid records that include a commit index
    public static void raiseTerm(Path file, long term) throws IOException {
        try (var arena = Arena.ofConfined();
                var channel = DiskReserve.open(file)) {
            var existing = new WalFile(Database.map(file, arena));
            long commit = 0;
            int checksum = 0;
            for (var frame = existing.next(); frame != null; frame = existing.next()) {
                if (frame.type == HARD_STATE) {
                    commit = new Message(frame.data).number(3);
                }
                checksum = frame.checksum;
            }
            if (commit == 0 || !existing.restIsEmpty()) {
                throw new IOException(
                        "cannot set the Raft term in %s: unknown format".formatted(file));
            }
            var state = new Message.Writer().number(1, term).number(3, commit);
            OutputStream out = Channels.newOutputStream(channel.position(existing.end));
            write(out, HARD_STATE, checksum, state, Bytes.EMPTY);
            channel.force(true);
        }
    }

    /// Writes a record whose data consists of two parts, and returns its checksum.
    static int write(OutputStream out, int type, int previous, Message.Writer head, Bytes rest)
            throws IOException {
        var start = head.toArray();
        int checksum = checksum(previous, Bytes.of(start), rest);
        var record =
                new Message.Writer()
                        .number(1, type)
                        .always(2, Integer.toUnsignedLong(checksum))
                        .header(3, start.length + rest.length())
                        .toArray();
        long length = record.length + start.length + rest.length();
        long padding = -length & 7;
        long word = padding == 0 ? length : length | (0x80 | padding) << LENGTH_BITS;
        out.write(ByteBuffer.allocate(WORD).order(ByteOrder.LITTLE_ENDIAN).putLong(word).array());
        out.write(record);
        out.write(start);
        rest.writeTo(out::write);
        out.write(new byte[(int) padding]);
        return checksum;
    }
}
