package dev.quorate.restore.simulation.history;

import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.restore.simulation.history.Restores.Restored;

import java.util.LinkedHashMap;
import java.util.Map;

/// The states that the branch of one [Node] may restore.
final class Past {
    /// The last revision of each history that belongs to this past.
    private final Map<SmallEtcd, Long> lastRevisions = new LinkedHashMap<>();

    /// Adds all revisions that a history has now.
    void add(SmallEtcd history) {
        lastRevisions.put(history, history.revision());
    }

    /// Adds what another past has now.
    void add(Past other) {
        other.lastRevisions.forEach(
                (history, last) -> lastRevisions.merge(history, last, Math::max));
    }

    boolean contains(Restored restored) {
        Restored corrected = restored.withoutLies();
        return lastRevisions.entrySet().stream()
                .filter(history -> restored.revision() <= history.getValue())
                .anyMatch(history -> corrected.equalsStateOf(history.getKey()));
    }
}
