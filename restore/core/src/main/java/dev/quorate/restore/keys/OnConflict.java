package dev.quorate.restore.keys;

/// The policy for a key that has a different value in the cluster.
public enum OnConflict {
    /// Write no keys at all.
    FAIL,
    /// Leave the key unchanged and write the others.
    SKIP,
    /// Replace the value with the backed-up value.
    OVERWRITE
}
