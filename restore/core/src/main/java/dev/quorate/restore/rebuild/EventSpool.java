package dev.quorate.restore.rebuild;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCursor;
import dev.quorate.backup.snapshot.mvcc.Event;
import dev.quorate.backup.snapshot.mvcc.EventSource;
import dev.quorate.io.DiskReserve;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.time.Instant;
import java.util.OptionalLong;

/// A local copy of archived changes, so that the rebuild can read them repeatedly after one
/// download. The file is memory-mapped, so heap use stays constant.
public final class EventSpool implements EventSource, AutoCloseable {
    private static final ValueLayout.OfLong LONG =
            ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final ValueLayout.OfInt INT =
            ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

    /// Revision, sub-revision, deletion flag and length.
    private static final long HEAD_BYTES = Long.BYTES + Integer.BYTES + 1 + Integer.BYTES;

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
    public static EventSpool fill(Path file, LogCursor cursor, LineageId lineage, long upTo)
            throws IOException {
        try (var channel = DiskReserve.open(file, CREATE_NEW, READ)) {
            var out =
                    new DataOutputStream(
                            new BufferedOutputStream(
                                    Channels.newOutputStream(channel), BUFFER_BYTES));
            var received = Instant.EPOCH;
            var digest = OptionalLong.empty();
            while (cursor.revision() < upTo && cursor.nextRevision()) {
                for (int sub = 0; cursor.nextEvent(); sub++) {
                    out.writeLong(cursor.revision());
                    out.writeInt(sub);
                    out.writeBoolean(cursor.deletion());
                    out.writeInt(cursor.keyValue().length);
                    out.write(cursor.keyValue());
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
                next = at + HEAD_BYTES + content.get(INT, at + HEAD_BYTES - Integer.BYTES);
            } while (content.get(LONG, at) <= after);
            return true;
        }

        @Override
        public Event event() {
            var deletion = content.get(ValueLayout.JAVA_BYTE, at + Long.BYTES + Integer.BYTES) != 0;
            return new Event(
                    content.get(LONG, at),
                    content.get(INT, at + Long.BYTES),
                    deletion ? Event.Kind.DELETE : Event.Kind.PUT,
                    content.asSlice(at + HEAD_BYTES, next - at - HEAD_BYTES));
        }

        @Override
        public void close() {}
    }
}
