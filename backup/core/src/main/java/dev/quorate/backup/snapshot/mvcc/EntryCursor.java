package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.BoltBuckets;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.LeafPage;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TreeCursor;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/// Iterates over the `key` bucket in revision order, visiting every change that the file still
/// contains. The accessors refer to the current entry.
///
/// An entry that etcd could not load or read back causes a [SnapshotException].
public final class EntryCursor extends Entry {

    private final FileBytes bytes;
    private final TreeCursor tree;
    private final LeafPage leaf;
    private final KeyValueFields fields;
    private int index = -1;
    private long main = -1;
    private long sub = -1;
    private boolean tombstone;
    private long revisionOffset;
    private long encodedOffset;
    private long encodedLength;

    public EntryCursor(FileBytes bytes, TreeCursor tree) {
        this.bytes = bytes;
        this.tree = tree;
        this.leaf = tree.leaf();
        this.fields = new KeyValueFields(bytes);
    }

    /// Opens a cursor over a file's `key` bucket, with its own set of visited pages.
    public static EntryCursor open(BoltBuckets contents, Arena arena) throws SnapshotException {
        var reached = contents.pageSet(arena);
        var bucket =
                contents.buckets(reached)
                        .find(BucketName.KEY)
                        .orElseThrow(() -> contents.missing(BucketName.KEY));
        return new EntryCursor(contents.bytes(), contents.tree(reached, bucket));
    }

    /// Advances to the next entry, if there is one.
    public boolean next() throws SnapshotException {
        try {
            if (!nextRevisionKey()) {
                return false;
            }
            readKeyValue();
            return true;
        } catch (InternalError e) {
            throw FileBytes.truncated(e);
        }
    }

    /// Advances without decoding the `KeyValue`, for callers that have already validated it. The
    /// key and value accessors are not valid afterward.
    public boolean nextRevisionKey() throws SnapshotException {
        index++;
        while (index >= leaf.count()) {
            if (!tree.next()) {
                return false;
            }
            index = 0;
        }
        readRevision();
        return true;
    }

    /// Positions the cursor just before the first entry at or above a revision.
    public void seek(long revision) throws SnapshotException {
        var name = ByteBuffer.allocate(REVISION_BYTES).putLong(revision).put((byte) '_').array();
        tree.seek(name);
        index = -1;
        while (index + 1 < leaf.count()
                && bytes.bigEndianLong(leaf.keyOffset(index + 1)) < revision) {
            index++;
        }
    }

    /// Moves to the last entry, if there is one.
    public boolean last() throws SnapshotException {
        tree.last();
        index = leaf.count() - 1;
        if (index < 0) {
            return false;
        }
        readRevision();
        readKeyValue();
        return true;
    }

    @Override
    public FileBytes bytes() {
        return bytes;
    }

    @Override
    MemorySegment source() {
        return bytes.slice(encodedOffset, encodedLength);
    }

    @Override
    boolean isBufferReused() {
        return false;
    }

    @Override
    public long main() {
        return main;
    }

    @Override
    public long sub() {
        return sub;
    }

    @Override
    public boolean tombstone() {
        return tombstone;
    }

    @Override
    KeyValueFields fields() {
        return fields;
    }

    @Override
    public long dataOffset() {
        return revisionOffset;
    }

    @Override
    public long dataEnd() {
        return encodedOffset + encodedLength;
    }

    private void readRevision() throws SnapshotException {
        revisionOffset = leaf.keyOffset(index);
        long length = leaf.keyLength(index);
        encodedOffset = revisionOffset + length;
        encodedLength = leaf.valueLength(index);
        if (leaf.isBucket(index)
                || (length != REVISION_BYTES && length != TOMBSTONE_BYTES)
                || bytes.unsignedByte(revisionOffset + Long.BYTES) != '_'
                || (length == TOMBSTONE_BYTES
                        && bytes.unsignedByte(revisionOffset + REVISION_BYTES) != 't')) {
            throw new SnapshotException(
                    Kind.REVISION_KEY_INVALID,
                    revisionOffset,
                    "invalid revision key of %d bytes".formatted(length));
        }
        long nextMain = bytes.bigEndianLong(revisionOffset);
        long nextSub = bytes.bigEndianLong(revisionOffset + Long.BYTES + 1);
        if (nextMain < 0 || nextSub < 0) {
            throw new SnapshotException(
                    Kind.REVISION_KEY_INVALID,
                    revisionOffset,
                    "invalid revision %d.%d".formatted(nextMain, nextSub));
        }
        if (nextMain < main || (nextMain == main && nextSub <= sub)) {
            throw new SnapshotException(
                    Kind.REVISIONS_OUT_OF_ORDER,
                    revisionOffset,
                    "revision %d.%d follows %d.%d".formatted(nextMain, nextSub, main, sub));
        }
        main = nextMain;
        sub = nextSub;
        tombstone = length == TOMBSTONE_BYTES;
    }

    /// Decodes the `KeyValue` of the entry that [#nextRevisionKey] has reached.
    public void readKeyValue() throws SnapshotException {
        fields.read(encodedOffset, encodedLength);
        if (tombstone ? !fields.onlyKey() : encodedLength > 0 && !fields.isValidPut(main)) {
            throw new SnapshotException(
                    Kind.KEY_VALUE_INVALID,
                    encodedOffset,
                    "invalid %3$s at revision %1$d.%2$d: %4$s"
                            .formatted(main, sub, tombstone ? "tombstone" : "put", fields));
        }
    }
}
