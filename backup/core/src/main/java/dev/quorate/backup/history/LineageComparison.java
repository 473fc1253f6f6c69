package dev.quorate.backup.history;

import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.HistoryEvidence.Comparison;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The comparisons with the recorded states of one lineage.
///
/// @param results the result that counts for each comparison
record LineageComparison(LineageId lineage, Map<Comparison, Agreement> results) {

    /// Returns the comparisons with one result, by revision.
    List<Comparison> with(Agreement result) {
        return results.keySet().stream()
                .filter(comparison -> results.get(comparison) == result)
                .sorted(Comparator.comparing(Comparison::state, RecordedState.BY_REVISION))
                .toList();
    }

    private static long highestRevision(Stream<Comparison> comparisons) {
        return comparisons.mapToLong(comparison -> comparison.state().revision()).max().orElse(0);
    }

    long lastRevision() {
        return highestRevision(results.keySet().stream());
    }

    long lastMatch() {
        return highestRevision(with(Agreement.EQUAL).stream());
    }

    /// Returns the last revision of the lineage that this manager has seen in its cluster, or 0.
    long ownRevision() {
        return highestRevision(results.keySet().stream().filter(Comparison::own));
    }

    boolean isEmpty() {
        return results.isEmpty();
    }

    boolean contradicted() {
        return results.containsValue(Agreement.DIFFERENT);
    }

    /// Returns whether the data is known to continue everything in the lineage.
    boolean confirmed() {
        return !isEmpty() && !contradicted() && lastMatch() == lastRevision();
    }

    /// Returns whether the data is known to continue what this manager has seen.
    boolean ownConfirmed() {
        return ownRevision() > 0 && lastMatch() >= ownRevision();
    }

    /// Returns whether the data is known to lack something up to what this manager has seen.
    boolean ownContradicted() {
        long own = ownRevision();
        return !ownConfirmed()
                && with(Agreement.DIFFERENT).stream()
                        .anyMatch(comparison -> comparison.state().revision() <= own);
    }

    /// Returns whether another writer's state with this result follows all that this manager has
    /// seen, and all that the data is known to continue.
    boolean followedByOtherWriter(Agreement result) {
        long known = Math.max(ownRevision(), lastMatch());
        return ownRevision() > 0
                && with(result).stream()
                        .anyMatch(each ->
                                each.writer() == HistoryEvidence.Writer.OTHER
                                        && each.state().revision() > known);
    }

    /// Returns the last revision that the data shares with all writers of the lineage.
    long sharedRevision() {
        long shared = Math.max(ownRevision(), lastMatch());
        for (Comparison differing : with(Agreement.DIFFERENT)) {
            shared = Math.min(shared, differing.state().first() - 1);
        }

        // A compacted snapshot that this manager should remember, but does not, may be the other
        // writer's.
        Optional<BackupId> oldestOwn =
                results.keySet().stream()
                        .filter(Comparison::own)
                        .flatMap(comparison -> comparison.state().backup().stream())
                        .min(Comparator.naturalOrder());
        for (Comparison hidden : with(Agreement.NOT_COMPARABLE)) {
            Optional<BackupId> backup = hidden.state().backup();
            if (!hidden.own()
                    && backup.isPresent()
                    && oldestOwn.isPresent()
                    && backup.get().compareTo(oldestOwn.get()) > 0) {
                shared = Math.min(shared, hidden.state().revision() - 1);
            }
        }
        return Math.max(1, shared);
    }
}
