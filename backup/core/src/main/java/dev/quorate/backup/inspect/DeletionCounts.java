package dev.quorate.backup.inspect;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/// Counts deletions by key in bounded memory. If there are too many keys, it keeps only their
/// beginnings.
final class DeletionCounts {
    /// More than the 257 entries that remain with a length of one byte.
    private static final int ENTRIES_MAX = 512;

    private TreeMap<String, Long> counts = new TreeMap<>();

    /// An entry of this length stands for all keys that begin with it.
    private int length = PathDepth.BYTES_MAX;

    /// Returns the beginning of a key, with one character for each byte.
    static String path(byte[] key) {
        return new String(key, 0, Math.min(key.length, PathDepth.BYTES_MAX), ISO_8859_1);
    }

    /// Returns the path up to the slash before its last segment.
    static String parent(String path) {
        return path.substring(0, path.lastIndexOf('/', path.length() - 2) + 1);
    }

    static String commonPrefix(String one, String other) {
        int end = 0;
        while (end < one.length() && end < other.length() && one.charAt(end) == other.charAt(end)) {
            end++;
        }
        return one.substring(0, end);
    }

    void add(String path, long deletions) {
        counts.merge(shortened(path), deletions, Long::sum);
        while (counts.size() > ENTRIES_MAX) {
            shortenTo(counts.keySet().stream().mapToInt(String::length).max().orElseThrow() - 1);
        }
    }

    void addAll(DeletionCounts other) {
        if (other.length < length) {
            shortenTo(other.length);
        }
        other.counts.forEach(this::add);
    }

    private void shortenTo(int shorter) {
        var longer = counts;
        length = shorter;
        counts = new TreeMap<>();
        longer.forEach((path, deletions) -> counts.merge(shortened(path), deletions, Long::sum));
    }

    private String shortened(String path) {
        return path.substring(0, Math.min(path.length(), length));
    }

    /// Returns false if no key begins with the prefix.
    boolean mayHaveBelow(String prefix) {
        String next = counts.ceilingKey(shortened(prefix));
        return next != null && next.startsWith(shortened(prefix));
    }

    /// Returns the entries that may stand for keys with the prefix.
    SortedMap<String, Long> below(String prefix) {
        String first = shortened(prefix);
        return Collections.unmodifiableSortedMap(counts.subMap(first, first + Character.MAX_VALUE));
    }

    /// Returns an upper bound for the memory that is used.
    long bytes() {
        return counts.size() * (100L + length);
    }
}
