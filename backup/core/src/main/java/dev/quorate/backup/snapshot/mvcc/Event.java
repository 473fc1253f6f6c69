package dev.quorate.backup.snapshot.mvcc;

import java.lang.foreign.MemorySegment;

/// A change to one key, as reported by an etcd watch.
///
/// @param revision the store's revision after the change; several events may share it
/// @param sub the position within the revision, from 0
/// @param keyValue the `mvccpb.KeyValue` as etcd encodes it; for a deletion only the key is used
/// @param omitted the end of the `KeyValue`, if its value was not selected
public record Event(long revision, long sub, Kind kind, MemorySegment keyValue, Omitted omitted) {

    /// Stands in for bytes that no reader wants. HashKV is a CRC-32C, so it can still be computed.
    public record Omitted(int bytes, int crc32c) {
        public static final Omitted NOTHING = new Omitted(0, 0);
    }

    public Event(long revision, long sub, Kind kind, MemorySegment keyValue) {
        this(revision, sub, kind, keyValue, Omitted.NOTHING);
    }

    public enum Kind {
        PUT,
        DELETE
    }
}
