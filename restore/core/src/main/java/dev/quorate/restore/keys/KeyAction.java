package dev.quorate.restore.keys;

import java.util.Locale;

/// What a [KeyPlan] does with a key.
public enum KeyAction {
    CREATE,
    UPDATE,
    DELETE,
    /// The key already has the wanted state.
    UNCHANGED,
    /// Writing the key would discard other work, so [OnConflict] decides.
    CONFLICT,
    /// The key is left alone, because it belongs to a lease. A lock that is written without its
    /// lease stays taken forever.
    LEASED;

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
