package dev.quorate.tests.simulation;

import dev.quorate.backup.snapshot.mvcc.RandomHistory.Change;
import dev.quorate.manager.simulation.Keyspace;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/// Gives the IDs in a [Keyspace] their meaning. An ordinary write creates a key of its own. The IDs
/// that this table hands out stand for any changes, so the model's Raft needs to know no keys.
final class ModelTransactions {
    /// Above the IDs of all ordinary writes.
    private static final int FIRST_ID = 1_000_000;

    private final Map<Integer, List<Change>> byId = new ConcurrentHashMap<>();
    private final Map<List<Change>, Integer> ids = new HashMap<>();

    /// Returns the ID for the changes of one revision.
    synchronized int idOf(List<Change> changes) {
        int id = ids.computeIfAbsent(List.copyOf(changes), _ -> FIRST_ID + ids.size());
        byId.put(id, List.copyOf(changes));
        return id;
    }

    /// Returns the changes after a revision, even those that are compacted.
    List<Change> after(long revision, Keyspace keys) {
        var changes = new ArrayList<Change>();
        keys.writes().tailMap(revision, false).forEach((at, id) -> changes.addAll(changes(at, id)));
        return changes;
    }

    private List<Change> changes(long revision, int id) {
        List<Change> known = byId.get(id);
        if (known != null) {
            return known;
        }
        return List.of(
                new Change(revision, 0, MemberFiles.key(id), revision, 1, false, "value " + id, 0));
    }

    /// Returns the put of each key that exists at a revision.
    SortedMap<String, Change> present(Keyspace keys, long revision) {
        var present = new TreeMap<String, Change>();
        for (Change change : after(0, keys)) {
            if (change.main() <= revision) {
                present.put(change.key(), change);
            }
        }
        present.values().removeIf(Change::deleted);
        return present;
    }

    /// Returns the changes after the compact revision, and the older puts that are current at a
    /// revision.
    List<Change> uncompacted(Keyspace keys, long currentAt) {
        Map<String, Change> current = present(keys, currentAt);
        return after(0, keys).stream()
                .filter(change ->
                        change.main() > keys.compactRevision()
                                || change.equals(current.get(change.key())))
                .toList();
    }
}
