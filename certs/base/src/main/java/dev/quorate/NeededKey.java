package dev.quorate;

import java.util.List;

/// The key that a suggested command must be given on this machine to read a cluster's backups.
public enum NeededKey {
    /// The backups are not encrypted, or that is unknown. A command that asks for a key keeps it.
    UNENCRYPTED(List.of()),
    /// The command uses the identity that `daemon install` has saved.
    SAVED(List.of()),
    KIT(RemedyRenderer.UNKNOWN_KIT),
    /// An identity file, for a cluster without a recovery kit.
    IDENTITY(RemedyRenderer.UNKNOWN_IDENTITY);

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<String> option;

    NeededKey(List<String> option) {
        this.option = option;
    }

    /// Returns the key of encrypted backups that this machine cannot read by itself.
    public static NeededKey ofOperator(boolean hasKit) {
        return hasKit ? KIT : IDENTITY;
    }

    /// Returns the option with its placeholder; empty if no key is missing.
    public List<String> option() {
        return option;
    }
}
