package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.Text;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.SnapshotException;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/// An off-heap map from longs to longs, using open addressing with 16-byte slots and a load factor
/// of at most 1/2. Keys are not hashed again, so they should already be hashes.
public final class LongTable implements AutoCloseable {

    private static final int SLOT_LONGS = 2;
    private static final long SLOTS_START = 1L << 10;

    /// Marks an empty slot. Key 0 is stored as 1.
    private static final long EMPTY = 0;

    private Arena arena = Arena.ofConfined();
    private MemorySegment slots;
    private long mask = SLOTS_START - 1;
    private long size;

    public LongTable() {
        slots = arena.allocate(ValueLayout.JAVA_LONG, SLOTS_START * SLOT_LONGS);
    }

    public boolean isEmpty() {
        return size == 0;
    }

    public void put(long key, long value) throws SnapshotException {
        long slot = find(key);
        if (at(slot, 0) == EMPTY) {
            size++;
            set(slot, normal(key), value);
            if (size > mask / 2) {
                grow();
            }
        } else {
            set(slot, normal(key), value);
        }
    }

    public long get(long key, long absent) {
        long slot = find(key);
        return at(slot, 0) == EMPTY ? absent : at(slot, 1);
    }

    /// Changes the value of a key if it is present.
    public void replace(long key, long value) {
        long slot = find(key);
        if (at(slot, 0) != EMPTY) {
            set(slot, normal(key), value);
        }
    }

    /// Removes a key if it is present.
    void remove(long key) {
        long hole = find(key);
        if (at(hole, 0) == EMPTY) {
            return;
        }
        // A search stops at an empty slot, so the keys that were displaced past it move back.
        for (long slot = (hole + 1) & mask; at(slot, 0) != EMPTY; slot = (slot + 1) & mask) {
            long displacement = (slot - at(slot, 0)) & mask;
            if (displacement >= ((slot - hole) & mask)) {
                set(hole, at(slot, 0), at(slot, 1));
                hole = slot;
            }
        }
        set(hole, EMPTY, 0);
        size--;
    }

    public void forEach(Visitor visitor) throws SnapshotException {
        for (long i = 0; i <= mask; i++) {
            if (at(i, 0) != EMPTY) {
                visitor.visit(at(i, 0), at(i, 1));
            }
        }
    }

    @Override
    public void close() {
        arena.close();
    }

    @SuppressWarnings("MustBeClosedChecker") // close() closes the arena.
    private void grow() throws SnapshotException {
        long oldMask = mask;
        var oldSlots = slots;
        try (var _ = arena) {
            arena = Arena.ofConfined();
            slots = allocate((oldMask + 1) * 2);
            mask = oldMask * 2 + 1;
            for (long i = 0; i <= oldMask; i++) {
                long key = oldSlots.getAtIndex(ValueLayout.JAVA_LONG, i * SLOT_LONGS);
                if (key != EMPTY) {
                    set(
                            find(key),
                            key,
                            oldSlots.getAtIndex(ValueLayout.JAVA_LONG, i * SLOT_LONGS + 1));
                }
            }
        }
    }

    private MemorySegment allocate(long count) throws SnapshotException {
        try {
            return arena.allocate(ValueLayout.JAVA_LONG, count * SLOT_LONGS);
        } catch (OutOfMemoryError e) {
            throw new SnapshotException(
                    Corruption.Kind.MEMORY_EXHAUSTED,
                    0,
                    "cannot allocate a table of %d entries: it needs %s of off-heap memory"
                            .formatted(size, Text.size(count * SLOT_LONGS * Long.BYTES)),
                    e);
        }
    }

    private long find(long key) {
        long wanted = normal(key);
        long slot = wanted & mask;
        for (long found = at(slot, 0); found != EMPTY && found != wanted; found = at(slot, 0)) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    private static long normal(long key) {
        return key == EMPTY ? 1 : key;
    }

    private long at(long slot, int part) {
        return slots.getAtIndex(ValueLayout.JAVA_LONG, slot * SLOT_LONGS + part);
    }

    private void set(long slot, long key, long value) {
        slots.setAtIndex(ValueLayout.JAVA_LONG, slot * SLOT_LONGS, key);
        slots.setAtIndex(ValueLayout.JAVA_LONG, slot * SLOT_LONGS + 1, value);
    }

    /// Receives each key and value.
    public interface Visitor {
        void visit(long key, long value) throws SnapshotException;
    }
}
