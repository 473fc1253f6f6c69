package dev.quorate.backup.store;

/// The precondition of a put.
public enum PutCondition {
    /// The object must not exist. An existing object is never overwritten.
    IF_ABSENT,
    /// No precondition. An existing object is replaced atomically.
    ALWAYS
}
