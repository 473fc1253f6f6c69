package dev.quorate.backup.snapshot.mvcc;

import java.lang.foreign.MemorySegment;

/// A change to one key, as reported by an etcd watch.
///
/// @param revision the store's revision after the change; several events may share it
/// @param sub the position within the revision, from 0
/// @param keyValue the `mvccpb.KeyValue` as etcd encodes it; for a deletion only the key is used
public record Event(long revision, long sub, Kind kind, MemorySegment keyValue) {

    public enum Kind {
        PUT,
        DELETE
    }
}
