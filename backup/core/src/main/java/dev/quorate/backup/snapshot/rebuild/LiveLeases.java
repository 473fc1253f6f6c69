package dev.quorate.backup.snapshot.rebuild;

import dev.quorate.backup.snapshot.StateReader;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.Entry;
import dev.quorate.backup.snapshot.mvcc.KeyHash;
import dev.quorate.backup.snapshot.mvcc.LongTable;

import java.util.Arrays;

/// Tracks the leases that have keys at the end of a history. It uses 32 to 64 bytes of off-heap
/// memory for each key that ever had a lease.
///
/// Keys are identified by a seeded 64-bit hash. For a million keys the collision probability is
/// below 10^-7. A collision may add a lease without keys, or omit one lease record.
final class LiveLeases implements AutoCloseable {

    private final long seed;
    private final KeyHash keyHash;
    private final LongTable leaseOfKey = new LongTable();

    LiveLeases(long seed) {
        this.seed = seed;
        this.keyHash = new KeyHash(seed);
    }

    /// Adds the next entry of the history.
    void add(Entry entry) throws SnapshotException {
        long lease = entry.tombstone() ? 0 : entry.lease();
        if (lease == 0 && leaseOfKey.isEmpty()) {
            return;
        }
        keyHash.of(entry);
        if (lease == 0) {
            leaseOfKey.replace(keyHash.first(), 0);
        } else {
            leaseOfKey.put(keyHash.first(), lease);
        }
    }

    /// Returns the leases that have no record in a file, or only one from an earlier grant, in
    /// etcd's storage order.
    long[] missingIn(StateReader file, LeaseTtls known) throws SnapshotException {
        long[] living = known.liveLeases().sorted().toArray();
        try (var missing = new LongTable()) {
            for (long lease : living) {
                missing.put(spread(lease), lease);
            }
            leaseOfKey.forEach((_, lease) -> {
                if (lease != 0) {
                    missing.put(spread(lease), lease);
                }
            });
            file.forEachLease(lease -> {
                long recorded = lease.ttlSeconds();
                if (Arrays.binarySearch(living, lease.id()) < 0
                        || known.grantedSeconds(lease.id()).orElse(recorded) == recorded) {
                    missing.replace(spread(lease.id()), 0);
                }
            });
            var ids = new Ids();
            missing.forEach((_, lease) -> ids.add(lease));
            return ids.sorted();
        }
    }

    @Override
    public void close() {
        leaseOfKey.close();
    }

    /// Hashes a lease ID without collisions. Clients can choose IDs, so the seed prevents them from
    /// crafting many that share a slot.
    private long spread(long lease) {
        long mixed = lease ^ seed;
        mixed = (mixed ^ mixed >>> 32) * 0x9E3779B97F4A7C15L;
        mixed = (mixed ^ mixed >>> 29) * 0xC2B2AE3D27D4EB4FL;
        return mixed ^ mixed >>> 32;
    }

    private static final class Ids {
        private long[] ids = new long[16];
        private int count;

        void add(long id) {
            if (id == 0) {
                return;
            }
            if (count == ids.length) {
                ids = Arrays.copyOf(ids, count * 2);
            }
            ids[count++] = id;
        }

        /// Sorts by unsigned value, which is the order of the big-endian keys.
        long[] sorted() {
            var sorted = Arrays.copyOf(ids, count);
            for (int i = 0; i < count; i++) {
                sorted[i] ^= Long.MIN_VALUE;
            }
            Arrays.sort(sorted);
            for (int i = 0; i < count; i++) {
                sorted[i] ^= Long.MIN_VALUE;
            }
            return sorted;
        }
    }
}
