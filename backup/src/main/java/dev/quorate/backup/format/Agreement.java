package dev.quorate.backup.format;

import java.util.OptionalLong;

/// The result of comparing the content of two copies of one revision.
public enum Agreement {
    SAME,
    DIFFERENT,
    /// A digest is missing, the revision is compacted, or the digests have different keys.
    UNKNOWN;

    public static Agreement of(boolean same) {
        return same ? SAME : DIFFERENT;
    }

    /// Compares two keyspace digests that may be missing.
    public static Agreement of(OptionalLong one, OptionalLong other) {
        if (one.isEmpty() || other.isEmpty()) {
            return UNKNOWN;
        }
        return of(one.equals(other));
    }
}
