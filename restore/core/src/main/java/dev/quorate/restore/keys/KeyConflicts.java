package dev.quorate.restore.keys;

import dev.quorate.KeyText;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/// The backed-up keys that have a different value in the running cluster. There may be millions, so
/// each is identified by its index in the iteration order and takes 12 bytes.
public final class KeyConflicts {
    private static final int NAMED_MAX = 5;

    private final List<String> named = new ArrayList<>();
    private int[] numbers = new int[16];
    private long[] revisions = new long[16];
    private int size;

    /// @param number the index of the key, higher than all added before
    /// @param revision the key's modification revision in the cluster
    void add(int number, byte[] key, long revision) {
        if (size == numbers.length) {
            numbers = Arrays.copyOf(numbers, 2 * size);
            revisions = Arrays.copyOf(revisions, 2 * size);
        }
        numbers[size] = number;
        revisions[size++] = revision;
        if (named.size() < NAMED_MAX) {
            named.add(KeyText.of(key));
        }
    }

    /// Returns the key's modification revision in the cluster; empty if the key is not a conflict.
    OptionalLong revision(int number) {
        int at = Arrays.binarySearch(numbers, 0, size, number);
        return at < 0 ? OptionalLong.empty() : OptionalLong.of(revisions[at]);
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /// Returns the names of a few conflicting keys.
    public List<String> examples() {
        return named.stream().sorted().toList();
    }
}
