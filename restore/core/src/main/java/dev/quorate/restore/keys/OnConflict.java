package dev.quorate.restore.keys;

import java.util.Locale;

/// The policy for a key whose write would discard other work.
public enum OnConflict {
    /// Write no keys at all.
    FAIL,
    /// Leave the key unchanged and write the others.
    SKIP,
    /// Write the key anyway.
    OVERWRITE;

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
