package dev.quorate.restore.rescue.read;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;

/// An off-heap list of longs, because a log can have millions of entries.
public final class LongList {

    private static final int CHUNK_LONGS = 8192;

    private final Arena arena;
    private final List<MemorySegment> chunks = new ArrayList<>();
    private int size;

    public LongList(Arena arena) {
        this.arena = arena;
    }

    public int size() {
        return size;
    }

    public void add(long value) {
        if (size == chunks.size() * CHUNK_LONGS) {
            chunks.add(arena.allocate(ValueLayout.JAVA_LONG, CHUNK_LONGS));
        }
        set(size++, value);
    }

    public void set(int at, long value) {
        chunks.get(at / CHUNK_LONGS).setAtIndex(ValueLayout.JAVA_LONG, at % CHUNK_LONGS, value);
    }

    public long get(int at) {
        return chunks.get(at / CHUNK_LONGS).getAtIndex(ValueLayout.JAVA_LONG, at % CHUNK_LONGS);
    }

    public void truncate(int newSize) {
        size = Math.min(size, newSize);
    }

    /// Returns how many values of an ascending list are at most `value`.
    public int countUpTo(long value) {
        int low = 0;
        for (int high = size; low < high; ) {
            int middle = (low + high) >>> 1;
            if (get(middle) <= value) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
