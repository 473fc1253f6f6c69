package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.SnapshotException;

/// A decoded `mvccpb.KeyValue` from a watch event or a snapshot.
///
/// @param createRevision 0 for a deletion
/// @param version the number of puts since the key was created; 0 for a deletion
/// @param lease the key's lease, or 0
public record KeyValue(
        byte[] key, long createRevision, long modRevision, long version, byte[] value, long lease) {

    /// @param encoded the `mvccpb.KeyValue` of a put or deletion
    /// @throws SnapshotException if it is malformed
    public static KeyValue decode(byte[] encoded) throws SnapshotException {
        var pair = new EncodedKeyValue();
        pair.moveTo(encoded, 0, encoded.length);
        return pair.decode();
    }
}
