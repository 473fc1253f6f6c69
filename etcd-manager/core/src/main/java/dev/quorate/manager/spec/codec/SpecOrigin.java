package dev.quorate.manager.spec.codec;

/// The author of a spec, which determines how strictly it is validated.
public enum SpecOrigin {
    /// Written by a user. An even number of members, DNS names as addresses and unsupported etcd
    /// versions are rejected.
    USER,
    /// Stored by Quorate. These checks are skipped, because a cluster whose spec cannot be read
    /// could not even be destroyed.
    STORED
}
