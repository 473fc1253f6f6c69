package dev.quorate.restore.keys;

import java.util.Locale;

/// The action of a [KeyPlan] for one key.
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
