package dev.quorate.restore.rescue.read;

import static dev.quorate.backup.snapshot.mvcc.Entry.REVISION_BYTES;

import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.LeafPage;
import dev.quorate.backup.snapshot.bolt.TreeWriter;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// A record of the `key` bucket. etcd never changes such a record, so every copy is true history.
///
/// @param name the revision key, which the encoded `mvccpb.KeyValue` directly follows
/// @param fields that `KeyValue`
public record KeyRecord(Bytes name, long encodedBytes, Message fields) {

    /// Far above any real revision, and low enough that sums of revisions cannot overflow.
    public static final long REVISION_MAX = 1L << 60;

    /// Receives a record.
    public interface Sink {
        void accept(KeyRecord record) throws IOException;
    }

    /// Returns the records of a leaf, or null if the leaf does not belong to the `key` bucket.
    static @Nullable List<KeyRecord> of(FileBytes bytes, LeafPage leaf) {
        var records = new ArrayList<KeyRecord>(leaf.count());
        for (int i = 0; i < leaf.count(); i++) {
            var name = new Bytes(bytes, leaf.keyOffset(i), leaf.keyLength(i));
            if (leaf.isBucket(i) || !isName(name)) {
                return null;
            }
            var encoded = new Bytes(bytes, leaf.valueOffset(i), leaf.valueLength(i));
            var record = new KeyRecord(name, encoded.length(), new Message(encoded));
            if (!record.valid()) {
                return null;
            }
            records.add(record);
        }
        return records;
    }

    static boolean isName(Bytes name) {
        long extra = name.length() - REVISION_BYTES;
        return (extra == 0
                        || (extra == 1
                                && name.in().unsignedByte(name.offset() + REVISION_BYTES) == 't'))
                && name.in().unsignedByte(name.offset() + Long.BYTES) == '_';
    }

    /// Follows `EntryCursor`. An empty value is the marker of a revision bump.
    private boolean valid() {
        // More fields than a `KeyValue` has would let one leaf fill the heap.
        if (fields.fieldCount() > 6 || main() <= 0 || main() >= REVISION_MAX || sub() < 0) {
            return false;
        }
        if (tombstone()) {
            return fields.highest() <= 1 && (encodedBytes == 0 || fields.has(1));
        }
        return encodedBytes == 0
                || (key().length() > 0
                        && fields.number(3) == main()
                        && createRevision() > 0
                        && createRevision() <= main()
                        && version() > 0);
    }

    /// Returns the revision key of a put. It sorts before that of a tombstone.
    public static byte[] name(long main, long sub) {
        return ByteBuffer.allocate(REVISION_BYTES)
                .putLong(main)
                .put((byte) '_')
                .putLong(sub)
                .array();
    }

    /// Returns the main revision of a bound of a hole.
    public static long main(byte[] bound) {
        long main = Bytes.of(bound).number();
        return main < 0 ? REVISION_MAX : Math.min(main, REVISION_MAX);
    }

    public long main() {
        return name.number();
    }

    public long sub() {
        return name.in().bigEndianLong(name.offset() + Long.BYTES + 1);
    }

    public boolean tombstone() {
        return name.length() > REVISION_BYTES;
    }

    public Bytes key() {
        return fields.bytes(1);
    }

    public long createRevision() {
        return fields.number(2);
    }

    public long version() {
        return fields.number(4);
    }

    public Bytes value() {
        return fields.bytes(5);
    }

    public long lease() {
        return fields.number(6);
    }

    public void writeTo(TreeWriter tree) throws IOException {
        tree.add(name.in(), name.offset(), (int) name.length(), encodedBytes);
    }
}
