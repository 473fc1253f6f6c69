package dev.quorate.backup.snapshot.bolt;

import dev.quorate.backup.snapshot.bolt.Corruption.Kind;

/// The keys that a page may contain: from its own key in the parent up to, but excluding, the next
/// key. Keys are given as file offset and length; a length of -1 means unbounded.
///
/// @param from the offset of the inclusive lower bound
/// @param below the offset of the exclusive upper bound
record KeyRange(long from, long fromLength, long below, long belowLength) {

    static final KeyRange ALL = new KeyRange(0, -1, 0, -1);

    void check(FileBytes bytes, long key, long keyLength) throws SnapshotException {
        if (fromLength >= 0 && bytes.compare(key, keyLength, from, fromLength) < 0) {
            throw new SnapshotException(
                    Kind.KEYS_OUT_OF_ORDER,
                    key,
                    "key is below the lower bound set by its parent page");
        }
        if (belowLength >= 0 && bytes.compare(key, keyLength, below, belowLength) >= 0) {
            throw new SnapshotException(
                    Kind.KEYS_OUT_OF_ORDER,
                    key,
                    "key is not below the upper bound set by its parent page");
        }
    }
}
