package dev.quorate.backup.history;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.Remedy;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.manager.plan.model.RestoreSuggestion;
import dev.quorate.manager.spec.ClusterSpec;

import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/// The forks, mismatches and lost history in the configured store, cached in the state for status
/// and alerts.
///
/// @param at when the listing of the store began
/// @param branches the branches that need an operator: those of an undecided fork, or this
///   manager's and its rivals if restores do not use this manager's
/// @param mismatches those that no operator has accepted, and retention has not passed yet
/// @param lost present until the operator restores the cluster or accepts the loss
public record HistoryFindings(
        int format,
        Instant at,
        List<BranchSummary> branches,
        List<Mismatch> mismatches,
        Optional<Loss> lost) {
    private static final int FORMAT = 1;

    /// @param own whether this manager writes to the branch
    /// @param unconfirmed see [Branch]
    public record BranchSummary(
            String id,
            Branch.Standing standing,
            boolean own,
            boolean unconfirmed,
            String description) {}

    /// A history that the cluster no longer has; see [LostHistory].
    ///
    /// @param revision the end of that history
    /// @param since when the first backup without it was taken
    /// @param undecidedLineage the lineage of that history, if `--latest` refuses to choose it
    public record Loss(long revision, Instant since, Optional<LineageId> undecidedLineage) {

        public String describe() {
            if (undecidedLineage.isPresent()) {
                return LostHistory.describeUndecided(revision);
            }
            return LostHistory.describe(revision);
        }

        /// Returns the commands that restore the history into the running cluster.
        public Remedy restore(ClusterSpec spec) {
            if (undecidedLineage.isPresent()) {
                return RestoreSuggestion.afterLoss(
                        spec, "--to-revision", undecidedLineage.get() + "@" + revision);
            }
            return RestoreSuggestion.afterLoss(spec, "--latest");
        }

        static Optional<Loss> of(StoredHistory history) {
            Optional<Backup> newest = history.backups().afterLostHistory();
            RecoveryWindow window = history.window();
            Optional<RecoveryWindow.Range> latest = window.latest();
            if (newest.isEmpty() || latest.isEmpty()) {
                return Optional.empty();
            }
            Backup first =
                    history.backups().backups().stream()
                            .filter(backup -> backup.lineage().equals(newest.get().lineage()))
                            .findFirst()
                            .orElseThrow();
            Optional<LineageId> undecided = Optional.empty();
            if (window.undecided()) {
                undecided = Optional.of(latest.get().lineage());
            }
            return Optional.of(
                    new Loss(latest.get().last(), first.manifest().takenAt(), undecided));
        }
    }

    /// Archived revisions that a snapshot has contradicted.
    public record Mismatch(
            LineageId lineage,
            @JsonProperty("firstRevision") long first,
            @JsonProperty("lastRevision") long last,
            String reason,
            Instant at) {
        public static Mismatch of(Gap gap) {
            return new Mismatch(
                    gap.lineage(), gap.first(), gap.last(), gap.reason(), gap.recordedAt());
        }

        public String text() {
            return "%s, so archived revisions %d to %d may be wrong".formatted(reason, first, last);
        }
    }

    static HistoryFindings of(StoredHistory stored, HistoryLedger own, Instant listedAt)
            throws IOException {
        var branches = Branches.of(stored);
        var ownLineage = own.lastLineage();
        var reported = new LinkedHashSet<>(branches.undecided());
        for (var branch : branches.all()) {
            if (ownLineage.equals(Optional.of(branch.lineage()))
                    && branch.standing() != Branch.Standing.ELIGIBLE) {
                reported.add(branch);
                branches.rivalsOf(branch).stream()
                        .filter(rival -> rival.standing() == Branch.Standing.ELIGIBLE)
                        .forEach(reported::add);
            }
        }
        var summaries =
                reported.stream()
                        .map(branch ->
                                new BranchSummary(
                                        branch.id(),
                                        branch.standing(),
                                        ownLineage.equals(Optional.of(branch.lineage())),
                                        branch.unconfirmed(),
                                        branch.description()))
                        .toList();
        var mismatches =
                stored.log().openGaps().stream().filter(Gap::mismatch).map(Mismatch::of).toList();
        return new HistoryFindings(
                FORMAT, listedAt, summaries, mismatches, Loss.of(branches.main()));
    }
}
