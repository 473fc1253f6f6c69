package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.BucketName;

import java.util.function.LongPredicate;

/// Computes etcd's HashKV incrementally: a CRC-32C over the bucket name and every included entry
/// (`server/storage/mvcc/hash.go` in 3.5 to 3.7 and `mvcc/kvstore.go` in 3.4, which use the same
/// rule).
public final class HashKvSum {

    private final RangeChecksum checksum = new RangeChecksum();
    private final long compactRevision;
    private final LongPredicate kept;
    private long entries;

    /// @param compactRevision 0 or less if the store was never compacted
    /// @param kept selects, by position from 1, the included entries at or below the compact
    ///   revision
    public HashKvSum(long compactRevision, LongPredicate kept) {
        this.compactRevision = compactRevision;
        this.kept = kept;
        checksum.addText(BucketName.KEY);
    }

    /// Adds the next entry. All entries must be added, in revision order.
    public void add(Entry entry) {
        entries++;
        if (included(entry)) {
            checksum.add(entry.bytes(), entry.dataOffset(), entry.dataEnd());
            if (entry.omitted().bytes() > 0) {
                checksum.join(entry.omitted().crc32c(), entry.omitted().bytes());
            }
        }
        if (entry.isBufferReused()) {
            checksum.flush();
        }
    }

    public int value() {
        return checksum.value();
    }

    /// Returns whether HashKV covers the entry. A tombstone at the compact revision is never
    /// included. etcd before 3.4.34 and 3.5.16 deletes it and later versions keep it, but all
    /// return the same hash.
    private boolean included(Entry entry) {
        if (entry.main() > compactRevision) {
            return true;
        }
        return !(entry.tombstone() && entry.main() == compactRevision) && kept.test(entries);
    }
}
