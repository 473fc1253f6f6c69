package dev.quorate.backup.format;

import java.util.Locale;

/// How much is proven of a backup. The order is from least to most.
public enum VerificationLevel {
    /// What is there is not what was stored; it cannot be restored.
    DAMAGED,
    /// The bytes were read back and have the right checksum.
    CHECKSUM,
    /// Structure, revision and counts of the file are right too.
    STRUCTURE,
    /// Changes and content give the HashKV that members of the living cluster gave.
    HASHKV,
    /// It was restored into a cluster of its own, alone or with changes behind it, served, and
    /// compared.
    RESTORED;

    /// Whether a backup of this level counts as one.
    public boolean verified() {
        return this != DAMAGED;
    }

    /// Whether it proves as much as another, or more.
    public boolean atLeast(VerificationLevel other) {
        return compareTo(other) >= 0;
    }

    /// As it is shown and stored.
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static VerificationLevel parse(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT));
    }
}
