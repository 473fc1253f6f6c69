package dev.quorate.backup.store;

/// Describes whether a store keeps objects that are deleted or overwritten.
///
/// @param text a description for operators, such as `versioned, locked for 30 days`
public record StoreProtection(Level level, String text) {
    public static final StoreProtection NONE = new StoreProtection(Level.NONE, "not versioned");
    public static final StoreProtection UNKNOWN = new StoreProtection(Level.UNKNOWN, "unknown");

    /// The degree of protection.
    public enum Level {
        /// The settings were not read, or may not be read.
        UNKNOWN,
        NONE,
        /// Old versions remain, unless a user may delete versions.
        VERSIONED,
        /// Object Lock protects each new version for a default retention period.
        LOCKED
    }
}
