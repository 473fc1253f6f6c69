package dev.quorate.backup.snapshot.mvcc;

/// Selects keys by their names, so that a reader copies and parses only the values that it needs.
@FunctionalInterface
public interface KeyFilter {
    KeyFilter ALL = _ -> true;

    boolean contains(byte[] key);
}
