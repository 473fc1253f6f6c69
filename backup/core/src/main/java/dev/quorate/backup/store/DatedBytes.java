package dev.quorate.backup.store;

import java.time.Instant;

/// Bytes of an object, and the time at which the store received that version of the object.
///
/// @param received by the store's clock; rounded up if the store has only whole seconds
@SuppressWarnings("ArrayRecordComponent") // never compared
public record DatedBytes(byte[] bytes, Instant received) {}
