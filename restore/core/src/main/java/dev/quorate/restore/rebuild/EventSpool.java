package dev.quorate.restore.rebuild;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCursor;
import dev.quorate.backup.snapshot.mvcc.EncodedKeyValue;
import dev.quorate.backup.snapshot.mvcc.Event;
import dev.quorate.backup.snapshot.mvcc.EventSource;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.io.DiskReserve;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/// A local copy of archived changes, so that the rebuild can read them repeatedly after one
/// download. The file is memory-mapped, so heap use stays constant.
///
/// Of a value that is not selected, it keeps only the length and a checksum. That is enough to
/// compare the changes with the cluster's HashKV.
public final class EventSpool implements EventSource, AutoCloseable {
    private static final ValueLayout.OfLong LONG =
            ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final ValueLayout.OfInt INT =
            ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

    /// Where the fields of a change begin. The revision comes first, and the `KeyValue` last.
    private static final int SUB_AT = Long.BYTES;

    private static final int DELETION_AT = SUB_AT + Integer.BYTES;
    private static final int OMITTED_BYTES_AT = DELETION_AT + 1;
    private static final int OMITTED_CRC_AT = OMITTED_BYTES_AT + Integer.BYTES;
    private static final int LENGTH_AT = OMITTED_CRC_AT + Integer.BYTES;
    private static final int HEAD_BYTES = LENGTH_AT + Integer.BYTES;

    private static final int BUFFER_BYTES = 256 << 10;

    private final Arena arena;
    private final MemorySegment content;
    private final Instant received;
    private final OptionalLong digest;

    private EventSpool(Arena arena, MemorySegment content, Instant received, OptionalLong digest) {
        this.digest = digest;
        this.arena = arena;
        this.content = content;
        this.received = received;
    }

    /// Copies all changes up to a revision. Leaves the cursor at the end of that segment, so that
    /// it has the leases of all copied changes.
    ///
    /// @param file created with mode 0600; the caller deletes it
    /// @param cursor positioned after the snapshot's revision
    /// @throws OperatorException [Failure#MISMATCH] if the archive ends before the revision
    @SuppressWarnings("MustBeClosedChecker") // close() closes the arena.
    public static EventSpool fill(
            Path file, LogCursor cursor, LineageId lineage, long upTo, KeyFilter selected)
            throws IOException {
        try (var channel = DiskReserve.open(file, CREATE_NEW, READ)) {
            var out = new Writing(channel, selected);
            var received = Instant.EPOCH;
            var digest = OptionalLong.empty();
            while (cursor.revision() < upTo && cursor.nextRevision()) {
                for (int sub = 0; cursor.nextEvent(); sub++) {
                    out.add(cursor, sub);
                }
                received = cursor.notAfter();
                digest = cursor.digest();
            }
            if (cursor.revision() < upTo) {
                throw ends(cursor, lineage, upTo);
            }
            cursor.finishSegment();
            out.flush();
            var arena = Arena.ofShared();
            return new EventSpool(
                    arena,
                    channel.map(MapMode.READ_ONLY, 0, channel.size(), arena),
                    received,
                    digest);
        }
    }

    private static OperatorException ends(LogCursor cursor, LineageId lineage, long upTo) {
        return ErrorCode.SEGMENT_DAMAGED.error(
                "cannot restore revision %2$d: the archive is unreadable from revision %1$d: %3$s"
                        .formatted(
                                cursor.revision() + 1,
                                upTo,
                                cursor.unusable().stream()
                                        .map(object -> object.key() + " " + object.reason())
                                        .findFirst()
                                        .orElse("segments are missing")),
                "No data was restored.",
                Remedy.check(
                        "restore the last readable revision with --to-revision %s@%s"
                                .formatted(lineage, cursor.revision())));
    }

    /// Returns the keyspace digest that the archiver recorded after the last change.
    OptionalLong digest() {
        return digest;
    }

    /// Returns the time when the archiver received the last change.
    Instant received() {
        return received;
    }

    @Override
    public Cursor after(long revision) {
        return new Reading(revision);
    }

    @Override
    public void close() {
        arena.close();
    }

    private static final class Writing {
        private final FileChannel channel;
        private final KeyFilter selected;
        private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        private final CRC32C checksum = new CRC32C();

        Writing(FileChannel channel, KeyFilter selected) {
            this.channel = channel;
            this.selected = selected;
        }

        void add(LogCursor cursor, int sub) throws IOException {
            EncodedKeyValue event = cursor.event();
            ByteBuffer bytes = event.bytes();
            int length = bytes.remaining();
            int kept = isSelected(event) ? length : event.bytesBeforeValue();
            checksum.reset();
            checksum.update(bytes.array(), bytes.position() + kept, length - kept);

            if (buffer.remaining() < HEAD_BYTES + kept) {
                flush();
            }
            buffer.putLong(cursor.revision())
                    .putInt(sub)
                    .put((byte) (cursor.deletion() ? 1 : 0))
                    .putInt(length - kept)
                    .putInt((int) checksum.getValue())
                    .putInt(kept);
            bytes.limit(bytes.position() + kept);
            if (kept <= buffer.remaining()) {
                buffer.put(bytes);
            } else {
                flush();
                write(bytes);
            }
        }

        private boolean isSelected(EncodedKeyValue event) throws IOException {
            return selected.equals(KeyFilter.ALL) || selected.contains(event.key());
        }

        void flush() throws IOException {
            write(buffer.flip());
            buffer.clear();
        }

        private void write(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        }
    }

    private final class Reading implements Cursor {
        private final long after;
        private long next;
        private long at;

        Reading(long after) {
            this.after = after;
        }

        @Override
        public boolean next() {
            do {
                at = next;
                if (at >= content.byteSize()) {
                    return false;
                }
                next = at + HEAD_BYTES + content.get(INT, at + LENGTH_AT);
            } while (content.get(LONG, at) <= after);
            return true;
        }

        @Override
        public Event event() {
            var deletion = content.get(ValueLayout.JAVA_BYTE, at + DELETION_AT) != 0;
            return new Event(
                    content.get(LONG, at),
                    content.get(INT, at + SUB_AT),
                    deletion ? Event.Kind.DELETE : Event.Kind.PUT,
                    content.asSlice(at + HEAD_BYTES, next - at - HEAD_BYTES),
                    new Event.Omitted(
                            content.get(INT, at + OMITTED_BYTES_AT),
                            content.get(INT, at + OMITTED_CRC_AT)));
        }

        @Override
        public void close() {}
    }
}
