package dev.quorate.backup.snapshot.bolt;

import dev.quorate.Text;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/// An off-heap set of non-negative numbers, with one bit per number.
public final class OffHeapBitSet {

    private final MemorySegment words;
    private boolean empty = true;

    public OffHeapBitSet(Arena arena, long numbers) throws SnapshotException {
        long wordCount = (numbers + Long.SIZE - 1) / Long.SIZE;
        try {
            words = arena.allocate(ValueLayout.JAVA_LONG, wordCount);
        } catch (OutOfMemoryError e) {
            throw new SnapshotException(
                    Corruption.Kind.MEMORY_EXHAUSTED,
                    0,
                    "cannot allocate a set of %d numbers: it needs %s of off-heap memory"
                            .formatted(numbers, Text.size(wordCount * Long.BYTES)),
                    e);
        }
    }

    /// Adds a number and returns whether it was absent.
    public boolean add(long number) {
        long index = number / Long.SIZE;
        empty = false;
        long word = words.getAtIndex(ValueLayout.JAVA_LONG, index);
        long bit = 1L << number;
        words.setAtIndex(ValueLayout.JAVA_LONG, index, word | bit);
        return (word & bit) == 0;
    }

    public long size() {
        long size = 0;
        for (long at = 0; at < words.byteSize(); at += Long.BYTES) {
            size += Long.bitCount(words.get(ValueLayout.JAVA_LONG, at));
        }
        return size;
    }

    public boolean isEmpty() {
        return empty;
    }

    public boolean contains(long number) {
        long word = words.getAtIndex(ValueLayout.JAVA_LONG, number / Long.SIZE);
        return (word & (1L << number)) != 0;
    }
}
