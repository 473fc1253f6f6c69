package dev.quorate.backup.history;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Selects the history that a restore or a query reads. It takes the first of these that applies:
///
/// 1. The branch that the operator names.
/// 2. The only branch that has the lineage of the target.
/// 3. The history without abandoned branches and minorities, unless a fork is undecided.
/// 4. The lineage that has replaced all undecided branches, after a restore.
/// 5. The branch that the running cluster continues.
///
/// @param ownLineage the lineage that this manager wrote to last
public record BranchSelector(
        StoredHistory stored,
        UnrecordedForks search,
        LiveContent live,
        Optional<LineageId> ownLineage) {

    /// @param explanation says why this history was selected, if there are others
    /// @param cluster whether the running cluster continues it
    public record Selection(
            StoredHistory history, Optional<String> explanation, Comparison cluster) {
        /// A history that the records alone select, so the cluster is not asked.
        public Selection(StoredHistory history, Optional<String> explanation) {
            this(history, explanation, () -> Agreement.NOT_COMPARABLE);
        }
    }

    /// Compares a branch with the running cluster. This downloads a snapshot only if the operator
    /// has chosen among several branches.
    public interface Comparison {
        Agreement get() throws InterruptedException;
    }

    /// Selects the branch for a reader that names neither a branch nor a lineage.
    ///
    /// @throws OperatorException [ErrorCode#HISTORY_FORKED] if no rule applies
    public Selection select() throws IOException, InterruptedException {
        Branches branches = branches();
        stored.requireKnownLineages("cannot select a lineage");
        if (branches.all().isEmpty()) {
            return new Selection(stored, Optional.empty());
        }
        if (!branches.undecided().isEmpty() && unreplaced(branches).isEmpty()) {
            var replacement = branches.replacementOf(branches.undecided().getFirst()).orElseThrow();
            return new Selection(
                    branches.historyOf(replacement),
                    Optional.of(
                            "The backups before lineage %s have forked, and are read only with --branch."
                                    .formatted(replacement.lineage())));
        }
        return confirmed(branches);
    }

    /// Selects the branch that the operator has named.
    public Selection selectNamed(String id) throws IOException, InterruptedException {
        Branches branches = branches();
        return requested(branches, branches.named(id), "as requested");
    }

    /// Selects the branch that has a lineage. If several have it, they are decided as in [#select].
    public Selection selectHaving(LineageId target) throws IOException, InterruptedException {
        Branches branches = branches();
        if (branches.all().isEmpty()) {
            return new Selection(stored, Optional.empty());
        }
        var having =
                branches.all().stream()
                        .filter(branch -> stored.lineages().past(branch.lineage()).contains(target))
                        .toList();
        if (having.isEmpty()) {
            return new Selection(branches.main(), Optional.empty());
        }
        if (having.size() == 1) {
            return requested(branches, having.getFirst(), "which has the requested lineage");
        }
        if (!branches.undecided().isEmpty() && unreplaced(branches).isEmpty()) {
            throw forked(branches.undecided());
        }
        return confirmed(branches);
    }

    private Branches branches() throws IOException, InterruptedException {
        return Branches.of(stored, wronglyClosed()).withUnrecorded(search);
    }

    /// Returns the undecided branches that no in-place restore has replaced.
    private static List<Branch> unreplaced(Branches branches) {
        return branches.undecided().stream()
                .filter(branch -> branches.replacementOf(branch).isEmpty())
                .toList();
    }

    /// Selects the main branch, or among undecided ones the one that matches the running cluster.
    private Selection confirmed(Branches branches) throws IOException, InterruptedException {
        if (branches.undecided().isEmpty()) {
            return new Selection(branches.main(), unusedBranch(branches));
        }
        List<Branch> undecided = unreplaced(branches);
        var agreements = live.compareAll(undecided.stream().map(Branch::end).toList());
        var confirmed =
                ContinuityRules.confirmedBranch(undecided, agreements)
                        .orElseThrow(() -> forked(undecided));
        return using(
                branches, confirmed, "which matches the running cluster", () -> Agreement.EQUAL);
    }

    /// Returns this manager's lineage if another has recorded a rollback that the cluster never
    /// had.
    private Set<LineageId> wronglyClosed() throws InterruptedException {
        var end =
                ownLineage
                        .filter(stored.lineages()::closed)
                        .flatMap(own -> stored.states(own).stream().max(RecordedState.BY_REVISION));
        if (end.isPresent() && live.compare(end.get()) == Agreement.EQUAL) {
            return Set.of(end.get().lineage());
        }
        return Set.of();
    }

    private Selection requested(Branches branches, Branch branch, String reason) {
        return using(branches, branch, reason, () -> compareWithCluster(branch));
    }

    /// If a compaction prevents the comparison, this manager's lineage is taken for the cluster's.
    private Agreement compareWithCluster(Branch branch) throws InterruptedException {
        Agreement compared = live.compare(branch.end());
        boolean otherLineage = ownLineage.filter(own -> !own.equals(branch.lineage())).isPresent();
        if (compared == Agreement.NOT_COMPARABLE && otherLineage) {
            return Agreement.DIFFERENT;
        }
        return compared;
    }

    private static Selection using(
            Branches branches, Branch branch, String reason, Comparison cluster) {
        return new Selection(
                branches.historyOf(branch),
                Optional.of("Using branch %s of the backups, %s.".formatted(branch.id(), reason)),
                cluster);
    }

    /// Names a branch that the operator may have expected: this manager's, or the one with the
    /// newest backups.
    private Optional<String> unusedBranch(Branches branches) {
        var newest = branches.all().stream().max(Comparator.comparing(Branch::until)).orElseThrow();
        for (var branch : branches.all()) {
            boolean own = ownLineage.equals(Optional.of(branch.lineage()));

            if (branch.standing() != Branch.Standing.ELIGIBLE && (own || branch.equals(newest))) {
                return Optional.of(
                        "The %s branch is not used. It ends with %s. To restore it, add --branch %s."
                                .formatted(
                                        branch.standing().text(),
                                        branch.description(),
                                        branch.id()));
            }
        }
        return Optional.empty();
    }

    private OperatorException forked(List<Branch> undecided) {
        Remedy remedy = Remedy.NONE;
        for (var branch : undecided) {
            var owner = "";
            if (branch.unconfirmed()) {
                owner = "has no confirmed past; ";
            } else if (branch.hasOwnLineage() && ownLineage.equals(Optional.of(branch.lineage()))) {
                owner = "this manager's; ";
            }
            remedy =
                    remedy.then(
                            Remedy.repeat()
                                    .with("--branch", branch.id())
                                    .comment(owner + branch.description()));
        }
        return ErrorCode.HISTORY_FORKED.error(
                "the backups of cluster %s have %d branches, and no running cluster confirms one"
                        .formatted(stored.backups().cluster(), undecided.size()),
                "Nothing was restored or changed.",
                remedy);
    }
}
