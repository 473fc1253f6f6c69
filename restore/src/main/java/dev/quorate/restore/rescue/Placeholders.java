package dev.quorate.restore.rescue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.snapshot.bolt.TreeWriter;
import dev.quorate.backup.snapshot.mvcc.LongTable;
import dev.quorate.restore.rescue.Anchors.Anchor;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.KeyRecord;
import dev.quorate.restore.rescue.read.Message;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.Request;

import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.function.LongPredicate;

/// Stand-ins for the keys and leases that later requests expect and an incomplete base lacks.
///
/// One request that fails only in the replay shifts all later revisions, so that every later guard
/// fails too. The stand-ins are guesses, which [ReplayCheck] tests.
final class Placeholders {

    /// The value of every placeholder, and the start of the key that stands for a lease's keys.
    static final String MARK = "\377\377quorate placeholder ";

    private static final int COUNT_MAX = 300_000;

    /// Sorts placeholders after the real records of their revision.
    private static final long FIRST_SUB = 1L << 40;

    /// @param expected the lowest revision of a record that makes the placeholder unnecessary
    private record Placeholder(
            Bytes key, long expected, long revision, long created, long version, long lease) {}

    private final Map<Long, Placeholder> byKey = new HashMap<>();
    private final NavigableSet<Long> leases = Contents.noLeases();
    private final PriorityQueue<Placeholder> unwritten =
            new PriorityQueue<>(
                    Comparator.comparingLong(Placeholder::revision)
                            .thenComparing(Placeholder::key));
    private final long before;
    private long written;

    /// @param lost whether the base may lack a record at a revision
    /// @param leasesLost whether the base has no `lease` bucket
    Placeholders(
            RaftLog log, Anchor anchor, Anchors anchors, LongPredicate lost, boolean leasesLost)
            throws IOException {
        before = anchor.revision() - 1;
        try (var keys = new LongTable();
                var knownLeases = new LongTable()) {
            for (int at = 0; at < log.size() && byKey.size() + leases.size() < COUNT_MAX; at++) {
                var entry = log.get(at);
                var request = entry.request();
                boolean replayed = entry.index() >= anchor.index();
                long lease = request.number();
                if (request.kind() == (replayed ? Request.Kind.GRANT : Request.Kind.REVOKE)) {
                    knownLeases.put(hash(lease), 1);
                } else if (request.kind() == Request.Kind.REVOKE
                        && knownLeases.get(hash(lease), 0) == 0) {
                    knownLeases.put(hash(lease), 1);
                    leases.add(lease);
                    // A revocation creates a revision only if the lease has keys.
                    if (anchors.surplus(entry.index()) > 0) {
                        var key = Bytes.of((MARK + lease).getBytes(ISO_8859_1));
                        add(new Placeholder(key, 0, before, before, 1, lease));
                    }
                } else if (replayed) {
                    read(request, keys, lost, anchors.surplus(entry.index()) >= 0);
                    request.puts().stream()
                            .map(Request.Put::lease)
                            .filter(id -> leasesLost && id != 0)
                            .filter(id -> knownLeases.get(hash(id), 0) == 0)
                            .forEach(leases::add);
                }
            }
        }
    }

    private static long hash(long lease) {
        return Bytes.EMPTY.hash(lease);
    }

    /// @param seen the keys that earlier requests have mentioned
    /// @param succeeded whether the anchors show that the request created a revision
    private void read(Request request, LongTable seen, LongPredicate lost, boolean succeeded)
            throws IOException {
        for (var guard : request.guards()) {
            var key = guard.key();
            long number = guard.expected();
            boolean first = seen.get(key.hash(0), 0) == 0;
            if (guard.target() == Request.Target.VERSION) {
                if (first && number > 0 && number <= before) {
                    add(new Placeholder(key, 0, before, 1, number, 0));
                }
            } else if (number > 0 && number <= before && lost.test(number)) {
                add(new Placeholder(key, number, number, number, 1, 0));
            }
            seen.put(key.hash(0), 1);
        }
        for (var delete : request.deletes()) {
            if (succeeded && delete.end().length() == 0 && seen.get(delete.key().hash(0), 0) == 0) {
                add(new Placeholder(delete.key(), 0, before, before, 1, 0));
            }
            seen.put(delete.key().hash(0), 1);
        }
        for (var put : request.puts()) {
            seen.put(put.key().hash(0), 1);
        }
    }

    /// A lower expected revision is that of a client with an outdated copy.
    private void add(Placeholder next) {
        if (next.key().length() > 0 && next.key().length() < 1 << 20 && before > 0) {
            byKey.merge(
                    next.key().hash(0),
                    next,
                    (old, _) -> old.expected() >= next.expected() ? old : next);
        }
    }

    /// Drops the placeholder that a record of the base makes unnecessary.
    void found(KeyRecord record) {
        byKey.computeIfPresent(
                record.key().hash(0), (_, old) -> record.main() >= old.expected() ? null : old);
    }

    /// Writes the remaining placeholders below a revision, and returns their number. Call this
    /// after [#found] has seen the whole base.
    int writeBelow(long revision, TreeWriter out) throws IOException {
        if (!byKey.isEmpty()) {
            unwritten.addAll(byKey.values());
            byKey.clear();
        }
        int count = 0;
        for (; !unwritten.isEmpty() && unwritten.element().revision() < revision; count++) {
            var next = unwritten.remove();
            out.add(
                    KeyRecord.name(next.revision(), FIRST_SUB + written++),
                    new Message.Writer()
                            .bytes(1, next.key().copy(Integer.MAX_VALUE))
                            .number(2, next.created())
                            .number(3, next.revision())
                            .number(4, next.version())
                            .bytes(5, MARK.getBytes(ISO_8859_1))
                            .number(6, next.lease())
                            .toArray());
        }
        return count;
    }

    NavigableSet<Long> leases() {
        return leases;
    }
}
