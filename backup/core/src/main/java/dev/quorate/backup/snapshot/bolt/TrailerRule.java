package dev.quorate.backup.snapshot.bolt;

/// Specifies whether verification requires the SHA-256 trailer.
public enum TrailerRule {
    /// For a snapshot streamed from a member, which is incomplete without its trailer.
    REQUIRED,
    /// For a database copied from a data directory, which has no trailer. If one is present, it
    /// must match.
    OPTIONAL
}
