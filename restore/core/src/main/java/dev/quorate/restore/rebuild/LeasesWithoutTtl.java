package dev.quorate.restore.rebuild;

import dev.quorate.backup.snapshot.mvcc.Event;
import dev.quorate.backup.snapshot.mvcc.EventSource;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.backup.snapshot.rebuild.Rebuild;

import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// Finds the leases that have keys at a restore's target, but no TTL in its snapshot or segments.
final class LeasesWithoutTtl {
    private final Set<Long> known;
    private final Map<ByteBuffer, Long> leaseOfKey = new HashMap<>();
    private final Map<Long, Long> firstRevisions = new HashMap<>();

    private LeasesWithoutTtl(Set<Long> known) {
        this.known = known;
    }

    static LeasesWithoutTtl in(Rebuild keyspace, long baseRevision, ArchivedLeases archived)
            throws IOException, InterruptedException {
        var known = new HashSet<>(archived.seconds().keySet());
        keyspace.base().forEachLease(lease -> known.add(lease.id()));
        var leases = new LeasesWithoutTtl(known);
        if (keyspace.revision() < baseRevision) {
            keyspace.forEachEntry(
                    0,
                    entry ->
                            leases.add(
                                    entry.main(),
                                    entry.key(),
                                    entry.tombstone() ? 0 : entry.lease()));
        } else {
            // A snapshot has the leases of its own keys, so a large one need not be read.
            leases.addAll(keyspace.events(), baseRevision);
        }
        return leases;
    }

    private void addAll(EventSource events, long after) throws IOException, InterruptedException {
        try (var cursor = events.after(after)) {
            while (cursor.next()) {
                Event event = cursor.event();
                var pair = KeyValue.decode(event.keyValue().toArray(ValueLayout.JAVA_BYTE));
                add(
                        event.revision(),
                        pair.key(),
                        event.kind() == Event.Kind.PUT ? pair.lease() : 0);
            }
        }
    }

    private void add(long revision, byte[] key, long lease) {
        if (lease == 0 || known.contains(lease)) {
            leaseOfKey.remove(ByteBuffer.wrap(key));
        } else {
            leaseOfKey.put(ByteBuffer.wrap(key), lease);
            firstRevisions.putIfAbsent(lease, revision);
        }
    }

    Set<Long> ids() {
        return Set.copyOf(leaseOfKey.values());
    }

    /// Returns the first revision that refers to any of the leases. There must be one.
    long firstRevision() {
        return leaseOfKey.values().stream()
                .mapToLong(lease -> firstRevisions.getOrDefault(lease, 0L))
                .min()
                .orElseThrow();
    }
}
