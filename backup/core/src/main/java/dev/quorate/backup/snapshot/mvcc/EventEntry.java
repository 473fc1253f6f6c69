package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.RebuildException.Reason;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/// Converts an event to the entry that etcd stored for it. One instance and its buffer are reused
/// for all events.
final class EventEntry extends Entry implements AutoCloseable {

    private static final ValueLayout.OfLong BIG_ENDIAN_LONG =
            ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final long START_BYTES = 64 * 1024;

    /// Far above etcd's request limit, which is 1.5 MiB by default.
    private static final long EVENT_BYTES_MAX = 256L * 1024 * 1024;

    private static final int FIELD_KEY = 0x0a;
    private static final int VARINT_BYTES_MAX = 5;

    private Arena arena = Arena.ofConfined();
    private MemorySegment memory;
    private FileBytes bytes;
    private KeyValueFields fields;
    private MemorySegment encoded = MemorySegment.NULL;
    private Event.Omitted omitted = Event.Omitted.NOTHING;
    private long main;
    private long sub;
    private boolean tombstone;
    private long dataEnd;

    EventEntry() {
        memory = arena.allocate(START_BYTES);
        bytes = new FileBytes(memory);
        fields = new KeyValueFields(bytes);
    }

    /// @throws RebuildException if etcd could not have produced this event
    void load(Event event) throws RebuildException {
        encoded = event.keyValue();
        omitted = event.omitted();
        main = event.revision();
        sub = event.sub();
        tombstone = event.kind() == Event.Kind.DELETE;
        int name = revisionKeyLength();
        if (encoded.byteSize() > EVENT_BYTES_MAX) {
            throw invalid("too large (%d bytes)".formatted(encoded.byteSize()));
        }
        reserve(name + encoded.byteSize() + 1 + VARINT_BYTES_MAX);
        memory.set(BIG_ENDIAN_LONG, 0, main);
        memory.set(ValueLayout.JAVA_BYTE, Long.BYTES, (byte) '_');
        memory.set(BIG_ENDIAN_LONG, Long.BYTES + 1, sub);
        if (tombstone) {
            memory.set(ValueLayout.JAVA_BYTE, name - 1, (byte) 't');
        }
        MemorySegment.copy(encoded, 0, memory, name, encoded.byteSize());
        dataEnd = name + encoded.byteSize();
        try {
            fields.read(name, encoded.byteSize());
        } catch (SnapshotException e) {
            throw invalid(e.finding().detail());
        }
        if (tombstone) {
            keepOnlyTheKey();
        } else if (!fields.isValidPut(main)) {
            throw invalid(fields.toString());
        }
    }

    /// Encodes a deletion as a record with only its key. A watch reports a deletion with its
    /// revision, but etcd stores only the key.
    private void keepOnlyTheKey() throws RebuildException {
        if (fields.keyLength == 0
                || fields.version != 0
                || fields.valueLength != 0
                || (fields.modRevision != 0 && fields.modRevision != main)) {
            throw invalid(fields.toString());
        }
        var key = bytes.copy(fields.keyOffset, (int) fields.keyLength);
        long at = revisionKeyLength();
        memory.set(ValueLayout.JAVA_BYTE, at++, (byte) FIELD_KEY);
        int rest = key.length;
        for (; rest >= 0x80; rest >>>= 7) {
            memory.set(ValueLayout.JAVA_BYTE, at++, (byte) (rest | 0x80));
        }
        memory.set(ValueLayout.JAVA_BYTE, at++, (byte) rest);
        MemorySegment.copy(key, 0, memory, ValueLayout.JAVA_BYTE, at, key.length);
        fields.onlyKeyAt(at, key.length);
        dataEnd = at + key.length;
    }

    @SuppressWarnings("MustBeClosedChecker") // close() closes the arena.
    private void reserve(long length) {
        if (length <= memory.byteSize()) {
            return;
        }
        try (var _ = arena) {
            arena = Arena.ofConfined();
            memory = arena.allocate(Math.max(length, memory.byteSize() * 2));
            bytes = new FileBytes(memory);
            fields = new KeyValueFields(bytes);
        }
    }

    private RebuildException invalid(String problem) {
        return new RebuildException(
                Reason.EVENT_INVALID,
                "invalid %s event at revision %d.%d: %s"
                        .formatted(tombstone ? "delete" : "put", main, sub, problem));
    }

    @Override
    public FileBytes bytes() {
        return bytes;
    }

    @Override
    MemorySegment source() {
        return encoded;
    }

    @Override
    Event.Omitted omitted() {
        return omitted;
    }

    @Override
    boolean isBufferReused() {
        return true;
    }

    @Override
    public long main() {
        return main;
    }

    @Override
    public long sub() {
        return sub;
    }

    @Override
    public boolean tombstone() {
        return tombstone;
    }

    @Override
    KeyValueFields fields() {
        return fields;
    }

    @Override
    public long dataOffset() {
        return 0;
    }

    @Override
    public long dataEnd() {
        return dataEnd;
    }

    @Override
    public void close() {
        arena.close();
    }
}
