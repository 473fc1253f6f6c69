package dev.quorate.manager.host;

import dev.quorate.manager.host.HostFacts.Writer;
import dev.quorate.manager.spec.value.MemberId;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Reads the owner and the last index of a member's Raft log from its WAL files. etcd reports them
/// only for a running member, but they are needed to decide whether it may start.
///
/// A segment is named after its sequence number and the index of its first entry. It is a sequence
/// of frames: an 8-byte little-endian length whose highest byte encodes the padding, then a record
/// {1: type, 2: crc, 3: data}. The rest of the file is zero. The second frame of each segment is
/// {1: member, 2: cluster} (`server/storage/wal`, 3.4 to 3.7).
public final class WalReader {
    private static final Pattern SEGMENT = Pattern.compile("[0-9a-f]{16}-([0-9a-f]{16})\\.wal");
    private static final int HEADER_BYTES_MAX = 64;
    private static final int HEAD_BYTES = 256;
    private static final long LENGTH_MASK = 0x00ff_ffff_ffff_ffffL;

    private static final long METADATA = 1;
    private static final long ENTRY = 2;
    private static final long HARD_STATE = 3;
    private static final long SNAPSHOT = 5;

    /// `etcdutl` writes its snapshot in term 1, and a cluster elects its first leader in a later
    /// one.
    private static final long RESTORED_TERM = 1;

    private WalReader() {}

    /// Returns the index of the last entry, or of a snapshot that replaced it. Empty if the WAL is
    /// missing or not recognized.
    public static OptionalLong lastIndex(Path wal) throws IOException {
        var last = lastSegment(wal);
        return last.isEmpty() ? OptionalLong.empty() : OptionalLong.of(lastIndexIn(last.get()));
    }

    /// Returns the member that wrote the WAL. Empty if the WAL is missing or not recognized.
    public static Optional<Writer> writer(Path wal) throws IOException {
        var last = lastSegment(wal);
        return last.isEmpty() ? Optional.empty() : writerOf(last.get());
    }

    private static Optional<Writer> writerOf(Path segment) throws IOException {
        try (var in = Files.newInputStream(segment)) {
            return writer(in.readNBytes(HEAD_BYTES));
        }
    }

    /// Returns the member that wrote a segment, given its first 256 bytes.
    public static Optional<Writer> writer(byte[] start) {
        var head = ByteBuffer.wrap(start).order(ByteOrder.LITTLE_ENDIAN);
        while (head.remaining() > Long.BYTES) {
            var bytes = (int) Math.min(frameBytes(head.getLong()), head.remaining());
            var record = head.slice(head.position(), bytes);
            if (type(record) == METADATA) {
                var member = number(record, 1, 0);
                var cluster = number(record, 2, 0);
                return member == 0 || cluster == 0
                        ? Optional.empty()
                        : Optional.of(new Writer(new MemberId(member), cluster));
            }
            head.position(head.position() + bytes);
        }
        return Optional.empty();
    }

    /// Returns the newest segment, if any.
    public static Optional<Path> lastSegment(Path wal) throws IOException {
        try (Stream<Path> files = Files.list(wal)) {
            return files.filter(file -> SEGMENT.matcher(name(file)).matches())
                    .max(java.util.Comparator.comparing(WalReader::name));
        }
    }

    private static String name(Path file) {
        return Objects.toString(file.getFileName());
    }

    private static long firstIndex(Path segment) {
        var matcher = SEGMENT.matcher(name(segment));
        if (!matcher.matches()) {
            throw new IllegalArgumentException(segment + " is not a WAL segment");
        }
        return Long.parseUnsignedLong(matcher.group(1), 16);
    }

    /// Returns the last index in a segment. For a segment without entries, that is the last index
    /// of the previous one.
    public static long lastIndexIn(Path segment) throws IOException {
        var last = Math.max(0, firstIndex(segment) - 1);
        try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(segment)))) {
            while (true) {
                var field = Long.reverseBytes(in.readLong());
                if (field == 0) {
                    return last;
                }
                var bytes = frameBytes(field);
                var header = in.readNBytes((int) Math.min(bytes, HEADER_BYTES_MAX));
                last = after(last, ByteBuffer.wrap(header));
                in.skipNBytes(bytes - header.length);
            }
        } catch (EOFException end) {
            return last;
        }
    }

    /// Returns the last index of a log, given the start of its first and only segment. Empty if the
    /// log continues after these bytes.
    public static OptionalLong lastIndexOfShortLog(byte[] start) {
        var frames = ByteBuffer.wrap(start).order(ByteOrder.LITTLE_ENDIAN);
        long last = 0;
        while (frames.remaining() >= Long.BYTES) {
            long bytes = frameBytes(frames.getLong());
            if (bytes == 0) {
                return OptionalLong.of(last);
            }
            if (bytes > frames.remaining()) {
                break;
            }
            last = after(last, frames.slice(frames.position(), (int) bytes));
            frames.position(frames.position() + (int) bytes);
        }
        return OptionalLong.empty();
    }

    /// Returns whether a log has at most the entries of a bootstrap, given the start of its first
    /// segment. Those have term 1 (`Bootstrap` in `raft/bootstrap.go`, 3.6), and every leader has a
    /// later one.
    public static boolean blank(byte[] start) {
        List<ByteBuffer> records = records(start);
        return !records.isEmpty() && records.stream().noneMatch(WalReader::isBeyondBootstrap);
    }

    private static boolean isBeyondBootstrap(ByteBuffer record) {
        long type = type(record);
        if (type == ENTRY) {
            return number(record, 2, 0) > 1;
        }
        return type == SNAPSHOT && number(record, 1, 0) > 0;
    }

    /// Returns whether `etcdutl snapshot restore` has created a log, given the start of its first
    /// segment.
    public static boolean restored(byte[] start) {
        return records(start).stream()
                .anyMatch(record ->
                        type(record) == SNAPSHOT && number(record, 2, 0) == RESTORED_TERM);
    }

    /// Returns an index that the log is known to have committed, or 0. It is at least that of the
    /// newest Raft snapshot, because a segment begins with the commit index at the end of the
    /// previous one.
    ///
    /// A client's value can look like a snapshot record. The result is then too high, which can
    /// only prevent a repair.
    ///
    /// @param samples the output of `sample_log` in `files.sh`
    /// @throws IllegalArgumentException if that is not Base64
    public static long committedIndex(String samples) {
        long index = 0;
        for (String sample : samples.split(" ", -1)) {
            for (ByteBuffer record : records(Base64.getDecoder().decode(sample))) {
                long type = type(record);
                if (type == SNAPSHOT) {
                    index = Math.max(index, number(record, 1, 0));
                } else if (type == HARD_STATE) {
                    index = Math.max(index, number(record, 3, 0));
                }
            }
        }
        return index;
    }

    /// Returns the complete records in a part of a segment that begins with a frame.
    private static List<ByteBuffer> records(byte[] part) {
        var frames = ByteBuffer.wrap(part).order(ByteOrder.LITTLE_ENDIAN);
        var records = new ArrayList<ByteBuffer>();
        while (frames.remaining() >= Long.BYTES) {
            long bytes = frameBytes(frames.getLong());
            if (bytes == 0 || bytes > frames.remaining()) {
                break;
            }
            records.add(frames.slice(frames.position(), (int) bytes));
            frames.position(frames.position() + (int) bytes);
        }
        return records;
    }

    private static long frameBytes(long field) {
        var padding = field < 0 ? (field >>> 56) & 0x7 : 0;
        return (field & LENGTH_MASK) + padding;
    }

    private static long after(long last, ByteBuffer record) {
        var type = type(record);
        if (type == ENTRY) {
            return number(record, 3, last);
        }
        return type == SNAPSHOT ? Math.max(last, number(record, 1, last)) : last;
    }

    /// Returns the record's type, or 0 if unknown, and advances the buffer to its data.
    private static long type(ByteBuffer record) {
        var type = 0L;
        while (record.remaining() > 1) {
            var tag = record.get();
            switch (tag) {
                case 0x08 -> type = varint(record);
                case 0x10 -> varint(record);
                case 0x1a -> {
                    varint(record);
                    return type;
                }
                default -> {
                    return 0;
                }
            }
        }
        return 0;
    }

    /// Reads a numeric field of the next message. All fields before it must be numeric too.
    private static long number(ByteBuffer message, int field, long otherwise) {
        while (message.remaining() > 1) {
            var tag = message.get();
            if ((tag & 0x7) != 0) {
                return otherwise;
            }
            var value = varint(message);
            if (tag >> 3 == field) {
                return value;
            }
        }
        return otherwise;
    }

    private static long varint(ByteBuffer from) {
        var value = 0L;
        for (var shift = 0; shift < 64 && from.hasRemaining(); shift += 7) {
            var next = from.get();
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
        return value;
    }
}
