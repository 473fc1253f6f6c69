package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;

import java.lang.foreign.MemorySegment;

/// A change to a key as etcd stores it: the revision key, directly followed in memory by the
/// encoded `KeyValue`. A cursor is itself the current entry, so the values are valid only until it
/// advances.
public abstract sealed class Entry permits EntryCursor, EventEntry {

    public static final int REVISION_BYTES = 17;
    static final int TOMBSTONE_BYTES = 18;

    /// Returns the revision at which the change was made.
    public abstract long main();

    /// Returns the change's position within its revision, from 0.
    public abstract long sub();

    /// Returns whether the change deleted the key.
    public abstract boolean tombstone();

    /// Returns whether this is the marker that `snapshot restore --bump-revision` writes: a
    /// revision with an empty value, which etcd reads as a put of the empty key.
    public boolean bumpMark() {
        return dataEnd() == dataOffset() + REVISION_BYTES;
    }

    /// Returns the key, which is at most 1.5 MiB with etcd's default limits.
    public byte[] key() throws SnapshotException {
        return copy(fields().keyOffset, fields().keyLength);
    }

    public long valueLength() {
        requireComplete();
        return fields().valueLength;
    }

    /// Returns the value, which is empty for a tombstone. Check [#valueLength] first if memory is
    /// limited.
    public byte[] value() throws SnapshotException {
        return copy(fields().valueOffset, valueLength());
    }

    /// Returns at most the given number of bytes from the start of the value.
    public byte[] valueStart(int bytes) throws SnapshotException {
        return copy(fields().valueOffset, Math.min(bytes, valueLength()));
    }

    /// Returns the revision at which the key was created, or 0 for a tombstone.
    public long createRevision() {
        return fields().createRevision;
    }

    /// Returns [#main] for a put, or 0 for a tombstone.
    public long modRevision() {
        return fields().modRevision;
    }

    /// Returns the number of puts since the key was created, or 0 for a tombstone.
    public long version() {
        return fields().version;
    }

    /// Returns the key's lease, or 0.
    public long lease() {
        requireComplete();
        return fields().lease;
    }

    /// Returns the `mvccpb.KeyValue` as etcd encoded it.
    public byte[] encodedKeyValue() throws SnapshotException {
        requireComplete();
        long start = dataOffset() + revisionKeyLength();
        return copy(start, dataEnd() - start);
    }

    /// Returns where [#encodedKeyValue] lies in the snapshot or among the events. Unlike the entry,
    /// the result remains valid for as long as those do.
    public MemorySegment location() {
        requireComplete();
        return source();
    }

    abstract MemorySegment source();

    /// Returns what the entry lacks at its end.
    Event.Omitted omitted() {
        return Event.Omitted.NOTHING;
    }

    /// Keeps a value that was not selected from passing for an empty one.
    private void requireComplete() {
        if (omitted().bytes() > 0) {
            throw new IllegalStateException(
                    "the value at revision %d was not selected".formatted(main()));
        }
    }

    abstract KeyValueFields fields();

    /// Returns the memory that the offsets refer to.
    public abstract FileBytes bytes();

    /// Returns whether the next entry overwrites these bytes.
    abstract boolean isBufferReused();

    /// Returns the start of the revision key.
    public abstract long dataOffset();

    /// Returns the end of the encoded `KeyValue`.
    public abstract long dataEnd();

    public int revisionKeyLength() {
        return tombstone() ? TOMBSTONE_BYTES : REVISION_BYTES;
    }

    /// Returns the offset of the user's key.
    long keyOffset() {
        return fields().keyOffset;
    }

    long keyLength() {
        return fields().keyLength;
    }

    private byte[] copy(long offset, long length) throws SnapshotException {
        try {
            return bytes().copy(offset, Math.toIntExact(length));
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }
}
