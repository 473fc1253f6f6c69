package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;

/// The fields of the `mvccpb.KeyValue` that etcd stores for a revision. One instance is reused for
/// all entries, and keys and values are not copied.
final class KeyValueFields {

    private final ProtobufReader reader;
    long keyOffset;
    long keyLength;
    long createRevision;
    long modRevision;
    long version;

    /// Where the tag of the value begins.
    long valueFieldOffset;

    long valueOffset;
    long valueLength;
    long lease;

    KeyValueFields(FileBytes bytes) {
        reader = new ProtobufReader(bytes, Kind.KEY_VALUE_INVALID);
    }

    void read(long offset, long length) throws SnapshotException {
        onlyKeyAt(offset, 0);
        reader.start(offset, length);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> {
                    keyOffset = reader.bytes();
                    keyLength = reader.length();
                }
                case 2 -> createRevision = reader.number();
                case 3 -> modRevision = reader.number();
                case 4 -> version = reader.number();
                case 5 -> {
                    valueFieldOffset = reader.fieldOffset();
                    valueOffset = reader.bytes();
                    valueLength = reader.length();
                }
                case 6 -> lease = reader.number();
                default -> reader.skip();
            }
        }
    }

    /// Returns whether only the key is set.
    boolean onlyKey() {
        return createRevision == 0
                && modRevision == 0
                && version == 0
                && valueLength == 0
                && lease == 0;
    }

    /// Returns whether the fields are valid for a put at a revision.
    boolean isValidPut(long main) {
        return keyLength > 0
                && modRevision == main
                && createRevision > 0
                && createRevision <= main
                && version > 0;
    }

    /// Sets the fields to those of a tombstone with the key at the given location.
    void onlyKeyAt(long offset, long length) {
        keyOffset = offset;
        keyLength = length;
        createRevision = 0;
        modRevision = 0;
        version = 0;
        valueOffset = offset;
        valueLength = 0;
        lease = 0;
    }

    @Override
    public String toString() {
        return "key of %d bytes, create revision %d, mod revision %d, version %d"
                .formatted(keyLength, createRevision, modRevision, version);
    }
}
