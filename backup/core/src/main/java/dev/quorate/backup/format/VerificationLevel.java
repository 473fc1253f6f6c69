package dev.quorate.backup.format;

import java.util.Arrays;

/// The extent to which a backup has been verified, ordered from weakest to strongest.
public enum VerificationLevel {
    /// The backup failed verification and cannot be restored.
    CORRUPT("corrupt"),
    /// The stored object was read back and its checksum matches.
    CHECKSUM("checksum"),
    /// The structure, revision and key count of the snapshot file are also correct.
    STRUCTURE("structure"),
    /// The snapshot plus the archived changes produce the HashKV that cluster members reported.
    HASHKV("hashkv"),
    /// The backup was restored into a temporary cluster, whose data was then compared with it.
    RESTORED("restored");
    // Part of the repository format, so it must not depend on the constant's name.
    private final String text;

    VerificationLevel(String text) {
        this.text = text;
    }

    /// Returns whether a backup at this level is usable.
    public boolean verified() {
        return this != CORRUPT;
    }

    public boolean atLeast(VerificationLevel other) {
        return compareTo(other) >= 0;
    }

    /// Returns the name that is displayed and stored.
    public String text() {
        return text;
    }

    public static VerificationLevel parse(String text) {
        return Arrays.stream(values())
                .filter(level -> level.text.equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException(
                                "unknown verification level '%s'".formatted(text)));
    }
}
