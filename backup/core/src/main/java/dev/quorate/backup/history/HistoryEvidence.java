package dev.quorate.backup.history;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The only input of [ContinuityRules] about some data of a cluster: a new snapshot, a member that
/// the archiver is about to watch, or the changes that it has received.
///
/// @param lineage the lineage that this manager has written to so far
/// @param undecided the branches of an undecided fork of that lineage
/// @param abandoned the branches of that lineage's forks that an operator has not chosen
/// @param minority whether at most half of the known members serve the data
/// @param rollbackOpensLineage whether a rollback opens a lineage instead of making a snapshot
///   suspect
/// @param fromMembers what the members' HashKV and alarms say against the data
/// @param sizes present for a snapshot
public record HistoryEvidence(
        LineageId lineage,
        Lineages lineages,
        List<Branch> undecided,
        List<Branch> abandoned,
        List<Comparison> comparisons,
        boolean minority,
        boolean rollbackOpensLineage,
        List<Suspicion> fromMembers,
        Optional<Sizes> sizes) {

    public HistoryEvidence {
        undecided = List.copyOf(undecided);
        abandoned = List.copyOf(abandoned);
        comparisons = List.copyOf(comparisons);
        fromMembers = List.copyOf(fromMembers);
    }

    /// Says where the store has a recorded state.
    public enum Place {
        /// Only this manager's state or its archiver has it.
        NOT_STORED,
        STORED,
        /// It is the end of a segment that no other segment continues.
        CHAIN_END
    }

    /// Says who has recorded a state.
    public enum Writer {
        /// This manager has seen the state in its own cluster.
        THIS_MANAGER,
        /// The segment has the ID of one of this manager's archivers. A clone of the running
        /// machine has that ID too.
        UNKNOWN,
        OTHER
    }

    /// The results of comparing the data with one recorded state, strongest first.
    ///
    /// @param byDigest by the keyspace digest, which a compaction makes incomparable
    /// @param byWatch equal if the archiver has followed the cluster through the state without a
    ///   break, and different if it has found other data there
    /// @param byLastWrites by the last writes of keys before the state, which may outlast a
    ///   compaction; see [ArchiveEnd], [SnapshotEnd] and [SampledPuts]
    public record Comparison(
            RecordedState state,
            Writer writer,
            Place place,
            Agreement byDigest,
            Agreement byWatch,
            Agreement byLastWrites) {

        boolean own() {
            return writer == Writer.THIS_MANAGER;
        }

        /// Returns whether any of the results is a difference.
        boolean differs() {
            return List.of(byDigest, byWatch, byLastWrites).contains(Agreement.DIFFERENT);
        }

        /// Returns a comparison of keyspace digests alone.
        public static Comparison ofDigests(
                RecordedState state, Writer writer, Place place, Agreement result) {
            return new Comparison(
                    state,
                    writer,
                    place,
                    result,
                    Agreement.NOT_COMPARABLE,
                    Agreement.NOT_COMPARABLE);
        }
    }

    /// The revision and key count of a snapshot, and what was stored before it.
    ///
    /// @param earlier the backups of all lineages
    /// @param archived the last archived revision of this manager's lineage, or 0
    /// @param replaced the lineages whose place the snapshot may take, the latest first
    public record Sizes(
            DataLossHeuristics.SnapshotStats snapshot,
            List<Backup> earlier,
            long archived,
            List<LostHistory> replaced) {

        public Sizes {
            earlier = List.copyOf(earlier);
            replaced = List.copyOf(replaced);
        }

        /// During a fork, the history is lost only if the snapshot continues no branch.
        Optional<Suspicion> lostHistory(Continuity continuity) {
            var suspicions = new ArrayList<Suspicion>();
            for (LostHistory history : replaced) {
                Optional<Suspicion> lost = history.suspicion(continuity, snapshot.revision());
                if (lost.isEmpty()) {
                    return Optional.empty();
                }
                suspicions.add(lost.get());
            }
            return suspicions.stream().findFirst();
        }

        List<Backup> earlierIn(LineageId lineage) {
            return earlier.stream().filter(backup -> backup.lineage().equals(lineage)).toList();
        }

        /// Returns the highest revision that this manager's lineage is known to have reached.
        long lastRevision(LineageId own) {
            Optional<Manifest> newest = DataLossHeuristics.newest(earlierIn(own));
            return Math.max(archived, newest.map(Manifest::revision).orElse(0L));
        }
    }

    /// Returns the evidence of an archiver that compares a member with its chain and its snapshots.
    public static HistoryEvidence ofMember(
            LineageId lineage, Map<RecordedState, Agreement> results) {
        var comparisons = new ArrayList<Comparison>();
        results.forEach((state, result) ->
                comparisons.add(
                        Comparison.ofDigests(
                                state, Writer.THIS_MANAGER, Place.NOT_STORED, result)));
        return ofArchiver(lineage, Lineages.NONE, comparisons);
    }

    /// Returns the evidence of an archiver that compares its chain with one of this manager's
    /// snapshots. Its watch is intact, so both are of one history.
    public static HistoryEvidence ofOwnSnapshot(RecordedState snapshot, Agreement result) {
        var archived =
                RecordedState.ofArchive(
                        snapshot.lineage(), snapshot.revision(), PublishedDigest.NONE);
        var comparison = Comparison.ofDigests(archived, Writer.THIS_MANAGER, Place.STORED, result);
        return ofArchiver(snapshot.lineage(), Lineages.NONE, List.of(comparison));
    }

    /// Returns the evidence of an archiver that compares its chain with other writers' objects.
    ///
    /// @param received the last revision that its intact watch has delivered
    public static HistoryEvidence ofOtherWriters(
            LineageId lineage,
            Lineages lineages,
            long received,
            Map<RecordedState, Agreement> results) {
        var position = RecordedState.ofArchive(lineage, received, PublishedDigest.NONE);
        var comparisons = new ArrayList<Comparison>();
        comparisons.add(
                Comparison.ofDigests(
                        position, Writer.THIS_MANAGER, Place.NOT_STORED, Agreement.EQUAL));
        // The chain has yet to reach the states that it cannot compare, or has passed them.
        results.forEach((state, result) -> {
            if (result != Agreement.NOT_COMPARABLE) {
                comparisons.add(Comparison.ofDigests(state, Writer.OTHER, Place.CHAIN_END, result));
            }
        });
        return ofArchiver(lineage, lineages, comparisons);
    }

    private static HistoryEvidence ofArchiver(
            LineageId lineage, Lineages lineages, List<Comparison> comparisons) {
        return new HistoryEvidence(
                lineage,
                lineages,
                List.of(),
                List.of(),
                comparisons,
                false,
                true,
                List.of(),
                Optional.empty());
    }

    /// Returns the states whose digests differ from the data, by revision.
    public List<RecordedState> differing() {
        return comparisons.stream()
                .filter(comparison -> comparison.byDigest() == Agreement.DIFFERENT)
                .map(Comparison::state)
                .sorted(RecordedState.BY_REVISION)
                .toList();
    }
}
