package dev.quorate.backup.format;

import java.util.OptionalLong;

/// The result of comparing the content of two copies of one revision.
public enum Agreement {
    EQUAL,
    DIFFERENT,
    /// A digest is missing, the revision is compacted, or the digests have different keys.
    NOT_COMPARABLE;

    public static Agreement of(boolean same) {
        return same ? EQUAL : DIFFERENT;
    }

    /// Compares two keyspace digests that may be missing.
    public static Agreement of(OptionalLong one, OptionalLong other) {
        if (one.isEmpty() || other.isEmpty()) {
            return NOT_COMPARABLE;
        }
        return of(one.equals(other));
    }
}
