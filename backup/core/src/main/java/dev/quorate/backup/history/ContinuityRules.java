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
/// Of the comparisons with a recorded state, the strongest that has a result counts; see [#result].
/// The first of these rules that applies then decides:
///
/// 1. Content confirms another branch or lineage. The data **continues** that one.
/// 2. A minority of the members serves data that is not known to continue the backups. It is a
///    **minority**, with a lineage of its own.
/// 3. There are other writers, and content cannot confirm the link to any past. The data is
///    **unconfirmed**, and starts a lineage without a past.
/// 4. Another manager has recorded a rollback that the data does not have. It has **forked**.
/// 5. Nothing differs. The data **continues** its lineage, or stays there **unconfirmed**.
/// 6. Only archived changes differ, and they end with the same events. The **archive is wrong**.
/// 7. Only the objects of another writer differ. The data has **forked**.
/// 8. The cluster was **rolled back**.
///
/// A snapshot that another member contradicts condemns nothing, and stays in its lineage. Suspicion
/// is separate: a snapshot can continue its lineage and still have lost most of its keys, and one
/// in a new lineage may be of an empty cluster; see [LostHistory].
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
        Continuity continuity = rules.unlessDisputed(rules.byContent());
        return new Verdict(continuity, rules.suspicions(continuity));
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

    /// Returns the strongest result. A minority need not be the cluster that was watched.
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

    private Continuity byContent() {
        LineageComparison home = home();
        LineageId lineage = home.lineage();

        Optional<LineageId> confirmed = duringFork() ? branchToJoin(home) : lineageToJoin(home);
        if (confirmed.isPresent()) {
            return new Continuity.Continues(confirmed.get());
        }
        if (lineages.minority(lineage) && !home.contradicted()) {
            return staying(home);
        }
        if (evidence.minority() && !(home.isEmpty() || home.confirmed() || home.ownConfirmed())) {
            return new Continuity.Minority(lineage, home.lastRevision());
        }
        if (lacksLinkAmongWriters(home)) {
            return new Continuity.Unconfirmed(lineage, true);
        }
        if (lineages.closed(lineage)) {
            return forking(home);
        }
        if (!home.contradicted()) {
            return staying(home);
        }
        if (onlyArchiveDiffers(home)) {
            return new Continuity.ArchiveWrong(lineage, states(home.with(Agreement.DIFFERENT)));
        }
        if (home.ownRevision() > 0 && !home.ownContradicted()) {
            return forking(home);
        }
        if (!evidence.followsRollback()) {
            return new Continuity.RolledBack(evidence.lineage(), home.lastRevision(), false);
        }
        return new Continuity.RolledBack(lineage, home.lastRevision(), true);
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

    private boolean duringFork() {
        return !evidence.undecided().isEmpty() && !evidence.minority();
    }

    /// Compares the ends of the branches, because the sides of a fork may share a lineage.
    private Optional<LineageId> branchToJoin(LineageComparison home) {
        var results = new HashMap<RecordedState, Agreement>();
        evidence.comparisons().forEach(each -> results.put(each.state(), result(each)));
        for (Branch branch : evidence.undecided()) {
            boolean own = home.ownRevision() > 0 && branch.lineage().equals(home.lineage());
            if (own && results.get(branch.end()) == Agreement.EQUAL) {
                return Optional.empty();
            }
        }
        return confirmedBranch(evidence.undecided(), results)
                .filter(branch -> branch.recorded() && branch.end().revision() >= home.lastMatch())
                .map(Branch::lineage);
    }

    private Optional<LineageId> lineageToJoin(LineageComparison home) {
        boolean closed = lineages.closed(home.lineage());
        if (!closed && home.confirmed() && !lineages.abandoned(home.lineage())) {
            return Optional.empty();
        }
        // The lineage of an idle clone is confirmed too, but ends in this cluster's past.
        Optional<LineageId> confirmed =
                compared.values().stream()
                        .filter(other -> other.confirmed() && !lineages.closed(other.lineage()))
                        .filter(other -> other.lastRevision() >= home.lastMatch())
                        .filter(other -> evidence.minority() || !lineages.minority(other.lineage()))
                        .filter(other ->
                                home.ownRevision() == 0 || !lineages.abandoned(other.lineage()))
                        .max(Comparator.comparingLong(LineageComparison::lastRevision))
                        .map(LineageComparison::lineage);
        if (confirmed.isPresent() || !closed || home.ownConfirmed() || evidence.minority()) {
            return confirmed;
        }
        // Another manager has recorded the same rollback, and may not have stored its snapshot yet.
        LineageComparison successor = successorOf(home);
        if (successor.confirmed() || (successor.isEmpty() && home.contradicted())) {
            return Optional.of(successor.lineage());
        }
        return Optional.empty();
    }

    private LineageComparison successorOf(LineageComparison closed) {
        return comparedWith(lineages.afterRollbacks(closed.lineage()));
    }

    /// Returns whether the data may continue another writer's past as well as this manager's.
    private boolean lacksLinkAmongWriters(LineageComparison home) {
        boolean closed = lineages.closed(home.lineage());
        if (closed && !home.ownConfirmed() && !successorOf(home).contradicted()) {
            return true;
        }
        if (home.ownContradicted()) {
            return false;
        }
        if (home.ownConfirmed()) {
            // A difference proves the fork. Without one, the other writer may have this cluster.
            return !closed
                    && !home.contradicted()
                    && home.followedByOtherWriter(Agreement.NOT_COMPARABLE);
        }
        if (closed
                || home.followedByOtherWriter(Agreement.NOT_COMPARABLE)
                || home.followedByOtherWriter(Agreement.DIFFERENT)) {
            return true;
        }
        if (!home.confirmed() && confirmsAbandonedBranch(home)) {
            return true;
        }
        // This manager is the only writer of the lineage that it has opened for the same doubt.
        boolean apart = home.ownRevision() > 0 && lineages.unconfirmed(home.lineage());
        return duringFork() && !apart;
    }

    /// Returns whether the data equals the end of an abandoned branch, beyond its last match in its
    /// own lineage. A clone may return with a new state after the operator has chosen the real
    /// cluster's branch.
    private boolean confirmsAbandonedBranch(LineageComparison home) {
        List<RecordedState> ends = evidence.abandoned().stream().map(Branch::end).toList();
        return evidence.comparisons().stream()
                .filter(each -> ends.contains(each.state()) && result(each) == Agreement.EQUAL)
                .anyMatch(each -> each.state().revision() > home.lastMatch());
    }

    private static Continuity staying(LineageComparison home) {
        if (home.isEmpty() || home.confirmed()) {
            return new Continuity.Continues(home.lineage());
        }
        return new Continuity.Unconfirmed(home.lineage(), false);
    }

    /// Returns whether only archived changes differ, and the archive still ends with the same
    /// events. A replaced history differs in its last events too. A wrong change leaves the later
    /// ones intact.
    private static boolean onlyArchiveDiffers(LineageComparison home) {
        List<Comparison> differing = home.with(Agreement.DIFFERENT);
        long lastStored = 0;
        for (Comparison each : differing) {
            boolean otherEnd =
                    each.place() == Place.CHAIN_END && each.byLastWrites() != Agreement.EQUAL;
            if (each.state().backup().isPresent() || otherEnd) {
                return false;
            }
            if (each.place() != Place.NOT_STORED) {
                lastStored = each.state().revision();
            }
        }
        return differing.getLast().state().revision() <= lastStored;
    }

    /// Names the objects of the lineage that belong to this side.
    private static Continuity forking(LineageComparison home) {
        long shared = home.sharedRevision();
        var continued = new ArrayList<>(home.with(Agreement.EQUAL));
        if (home.ownRevision() > 0 && !home.ownContradicted()) {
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
        return stands ? found : new Continuity.Unconfirmed(evidence.lineage(), false);
    }

    private List<Suspicion> suspicions(Continuity continuity) {
        var suspicions = new ArrayList<Suspicion>();
        evidence.sizes().flatMap(sizes -> sizes.lostHistory(continuity)).ifPresent(suspicions::add);
        if (evidence.sizes().isPresent() && !continuity.opensLineage()) {
            Sizes sizes = evidence.sizes().get();
            LineageId lineage = continuity.lineage();
            long archived = lineage.equals(evidence.lineage()) ? sizes.archived() : 0;
            suspicions.addAll(
                    DataLossHeuristics.of(
                            sizes.snapshot(), sizes.earlierIn(lineage), archived, sizes.trusted()));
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
