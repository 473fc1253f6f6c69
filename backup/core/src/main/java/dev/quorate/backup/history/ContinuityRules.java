package dev.quorate.backup.history;

import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.HistoryEvidence.Comparison;
import dev.quorate.backup.history.HistoryEvidence.Place;
import dev.quorate.backup.history.HistoryEvidence.Sizes;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/// Decides which history the data of a cluster continues. It is a pure function of the
/// [HistoryEvidence], for snapshots and for the archiver.
///
/// The evidence compares the data with *recorded states*: snapshots, and positions in the archive.
/// Each comparison is equal, different or not comparable; see [#result]. The rules use these words:
///
/// - The *home* lineage is the lineage that this manager writes to; see [#home].
/// - The data *contradicts* a lineage if it differs from any state there. Otherwise, it *confirms*
///   the lineage if it equals the last state. After a compaction, it may do neither.
/// - The *own* states are those that this manager has seen in its cluster. The others may be from
///   another writer, such as the manager of a clone. The data *confirms the own states* if it
///   equals any state at or after the last own one. Otherwise, it *contradicts* them if it differs
///   from any state up to that revision.
/// - A lineage is *closed* once a rollback has given it a successor.
///
/// The first rule that applies decides. [#firstRuleThatApplies] has one exit for each:
///
/// 1. [#confirmedElsewhere]: The data confirms another branch or lineage, and **continues** it.
/// 2. [#staysInMinorityLineage]: The home lineage is that of a minority, and nothing differs. The
///    data **continues** it, or stays there **unconfirmed**.
/// 3. [#isNewMinority]: A minority of the members serves data that is not known to continue the
///    backups. It is a **minority**, with a lineage of its own.
/// 4. [#pastIsAmbiguous]: There are other writers, and the data may continue their past as well as
///    this manager's. It is **unconfirmed**, and starts a lineage without a past.
/// 5. [#lacksRecordedRollback]: Another manager has recorded a rollback that the data does not
///    have. The data has **forked**.
/// 6. [#nothingDiffers]: The data **continues** the home lineage, or stays there **unconfirmed**.
/// 7. [#onlyArchiveDiffers]: Only archived changes differ, and they end with the same events. The
///    **archive is wrong**.
/// 8. [#onlyOtherWriterDiffers]: Only the states of another writer differ. The data has **forked**.
/// 9. [#rolledBack]: Anything else differs. The cluster was **rolled back**.
///
/// Two steps follow. [#unlessDisputed] keeps a snapshot in its lineage if another member
/// contradicts it. [#suspicions] then lists the signs of data loss, which are independent of the
/// lineage: a snapshot can continue its lineage and still have lost most of its keys, and one in a
/// new lineage may be of an empty cluster; see [LostHistory].
public final class ContinuityRules {
    private final HistoryEvidence evidence;
    private final Lineages lineages;
    private final Map<LineageId, LineageComparison> compared = new TreeMap<>();

    /// @param suspicions the signs of data loss; a snapshot that has any never displaces another
    public record Verdict(Continuity continuity, List<Suspicion> suspicions) {
        public Verdict {
            suspicions = List.copyOf(suspicions);
        }
    }

    private ContinuityRules(HistoryEvidence evidence) {
        this.evidence = evidence;
        this.lineages = evidence.lineages();
        var results = new HashMap<LineageId, Map<Comparison, Agreement>>();
        for (Comparison comparison : evidence.comparisons()) {
            results.computeIfAbsent(comparison.state().lineage(), _ -> new LinkedHashMap<>())
                    .put(comparison, result(comparison));
        }
        results.forEach(
                (lineage, each) -> compared.put(lineage, new LineageComparison(lineage, each)));
    }

    public static Verdict decide(HistoryEvidence evidence) {
        var rules = new ContinuityRules(evidence);
        Continuity continuity = rules.unlessDisputed(rules.firstRuleThatApplies());
        return new Verdict(continuity, rules.suspicions(continuity));
    }

    private Continuity firstRuleThatApplies() {
        LineageComparison home = home();

        Optional<LineageId> other = confirmedElsewhere(home);
        if (other.isPresent()) { // Rule 1
            return new Continuity.Continues(other.get());
        }
        if (staysInMinorityLineage(home)) { // Rule 2
            return staying(home);
        }
        if (isNewMinority(home)) { // Rule 3
            return new Continuity.Minority(home.lineage(), home.lastRevision());
        }
        if (pastIsAmbiguous(home)) { // Rule 4
            return new Continuity.Unconfirmed(home.lineage(), /* opensLineage= */ true);
        }
        if (lacksRecordedRollback(home)) { // Rule 5
            return forking(home);
        }
        if (nothingDiffers(home)) { // Rule 6
            return staying(home);
        }
        if (onlyArchiveDiffers(home)) { // Rule 7
            return new Continuity.ArchiveWrong(
                    home.lineage(), states(home.with(Agreement.DIFFERENT)));
        }
        if (onlyOtherWriterDiffers(home)) { // Rule 8
            return forking(home);
        }
        return rolledBack(home); // Rule 9
    }

    /// Returns the strongest result of a comparison: the digest, then the archiver's watch, then
    /// the last writes. The watch cannot confirm a minority, because it may have followed other
    /// members.
    private Agreement result(Comparison comparison) {
        if (comparison.byDigest() != Agreement.NOT_COMPARABLE) {
            return comparison.byDigest();
        }
        if (comparison.byWatch() == Agreement.DIFFERENT) {
            return Agreement.DIFFERENT;
        }
        if (comparison.byWatch() == Agreement.EQUAL && !evidence.minority()) {
            return Agreement.EQUAL;
        }
        return comparison.byLastWrites();
    }

    private LineageComparison comparedWith(LineageId lineage) {
        return compared.getOrDefault(lineage, new LineageComparison(lineage, Map.of()));
    }

    /// Returns this manager's lineage, or the one that it had left for a minority that is gone.
    private LineageComparison home() {
        LineageComparison current = comparedWith(evidence.lineage());
        if (!lineages.minority(current.lineage())) {
            return current;
        }
        LineageId parent = lineages.afterRollbacks(lineages.ancestry(current.lineage()).get(1));
        if (!parent.clusterId().equals(current.lineage().clusterId())) {
            return current;
        }
        LineageComparison left = comparedWith(parent);
        if (left.confirmed() || left.ownConfirmed() || current.contradicted()) {
            return left;
        }
        // A compaction has removed the evidence, so the size of the cluster decides.
        boolean returned = !evidence.minority() && !left.contradicted() && !current.confirmed();
        return returned ? left : current;
    }

    /// Returns whether the backups have branches between which no operator has chosen. The data of
    /// a minority takes no part in that choice.
    private boolean duringFork() {
        return !evidence.undecided().isEmpty() && !evidence.minority();
    }

    /// Returns the branch or lineage that the data continues instead of staying at home (rule 1).
    private Optional<LineageId> confirmedElsewhere(LineageComparison home) {
        if (duringFork()) {
            return branchToJoin(home);
        }
        return lineageToJoin(home);
    }

    /// Returns the lineage of the branch whose end the data confirms, unless that is this manager's
    /// own branch. It compares the ends, because the branches of a fork may share a lineage.
    private Optional<LineageId> branchToJoin(LineageComparison home) {
        var results = new HashMap<RecordedState, Agreement>();
        evidence.comparisons().forEach(each -> results.put(each.state(), result(each)));
        for (Branch branch : evidence.undecided()) {
            boolean ownBranch = hasOwnStates(home) && branch.lineage().equals(home.lineage());
            if (ownBranch && results.get(branch.end()) == Agreement.EQUAL) {
                return Optional.empty();
            }
        }
        return confirmedBranch(evidence.undecided(), results)
                .filter(branch ->
                        branch.hasOwnLineage() && branch.end().revision() >= home.lastMatch())
                .map(Branch::lineage);
    }

    /// Returns the branch whose end some data has passed through. An idle clone ends in the real
    /// cluster's past, so the newest end decides, and none does if a newer one is not comparable.
    ///
    /// @param results lacks the ends that were not compared
    static Optional<Branch> confirmedBranch(
            List<Branch> branches, Map<RecordedState, Agreement> results) {
        Function<Branch, Agreement> result =
                branch -> results.getOrDefault(branch.end(), Agreement.NOT_COMPARABLE);
        return branches.stream()
                .filter(branch -> result.apply(branch) != Agreement.DIFFERENT)
                .max(
                        Comparator.comparing(Branch::end, RecordedState.BY_REVISION)
                                .thenComparing(branch -> result.apply(branch) == Agreement.EQUAL))
                .filter(branch -> result.apply(branch) == Agreement.EQUAL);
    }

    /// Returns the longest lineage that the data confirms, or else the successor of a closed home.
    private Optional<LineageId> lineageToJoin(LineageComparison home) {
        boolean closed = lineages.closed(home.lineage());
        if (!closed && home.confirmed() && !lineages.abandoned(home.lineage())) {
            return Optional.empty();
        }

        Optional<LineageId> longest =
                compared.values().stream()
                        .filter(other -> mayJoin(other, home))
                        .max(Comparator.comparingLong(LineageComparison::lastRevision))
                        .map(LineageComparison::lineage);
        if (longest.isPresent()) {
            return longest;
        }
        if (!closed || home.ownConfirmed() || evidence.minority()) {
            return Optional.empty();
        }

        // Another manager has recorded the same rollback, and may not have stored its snapshot yet.
        LineageComparison successor = successorOf(home);
        if (successor.confirmed() || (successor.isEmpty() && home.contradicted())) {
            return Optional.of(successor.lineage());
        }
        return Optional.empty();
    }

    private boolean mayJoin(LineageComparison other, LineageComparison home) {
        if (!other.confirmed() || lineages.closed(other.lineage())) {
            return false;
        }
        // The lineage of an idle clone is confirmed too, but ends in this cluster's past.
        if (other.lastRevision() < home.lastMatch()) {
            return false;
        }
        if (lineages.minority(other.lineage()) && !evidence.minority()) {
            return false;
        }
        return !hasOwnStates(home) || !lineages.abandoned(other.lineage());
    }

    private LineageComparison successorOf(LineageComparison closed) {
        return comparedWith(lineages.afterRollbacks(closed.lineage()));
    }

    private static boolean hasOwnStates(LineageComparison home) {
        return home.ownRevision() > 0;
    }

    /// Returns whether the data stays in the lineage that a minority already has (rule 2). Rule 3
    /// would otherwise open another one after each compaction.
    private boolean staysInMinorityLineage(LineageComparison home) {
        return lineages.minority(home.lineage()) && !home.contradicted();
    }

    /// Returns whether a minority serves data that is not known to continue the backups (rule 3).
    private boolean isNewMinority(LineageComparison home) {
        boolean continuesBackups = home.isEmpty() || home.confirmed() || home.ownConfirmed();
        return evidence.minority() && !continuesBackups;
    }

    /// Returns whether the data may continue another writer's past as well as this manager's (rule
    /// 4). Which signs of another writer count depends on the comparison with the own states.
    private boolean pastIsAmbiguous(LineageComparison home) {
        if (mayContinueRecordedRollback(home)) {
            return true;
        }
        if (home.ownContradicted()) {
            // The later rules can explain a known difference.
            return false;
        }
        if (home.ownConfirmed()) {
            return otherWriterMayHaveThisCluster(home);
        }
        // The own states are missing or not comparable, so any sign of another writer counts.
        return lineages.closed(home.lineage())
                || otherWriterIsAhead(home)
                || confirmsAbandonedBranch(home)
                || mayContinueUndecidedBranch(home);
    }

    /// Returns whether the home lineage is closed, and the data may belong to its successor.
    private boolean mayContinueRecordedRollback(LineageComparison home) {
        return lineages.closed(home.lineage())
                && !home.ownConfirmed()
                && !successorOf(home).contradicted();
    }

    /// Returns whether another writer has added states that cannot be compared. A difference or a
    /// recorded rollback would show that the writer has another cluster.
    private boolean otherWriterMayHaveThisCluster(LineageComparison home) {
        return !lineages.closed(home.lineage())
                && !home.contradicted()
                && home.followedByOtherWriter(Agreement.NOT_COMPARABLE);
    }

    private static boolean otherWriterIsAhead(LineageComparison home) {
        return home.followedByOtherWriter(Agreement.NOT_COMPARABLE)
                || home.followedByOtherWriter(Agreement.DIFFERENT);
    }

    /// Returns whether the data equals the end of an abandoned branch, beyond its last match in a
    /// home lineage that it does not confirm. A clone may return with a new state after the
    /// operator has chosen the real cluster's branch.
    private boolean confirmsAbandonedBranch(LineageComparison home) {
        if (home.confirmed()) {
            return false;
        }
        List<RecordedState> ends = evidence.abandoned().stream().map(Branch::end).toList();
        return evidence.comparisons().stream()
                .filter(each -> ends.contains(each.state()) && result(each) == Agreement.EQUAL)
                .anyMatch(each -> each.state().revision() > home.lastMatch());
    }

    private boolean mayContinueUndecidedBranch(LineageComparison home) {
        // This manager is the only writer of a lineage that rule 4 has opened for it before.
        boolean alreadySeparated = hasOwnStates(home) && lineages.unconfirmed(home.lineage());
        return duringFork() && !alreadySeparated;
    }

    /// Returns whether a rollback has closed the home lineage (rule 5). Rules 1 and 4 have taken
    /// the data that may have had this rollback too.
    private boolean lacksRecordedRollback(LineageComparison home) {
        return lineages.closed(home.lineage());
    }

    /// Returns whether no state of the home lineage differs from the data (rule 6).
    private static boolean nothingDiffers(LineageComparison home) {
        return !home.contradicted();
    }

    /// Returns whether only archived changes differ, and the archive still ends with the same
    /// events (rule 7). A replaced history differs in its last events too. A wrong change leaves
    /// the later ones intact.
    private static boolean onlyArchiveDiffers(LineageComparison home) {
        List<Comparison> differing = home.with(Agreement.DIFFERENT);
        long lastStored = 0;
        for (Comparison each : differing) {
            boolean endsWithOtherEvents =
                    each.place() == Place.CHAIN_END && each.byLastWrites() != Agreement.EQUAL;
            if (each.state().backup().isPresent() || endsWithOtherEvents) {
                return false;
            }
            if (each.place() != Place.NOT_STORED) {
                lastStored = each.state().revision();
            }
        }
        return differing.getLast().state().revision() <= lastStored;
    }

    /// Returns whether this manager has own states, and they are not contradicted (rule 8).
    private static boolean onlyOtherWriterDiffers(LineageComparison home) {
        return hasOwnStates(home) && !home.ownContradicted();
    }

    /// Returns the result of rule 9. If the evidence does not allow a new lineage, the snapshot
    /// stays where this manager has written so far, and becomes suspect.
    private Continuity rolledBack(LineageComparison home) {
        if (evidence.rollbackOpensLineage()) {
            return new Continuity.RolledBack(
                    home.lineage(), home.lastRevision(), /* opensLineage= */ true);
        }
        return new Continuity.RolledBack(
                evidence.lineage(), home.lastRevision(), /* opensLineage= */ false);
    }

    /// Returns the result of rules 2 and 6.
    private static Continuity staying(LineageComparison home) {
        if (home.isEmpty() || home.confirmed()) {
            return new Continuity.Continues(home.lineage());
        }
        return new Continuity.Unconfirmed(home.lineage(), /* opensLineage= */ false);
    }

    /// Returns the result of rules 5 and 8. It names the objects of the home lineage that belong to
    /// this side of the fork.
    private static Continuity forking(LineageComparison home) {
        long shared = home.sharedRevision();
        var continued = new ArrayList<>(home.with(Agreement.EQUAL));
        if (hasOwnStates(home) && !home.ownContradicted()) {
            home.with(Agreement.NOT_COMPARABLE).stream()
                    .filter(Comparison::own)
                    .forEach(continued::add);
        }

        List<Comparison> archived =
                continued.stream()
                        .filter(each -> each.state().backup().isEmpty())
                        .sorted(
                                Comparator.comparing(
                                        Comparison::state, RecordedState.BY_REVISION.reversed()))
                        .toList();
        // The archiver's last changes may never leave its spool, so the end in the store counts
        // too.
        Stream<Comparison> storedEnd =
                archived.stream().filter(each -> each.place() != Place.NOT_STORED).limit(1);
        List<LineageManifest.SegmentEnd> ends =
                Stream.concat(archived.stream().limit(1), storedEnd)
                        .map(Comparison::state)
                        .map(state ->
                                new LineageManifest.SegmentEnd(state.revision(), state.digest()))
                        .distinct()
                        .toList();
        List<BackupId> backups =
                states(continued).stream()
                        .filter(state -> state.revision() > shared)
                        .flatMap(state -> state.backup().stream())
                        .sorted()
                        .toList();
        var side = new LineageManifest.Fork(LineageManifest.Fork.Kind.DIVERGED, ends, backups);
        return new Continuity.Forked(home.lineage(), shared, side);
    }

    private static List<RecordedState> states(List<Comparison> comparisons) {
        return comparisons.stream().map(Comparison::state).toList();
    }

    /// Keeps a snapshot in its lineage if another member contradicts it, because it may only show
    /// that its source is corrupt.
    private Continuity unlessDisputed(Continuity found) {
        boolean disputed =
                evidence.fromMembers().stream()
                        .anyMatch(
                                suspicion -> suspicion.cause() == Suspicion.Cause.MEMBER_MISMATCH);
        if (!disputed) {
            return found;
        }
        // The archiver has found the other history on several members, or in the store.
        boolean seenByArchiver =
                evidence.comparisons().stream()
                        .anyMatch(comparison -> comparison.byWatch() != Agreement.NOT_COMPARABLE);
        boolean stands =
                switch (found) {
                    case Continuity.ArchiveWrong _ -> false;
                    case Continuity.Unconfirmed(var lineage, boolean opens) ->
                            opens || seenByArchiver || lineage.equals(evidence.lineage());
                    case Continuity.Continues(var lineage) ->
                            duringFork() || seenByArchiver || lineage.equals(evidence.lineage());
                    case Continuity.RolledBack _, Continuity.Forked _, Continuity.Minority _ ->
                            seenByArchiver;
                };
        if (stands) {
            return found;
        }
        return new Continuity.Unconfirmed(evidence.lineage(), /* opensLineage= */ false);
    }

    /// Lists the signs of data loss: a lost history, the snapshot's size, a rollback that opens no
    /// lineage, and the findings of the members.
    private List<Suspicion> suspicions(Continuity continuity) {
        var suspicions = new ArrayList<Suspicion>();
        evidence.sizes().flatMap(sizes -> sizes.lostHistory(continuity)).ifPresent(suspicions::add);
        if (evidence.sizes().isPresent() && !continuity.opensLineage()) {
            Sizes sizes = evidence.sizes().get();
            LineageId lineage = continuity.lineage();
            long archived = lineage.equals(evidence.lineage()) ? sizes.archived() : 0;
            suspicions.addAll(
                    DataLossHeuristics.of(sizes.snapshot(), sizes.earlierIn(lineage), archived));
            if (continuity instanceof Continuity.RolledBack
                    && suspicions.stream().noneMatch(Suspicion::disputes)) {
                suspicions.add(
                        new Suspicion(
                                Suspicion.Cause.ROLLBACK,
                                "revision %d in the snapshot differs from the backups: the cluster was rolled back"
                                        .formatted(sizes.lastRevision(lineage))));
            }
        }
        suspicions.addAll(evidence.fromMembers());
        return suspicions;
    }
}
