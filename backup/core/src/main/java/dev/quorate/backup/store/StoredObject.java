package dev.quorate.backup.store;

import java.time.Instant;

/// The metadata of a stored object.
///
/// @param bytes its size
/// @param modified when it was written, according to the store's clock; for display only, never for
///   ordering
public record StoredObject(ObjectKey key, long bytes, Instant modified) {}
