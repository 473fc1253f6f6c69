package dev.quorate.manager.spec.codec;

/// The author of a spec, which determines how strictly it is validated.
public enum SpecOrigin {
    /// Written by a user. An even number of members and DNS names as addresses are rejected.
    USER,
    /// Stored by Quorate. These two checks are skipped, because a cluster whose spec cannot be read
    /// could not even be destroyed.
    STORED
}
