package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.SnapshotBuilder;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// What a small etcd keeps: it is written to, compacted and set back, and gives snapshots, changes
/// and hashes as a member does.
public final class SmallEtcd {
    private static final int KEYS = 40;

    private final RandomHistory history;
    private final List<Instant> times;
    private long compactRevision = -1;

    /// @param random decides what is written
    public SmallEtcd(Random random) {
        this(new RandomHistory(random, 0, KEYS), new ArrayList<>(List.of(Instant.MIN)));
    }

    private SmallEtcd(RandomHistory history, List<Instant> times) {
        this.history = history;
        this.times = times;
    }

    /// One change as a watch tells it.
    public record Change(boolean deletion, long revision, byte[] keyValue) {}

    /// The same up to a revision, and another from there on.
    public SmallEtcd fork(long revision, Random further) {
        var fork =
                new SmallEtcd(
                        history.fork(revision, further),
                        new ArrayList<>(times.subList(0, (int) revision)));
        fork.compactRevision = Math.min(compactRevision, revision);
        return fork;
    }

    /// @param value that nobody else writes
    public void write(Instant at, String value) {
        history.write(KEYS, value);
        times.add(at);
    }

    public void compact(long revision) {
        compactRevision = Math.max(compactRevision, revision);
    }

    public long revision() {
        return history.revision();
    }

    /// How many keys there are now.
    public long keys() {
        return history.keysAlive();
    }

    /// Up to where history is gone, -1 when none is.
    public long compactRevision() {
        return compactRevision;
    }

    /// When a revision was written.
    public Instant writtenAt(long revision) {
        return times.get((int) revision - 1);
    }

    /// Those from a revision on.
    public List<Change> changesFrom(long revision) {
        return history.changes(revision, revision()).stream()
                .map(change -> new Change(change.deleted(), change.main(), watched(change)))
                .toList();
    }

    /// A watch tells when a key was deleted; the store does not keep it.
    private static byte[] watched(RandomHistory.Change change) {
        return change.deleted()
                ? SnapshotBuilder.keyValue(change.key(), 0, change.main(), 0, "", 0)
                : change.encoded();
    }

    /// The whole file, with etcd's trailer.
    public byte[] snapshot() {
        var builder = SnapshotBuilder.empty();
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

    /// HashKV as a healthy member answers.
    public HashKv.Hash hash(long atRevision, long compactedAt) {
        return history.hash(atRevision, compactedAt);
    }
}
