package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.SnapshotBuilder;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/// A model of an etcd store that supports writes, compaction and rollback, and produces snapshots,
/// changes and hashes like a member.
public final class SmallEtcd {
    private static final int KEYS = 40;

    private final RandomHistory history;
    private final List<Instant> times;
    private long compactRevision = -1;

    /// @param random determines the writes
    public SmallEtcd(Random random) {
        this(random, 0);
    }

    /// @param leases the number of leases, each of which is granted for its first put
    public SmallEtcd(Random random, int leases) {
        this(new RandomHistory(random, 0, KEYS, leases), new ArrayList<>(List.of(Instant.MIN)));
    }

    private SmallEtcd(RandomHistory history, List<Instant> times) {
        this.history = history;
        this.times = times;
    }

    /// A change as a watch reports it.
    public record Change(boolean deletion, long revision, byte[] keyValue) {}

    /// Returns a store that is the same up to a revision and diverges after it.
    public SmallEtcd fork(long revision, Random further) {
        var fork =
                new SmallEtcd(
                        history.fork(revision, further),
                        new ArrayList<>(times.subList(0, (int) revision)));
        fork.compactRevision = Math.min(compactRevision, revision);
        return fork;
    }

    /// @param value must be unique to this write
    public void write(Instant at, String value) {
        history.write(KEYS, value);
        times.add(at);
    }

    public void deleteAllBut(Instant at, int keys) {
        history.deleteAllBut(keys);
        times.add(at);
    }

    public void compact(long revision) {
        compactRevision = Math.max(compactRevision, revision);
    }

    public long revision() {
        return history.revision();
    }

    /// Returns the current number of keys.
    public long keys() {
        return history.keysAlive();
    }

    /// Returns the compact revision, or -1 if the store was never compacted.
    public long compactRevision() {
        return compactRevision;
    }

    /// Returns the time at which a revision was written.
    public Instant writtenAt(long revision) {
        return times.get((int) revision - 1);
    }

    /// Returns the puts that a client can read at a revision, even if that is compacted.
    public Set<RandomHistory.Change> keysAt(long revision) {
        return history.newestPuts(revision);
    }

    /// Returns all changes, even those that are compacted.
    public List<RandomHistory.Change> changes() {
        return history.changes(0, revision());
    }

    /// Returns the changes starting at a revision.
    public List<Change> changesFrom(long revision) {
        return history.changes(revision, revision()).stream()
                .map(change -> new Change(change.deleted(), change.main(), watched(change)))
                .toList();
    }

    /// A watch reports the revision of a deletion, but the store does not keep it in the value.
    private static byte[] watched(RandomHistory.Change change) {
        return change.deleted()
                ? SnapshotBuilder.keyValue(change.key(), 0, change.main(), 0, "", 0)
                : change.encoded();
    }

    /// Returns a complete snapshot, including etcd's trailer.
    public byte[] snapshot() {
        return snapshot(SnapshotBuilder.empty());
    }

    /// Adds the data to a file with other records.
    public byte[] snapshot(SnapshotBuilder builder) {
        builder.record(
                "meta",
                "consistent_index",
                ByteBuffer.allocate(Long.BYTES).putLong(revision()).array());
        if (compactRevision > 0) {
            builder.compacted(compactRevision, compactRevision);
        }
        var kept =
                compactRevision > 0
                        ? history.compacted(revision(), compactRevision, TombstoneRule.KEPT)
                        : history.changes(0, revision());
        kept.forEach(change -> builder.record("key", change.name(), change.encoded(), 0));
        return builder.build().array();
    }

    /// Returns the HashKV of a healthy member.
    public HashKv.Hash hash(long atRevision, long compactedAt) {
        return history.hash(atRevision, compactedAt);
    }
}
