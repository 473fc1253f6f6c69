package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.Text;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.OffHeapBitSet;
import dev.quorate.backup.snapshot.bolt.SnapshotException;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/// Maps each key to the position of its newest entry so far. It is an off-heap open-addressing
/// table with 16-byte slots and a load factor of at most 3/4, so it uses 21 to 43 bytes per key
/// (50% more while it grows).
///
/// Keys are identified by an 83-bit hash alone, because reading them from the file would dominate
/// the run time with cache misses. For a billion keys the collision probability is below 10^-7. The
/// hash is seeded, so collisions cannot be crafted.
public final class KeyIndex implements AutoCloseable {

    /// A key's state before an entry was recorded.
    enum PreviousState {
        UNKNOWN,
        LIVE,
        DELETED
    }

    /// Receives each key's previous state.
    interface Observer {
        /// @param batchPosition the entry's position in its batch, below [#BATCH]
        void found(int batchPosition, PreviousState before);
    }

    private static final int ORDINAL_BITS = 44;
    private static final long ORDINAL_MASK = (1L << ORDINAL_BITS) - 1;
    private static final long TOMBSTONE_BIT = 1L << ORDINAL_BITS;
    private static final int TAG_SHIFT = ORDINAL_BITS + 1;

    /// The largest file whose entries can all be numbered.
    public static final long FILE_BYTES_MAX = ORDINAL_MASK;

    private static final int SLOT_LONGS = 2;
    private static final long SLOTS_START = 1L << 10;

    /// The number of entries that are looked up together.
    static final int BATCH = 32;

    private final KeyHash keyHash;
    private final Observer observer;
    private final long[] hashes = new long[BATCH];
    private final long[] contents = new long[BATCH];
    private Arena arena = Arena.ofConfined();
    private MemorySegment slots;
    private long mask = SLOTS_START - 1;
    private long records;
    private long keys;
    private long live;
    private boolean emptyKeyLive;
    private int waiting;

    /// Write-only. Prevents the JIT compiler from eliminating the prefetching reads.
    long touched;

    public KeyIndex(long seed) {
        this(seed, (_, _) -> {});
    }

    /// @param observer called for each entry in order, one batch at a time
    public KeyIndex(long seed, Observer observer) {
        this.observer = observer;
        this.keyHash = new KeyHash(seed);
        this.slots = arena.allocate(ValueLayout.JAVA_LONG, SLOTS_START * SLOT_LONGS);
    }

    /// Records an entry as the newest of its key. Entries must be in revision order and are
    /// numbered from 1.
    public void record(Entry entry) throws SnapshotException {
        keyHash.of(entry);
        records++;
        hashes[waiting] = keyHash.first();
        contents[waiting] =
                keyHash.second() >>> TAG_SHIFT << TAG_SHIFT
                        | (entry.tombstone() ? TOMBSTONE_BIT : 0)
                        | records;
        if (entry.keyLength() == 0) {
            emptyKeyLive = !entry.tombstone();
        }
        waiting++;
        if (waiting == BATCH) {
            flush();
        }
    }

    /// Numbers an entry whose key is of no interest.
    public void skip() {
        records++;
    }

    /// Returns the batch position of the next entry.
    public int batchPosition() {
        return waiting;
    }

    /// Processes the pending batch. All slots are prefetched first, so that their cache misses
    /// overlap.
    public void flush() throws SnapshotException {
        for (int i = 0; i < waiting; i++) {
            touched ^= content(hashes[i] & mask);
        }
        for (int i = 0; i < waiting; i++) {
            observer.found(i, put(hashes[i], contents[i]));
        }
        waiting = 0;
    }

    private PreviousState put(long hash, long content) throws SnapshotException {
        long slot = find(hash, content);
        long found = content(slot);
        var before = PreviousState.UNKNOWN;
        if (found != 0) {
            before = (found & TOMBSTONE_BIT) == 0 ? PreviousState.LIVE : PreviousState.DELETED;
        }
        set(slot, hash, content);
        count((content & TOMBSTONE_BIT) != 0, before);
        return before;
    }

    /// Returns the positions of the puts that are the newest entry of their key.
    public OffHeapBitSet newestPuts(Arena forSet) throws SnapshotException {
        flush();
        var newest = new OffHeapBitSet(forSet, records + 1);
        for (long i = 0; i <= mask; i++) {
            long content = content(i);
            if (content != 0 && (content & TOMBSTONE_BIT) == 0) {
                newest.add(content & ORDINAL_MASK);
            }
        }
        return newest;
    }

    /// Returns the number of keys whose newest entry is a put, including the empty key of a bump
    /// marker. Like [#readable], it requires [#flush] first.
    public long live() {
        return live;
    }

    /// Returns the number of keys that a client can read.
    public long readable() {
        return emptyKeyLive ? live - 1 : live;
    }

    @Override
    public void close() {
        arena.close();
    }

    private void count(boolean tombstone, PreviousState before) throws SnapshotException {
        boolean wasLive = before == PreviousState.LIVE;
        if (wasLive == tombstone) {
            live += wasLive ? -1 : 1;
        }
        if (before == PreviousState.UNKNOWN) {
            keys++;
            if (keys > mask - mask / 4) {
                grow();
            }
        }
    }

    @SuppressWarnings("MustBeClosedChecker") // close() closes the arena.
    private void grow() throws SnapshotException {
        long oldCount = mask + 1;
        var oldSlots = slots;
        try (var _ = arena) {
            arena = Arena.ofConfined();
            slots = allocate(oldCount * 2);
            mask = oldCount * 2 - 1;
            for (long i = 0; i < oldCount; i++) {
                long content = oldSlots.getAtIndex(ValueLayout.JAVA_LONG, i * SLOT_LONGS + 1);
                if (content != 0) {
                    insert(oldSlots.getAtIndex(ValueLayout.JAVA_LONG, i * SLOT_LONGS), content);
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
                    "cannot allocate an index of %d keys: it needs %s of off-heap memory"
                            .formatted(keys, Text.size(count * SLOT_LONGS * Long.BYTES)),
                    e);
        }
    }

    private void insert(long keyHash, long content) {
        long slot = keyHash & mask;
        while (content(slot) != 0) {
            slot = (slot + 1) & mask;
        }
        set(slot, keyHash, content);
    }

    /// Returns a key's slot, or the empty slot where it belongs.
    private long find(long hash, long content) {
        long slot = hash & mask;
        for (long found = content(slot); found != 0; found = content(slot)) {
            if (slots.getAtIndex(ValueLayout.JAVA_LONG, slot * SLOT_LONGS) == hash
                    && (found ^ content) >>> TAG_SHIFT == 0) {
                return slot;
            }
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    private long content(long slot) {
        return slots.getAtIndex(ValueLayout.JAVA_LONG, slot * SLOT_LONGS + 1);
    }

    private void set(long slot, long keyHash, long content) {
        slots.setAtIndex(ValueLayout.JAVA_LONG, slot * SLOT_LONGS, keyHash);
        slots.setAtIndex(ValueLayout.JAVA_LONG, slot * SLOT_LONGS + 1, content);
    }
}
