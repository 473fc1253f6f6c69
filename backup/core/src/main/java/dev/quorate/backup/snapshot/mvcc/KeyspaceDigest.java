package dev.quorate.backup.snapshot.mvcc;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;

import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.SnapshotException;

import java.util.Arrays;

/// Keeps the keyspace digest of a store current while changes are applied to it.
///
/// The digest is the sum, modulo 2^64, of one term for each key that a client can read. The term is
/// the FarmHash Fingerprint64 of the key's `mvccpb.KeyValue`, so it covers the key, the value, both
/// revisions, the version and the lease. Unlike HashKV, the sum does not depend on compaction.
///
/// An instance starts as an empty store, needs 32 to 64 bytes per key outside the heap, and must be
/// used by one thread.
public final class KeyspaceDigest implements AutoCloseable {
    private static final HashFunction FINGERPRINT = Hashing.farmHashFingerprint64();
    private static final int STAGED_LONGS_MIN = 256;

    /// The term of a key that does not exist.
    private static final long ABSENT = 0;

    private final LongTable termByKey = new LongTable();
    private final Terms terms = new Terms();
    private final KeyHash keyHash;
    private long sum;

    /// Pairs of a key's hash and its new term.
    private long[] staged = new long[STAGED_LONGS_MIN];

    private int stagedLongs;

    /// @param seed a random number, so that clients cannot craft keys that collide in the table
    public KeyspaceDigest(long seed) {
        keyHash = new KeyHash(seed);
    }

    /// Computes the terms of a file's entries with one buffer.
    public static final class Terms {
        private byte[] buffer = new byte[0];

        /// Returns the term of an entry, or 0 if the entry leaves no readable key.
        public long of(Entry entry) {
            if (entry.tombstone() || entry.bumpMark()) {
                return ABSENT;
            }
            long start = entry.dataOffset() + Entry.REVISION_BYTES;
            int length = Math.toIntExact(entry.dataEnd() - start);
            if (buffer.length < length) {
                buffer = new byte[length];
            }
            entry.bytes().copy(start, buffer, 0, length);
            return FINGERPRINT.hashBytes(buffer, 0, length).asLong();
        }
    }

    /// Returns the term of an encoded `mvccpb.KeyValue` that a client has read.
    public static long term(byte[] bytes, int offset, int length) {
        return FINGERPRINT.hashBytes(bytes, offset, length).asLong();
    }

    /// Returns the digest without the staged changes.
    public long value() {
        return sum;
    }

    /// Applies the next entry of a snapshot.
    public void apply(Entry entry) throws SnapshotException {
        keyHash.of(entry);
        replace(keyHash.first(), terms.of(entry));
    }

    /// Holds a watch event back until [#commit], because a watch can end within a revision.
    ///
    /// @param keyValue the event's `mvccpb.KeyValue`
    public void stage(boolean deletion, byte[] keyValue) throws SnapshotException {
        var bytes = FileBytes.of(keyValue);
        var fields = new KeyValueFields(bytes);
        fields.read(0, keyValue.length);
        keyHash.of(bytes, fields.keyOffset, fields.keyLength);
        if (stagedLongs == staged.length) {
            staged = Arrays.copyOf(staged, 2 * stagedLongs);
        }
        staged[stagedLongs++] = keyHash.first();
        staged[stagedLongs++] = deletion ? ABSENT : FINGERPRINT.hashBytes(keyValue).asLong();
    }

    /// Applies the staged events.
    public void commit() throws SnapshotException {
        for (int i = 0; i < stagedLongs; i += 2) {
            replace(staged[i], staged[i + 1]);
        }
        discardStaged();
    }

    public void discardStaged() {
        stagedLongs = 0;
        if (staged.length > STAGED_LONGS_MIN) {
            staged = new long[STAGED_LONGS_MIN];
        }
    }

    private void replace(long key, long term) throws SnapshotException {
        sum += term - termByKey.get(key, ABSENT);
        if (term == ABSENT) {
            termByKey.remove(key);
        } else {
            termByKey.put(key, term);
        }
    }

    @Override
    public void close() {
        termByKey.close();
    }
}
