package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.SnapshotBuilder;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;

/// A random history, with a simple model of etcd's compaction and hashing rules.
public final class RandomHistory {

    /// @param value empty for a deletion
    public record Change(
            long main,
            long sub,
            String key,
            long created,
            long version,
            boolean deleted,
            String value,
            long lease) {

        public byte[] name() {
            var name = Arrays.copyOf(SnapshotBuilder.revision(main, sub), deleted ? 18 : 17);
            if (deleted) {
                name[17] = 't';
            }
            return name;
        }

        public byte[] encoded() {
            return SnapshotBuilder.keyValue(
                    key, created, deleted ? 0 : main, version, value, lease);
        }

        public Event event() {
            return new Event(
                    main,
                    sub,
                    deleted ? Event.Kind.DELETE : Event.Kind.PUT,
                    MemorySegment.ofArray(encoded()));
        }
    }

    private final List<Change> changes = new ArrayList<>();
    private final Map<String, Change> alive = new HashMap<>();
    private final Random random;
    private final int leases;
    private long revision = 1;

    public RandomHistory(Random random, int revisions, int keys) {
        this(random, revisions, keys, 0);
    }

    /// @param leases the number of leases, which some of the puts use
    public RandomHistory(Random random, int revisions, int keys, int leases) {
        this.random = random;
        this.leases = leases;
        for (int i = 0; i < revisions; i++) {
            write(keys, "value");
            if (random.nextInt(20) == 0 && !alive.isEmpty()) {
                revision++;
                int sub = 0;
                for (var key : List.copyOf(alive.keySet())) {
                    change(sub++, key, true, "");
                }
            }
        }
    }

    /// Adds a revision that puts or deletes a few keys.
    void write(int keys, String value) {
        revision++;
        int size = random.nextInt(10) == 0 ? 3 : 1;
        int first = random.nextInt(keys);
        for (int sub = 0; sub < size; sub++) {
            change(sub, "key/" + (first + sub) % keys, random.nextInt(5) < 2, value);
        }
    }

    /// Adds a revision that deletes all but a number of keys.
    void deleteAllBut(int keys) {
        revision++;
        int sub = 0;
        for (var key : alive.keySet().stream().sorted().skip(keys).toList()) {
            change(sub++, key, true, "");
        }
    }

    /// Returns a history that is the same up to a revision and diverges after it.
    RandomHistory fork(long atRevision, Random further) {
        var fork = new RandomHistory(further, 0, 1, leases);
        fork.changes.addAll(changes(0, atRevision));
        newestPuts(atRevision).forEach(change -> fork.alive.put(change.key(), change));
        fork.revision = atRevision;
        return fork;
    }

    private void change(long sub, String key, boolean delete, String value) {
        var before = alive.get(key);
        if (delete && before != null) {
            changes.add(new Change(revision, sub, key, 0, 0, true, "", 0));
            alive.remove(key);
        } else {
            long created = before == null ? revision : before.created();
            long version = before == null ? 1 : before.version() + 1;
            long lease = leases > 0 && random.nextInt(3) == 0 ? 1000 + random.nextInt(leases) : 0;
            var change = new Change(revision, sub, key, created, version, false, value, lease);
            changes.add(change);
            alive.put(key, change);
        }
    }

    public long revision() {
        return revision;
    }

    public long keysAlive() {
        return alive.size();
    }

    public List<Change> changes(long from, long to) {
        return changes.stream()
                .filter(change -> change.main() >= from && change.main() <= to)
                .toList();
    }

    public SnapshotBuilder builder() {
        return builder(revision);
    }

    /// Returns a builder for a file that ends at a revision.
    public SnapshotBuilder builder(long atRevision) {
        var builder = SnapshotBuilder.empty().leafRecordsMax(5);
        for (var change : changes(0, atRevision)) {
            builder.record("key", change.name(), change.encoded(), 0);
        }
        return builder;
    }

    /// Returns the history as a change log.
    public EventSource events() {
        return events(UnaryOperator.identity());
    }

    /// Returns the history as a change log, with a modification applied.
    public EventSource events(UnaryOperator<List<Change>> harm) {
        return new ListedEvents(
                harm.apply(List.copyOf(changes)).stream().map(Change::event).toList());
    }

    /// Returns the changes up to a revision that survive a compaction.
    public List<Change> compacted(long atRevision, long compactRevision, TombstoneRule rule) {
        var newest = newestPuts(compactRevision);
        return changes(0, atRevision).stream()
                .filter(change ->
                        change.main() > compactRevision
                                || newest.contains(change)
                                || (change.deleted()
                                        && change.main() == compactRevision
                                        && rule == TombstoneRule.KEPT))
                .toList();
    }

    public HashKv.Hash hash(long atRevision, long compactRevision) {
        var keep = newestPuts(atRevision);
        if (compactRevision <= 0 || !keep.isEmpty()) {
            int value = sum(atRevision, compactRevision, keep);
            return new HashKv.Hash(atRevision, compactRevision, value, value);
        }
        return new HashKv.Hash(
                atRevision,
                compactRevision,
                sum(atRevision, compactRevision, newestPuts(compactRevision)),
                sum(atRevision, compactRevision, Set.of()));
    }

    public Set<Change> newestPuts(long atRevision) {
        var newest = new HashMap<String, Change>();
        for (var change : changes(0, atRevision)) {
            newest.put(change.key(), change);
        }
        newest.values().removeIf(Change::deleted);
        return Set.copyOf(newest.values());
    }

    private int sum(long atRevision, long compactRevision, Set<Change> kept) {
        var crc = new CRC32C();
        crc.update("key".getBytes(StandardCharsets.UTF_8));
        for (var change : changes(0, atRevision)) {
            if (change.main() > compactRevision || (kept.contains(change) && !change.deleted())) {
                crc.update(change.name());
                crc.update(change.encoded());
            }
        }
        return (int) crc.getValue();
    }
}
