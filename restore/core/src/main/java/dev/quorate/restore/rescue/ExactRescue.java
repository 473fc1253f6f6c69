package dev.quorate.restore.rescue;

import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.restore.rescue.RescueResult.Doubtful;
import dev.quorate.restore.rescue.RescueResult.Lost;
import dev.quorate.restore.rescue.RescueResult.NameList;
import dev.quorate.restore.rescue.read.Tree;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Replays the log on a whole tree that it does not contradict, or on an empty database.
record ExactRescue(Rescue rescue) {

    /// Returns empty if there is no such base, or each has turned out to be false.
    Optional<RescueResult> run() throws IOException, InterruptedException {
        // An exact but much older state is worth less than a recent one with a few holes.
        long wanted = rescue.applied() - Candidate.RECENT;
        var ranked =
                rescue.trees.stream()
                        .filter(tree -> rescue.reach(tree) >= wanted)
                        .sorted(
                                Comparator.<Tree>comparingLong(rescue::reach)
                                        .thenComparing(Tree::referenced)
                                        .thenComparingLong(Tree::index)
                                        .reversed())
                        .toList();
        Candidate deferred = null;
        var result = Optional.<RescueResult>empty();
        for (var tree : ranked) {
            if (deferred != null
                    && !(tree.referenced()
                            && rescue.reach(tree) == rescue.reach(deferred.tree()))) {
                result = fromTree(deferred);
                deferred = null;
            }
            if (result.isEmpty() && tree.keys().holes() == 0 && tree.readable(BucketName.STATE)) {
                var candidate = Candidate.of(tree, rescue.log);
                if (candidate.lacksPut()
                        || !candidate.plausible(rescue.log, rescue.members)
                        || candidate.reusesRevisions(rescue::anchors)) {
                    continue;
                }
                if (deferred != null
                        && !(candidate.matched()
                                && tree.keys().revision() >= deferred.tree().keys().revision())) {
                    // A stale leaf is not newer than the previous commit.
                    result = fromTree(deferred);
                    deferred = null;
                }
                // The last leaf may be stale. The previous commit was synced before this one began.
                if (candidate.unexplained() > 0 && deferred == null) {
                    deferred = candidate;
                } else if (result.isEmpty()) {
                    result = fromTree(candidate);
                }
            }
            if (result.isPresent()) {
                return result;
            }
        }
        result = deferred == null ? result : fromTree(deferred);
        long last = rescue.reach(0);
        return result.isPresent() || !rescue.log.fromStart() || last < wanted
                ? result
                : exact(Contents.empty(), 1, last, true, "the log since the cluster began");
    }

    private Optional<RescueResult> fromTree(Candidate candidate)
            throws IOException, InterruptedException {
        var tree = candidate.tree();
        return exact(
                Contents.of(tree),
                tree.keys().revision(),
                rescue.reach(tree),
                candidate.unexplained() > 0 || !tree.referenced(),
                "a whole database at revision " + tree.keys().revision());
    }

    /// @param unconfirmed whether newer records on any page show that the base is false, rather
    ///   than that the log has lost its end
    private Optional<RescueResult> exact(
            Contents base, long revision, long last, boolean unconfirmed, String source)
            throws IOException, InterruptedException {
        try (var replay = Replay.run(rescue, base, revision, last, _ -> true)) {
            // Free pages of a restored database can have later revisions of the original cluster.
            boolean comparable = !rescue.log.restored() || unconfirmed;
            if (comparable) {
                replay.check().compare(rescue.databases);
            }
            boolean complete = rescue.reachesEnd(last);
            boolean behind = rescue.highestRevision() > replay.revision() && comparable;
            if (replay.check().firstMismatch() < Long.MAX_VALUE
                    || (complete && behind && unconfirmed)) {
                return Optional.empty();
            }
            if (!(replay.writeHistory() instanceof SnapshotVerdict.Intact(var report))
                    || report.warnings().stream()
                            .map(Corruption::kind)
                            .anyMatch(Corruption.Kind.HISTORY_INCONSISTENT::equals)) {
                return Optional.empty();
            }
            var none = new NameList().names();
            return Optional.of(
                    rescue.result(
                            complete && !behind ? Verdict.EXACT : Verdict.EXACT_TO_REVISION,
                            report,
                            source,
                            base.index(),
                            last,
                            new Lost(List.of(), none),
                            new Doubtful(rescue.options.includeDoubtful(), none),
                            replay.losses()));
        } catch (SnapshotException _) {
            return Optional.empty();
        }
    }
}
