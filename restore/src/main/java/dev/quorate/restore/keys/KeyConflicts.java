package dev.quorate.restore.keys;

import dev.quorate.backup.inspect.KeyText;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/// Kept keys that a living cluster has with another value. There may be millions: a key is known by
/// its place in the order of the kept ones, and takes 12 bytes.
public final class KeyConflicts {
    private static final int NAMED_MAX = 5;

    private final List<String> named = new ArrayList<>();
    private int[] numbers = new int[16];
    private long[] revisions = new long[16];
    private int size;

    /// @param number above that of all before
    /// @param revision of the key's last change in the cluster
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

    /// The revision of a key's last change in the cluster; empty when it is no conflict.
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

    /// Some of them, as text.
    public List<String> examples() {
        return named.stream().sorted().toList();
    }
}
