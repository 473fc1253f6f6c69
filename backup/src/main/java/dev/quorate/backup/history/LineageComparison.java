package dev.quorate.backup.history;

import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;

import java.util.List;
import java.util.Map;

/// The result of comparing the history in a new snapshot with the recorded states of one lineage.
///
/// @param ownRevision the last revision of the lineage that this manager has seen in its cluster,
///   or 0
record LineageComparison(
        LineageId lineage, Map<RecordedState, Agreement> results, long ownRevision) {
    List<RecordedState> states(Agreement result) {
        return results.keySet().stream()
                .filter(state -> results.get(state) == result)
                .sorted(RecordedState.BY_REVISION)
                .toList();
    }

    long lastRevision() {
        return results.keySet().stream().mapToLong(RecordedState::revision).max().orElse(0);
    }

    long lastMatch() {
        return states(Agreement.EQUAL).stream().mapToLong(RecordedState::revision).max().orElse(0);
    }

    boolean contradicted() {
        return results.containsValue(Agreement.DIFFERENT);
    }

    /// Returns whether the snapshot is known to continue everything in the lineage.
    boolean confirmed() {
        return !results.isEmpty() && !contradicted() && lastMatch() == lastRevision();
    }

    /// Returns whether the snapshot is known to continue what this manager has seen.
    boolean ownConfirmed() {
        return ownRevision > 0 && lastMatch() >= ownRevision;
    }

    /// Returns whether the snapshot may continue what this manager has seen. Any difference then
    /// comes from another writer.
    boolean continuesOwn() {
        if (ownConfirmed()) {
            return true;
        }
        return ownRevision > 0
                && states(Agreement.DIFFERENT).stream()
                        .allMatch(state -> state.revision() > ownRevision);
    }

    /// Returns the last revision that the snapshot shares with all writers of the lineage.
    long sharedRevision() {
        long shared = Math.max(ownRevision, lastMatch());
        for (var state : states(Agreement.DIFFERENT)) {
            shared = Math.min(shared, state.first() - 1);
        }
        return Math.max(1, shared);
    }
}
