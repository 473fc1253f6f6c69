package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Text;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.history.Branch;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;

import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/// Shows the [RecoveryWindow] of each branch in a store.
///
/// @param items the ranges of all branches
/// @param latest the lineage that `--latest` restores; empty while an operator has yet to choose
/// @param branches empty unless the store has several histories
/// @param healthy false if there is an undecided fork or a suspicious object in the archive
public record WindowInfo(
        List<Item> items,
        @JsonProperty("latestLineage") Optional<LineageId> latest,
        List<MissingRange> gaps,
        Optional<LatestDrill.Report> lastDrill,
        List<HistoryFindings.Mismatch> mismatches,
        List<BranchInfo> branches,
        List<Unusable> unusable,
        @JsonIgnore UnreadObjects unread,
        @JsonIgnore boolean healthy) {
    /// One of several histories.
    ///
    /// @param state `undecided`, `used`, `minority` or `abandoned`
    /// @param own whether this manager writes to it, and its past is confirmed
    /// @param unconfirmed whether its writer could not tell which other branch it continues
    public record BranchInfo(
            String id,
            String state,
            boolean own,
            boolean unconfirmed,
            @JsonIgnore boolean writtenHere,
            long lastRevision,
            Instant until,
            String writer) {
        static BranchInfo of(Branch branch, Branches all, boolean ofOwnLineage) {
            var state = branch.standing().text();
            if (branch.standing() == Branch.Standing.ELIGIBLE) {
                state = all.undecided().contains(branch) ? "undecided" : "used";
            }
            boolean writtenHere = branch.hasOwnLineage() && ofOwnLineage;
            return new BranchInfo(
                    branch.id(),
                    state,
                    writtenHere && !branch.unconfirmed(),
                    branch.unconfirmed(),
                    writtenHere,
                    branch.end().revision(),
                    branch.until(),
                    branch.writer().toString());
        }
    }

    /// A range of restorable revisions.
    ///
    /// @param confirmedRevision the revision up to which a snapshot confirms every restore in the
    ///   range
    /// @param until the last restorable point in time
    /// @param snapshots the revisions of the snapshots in the range
    /// @param snapshotCount more than the revisions, if an unchanged cluster was backed up again
    public record Item(
            @JsonUnwrapped RevisionRange revisions,
            long confirmedRevision,
            Instant until,
            List<Long> snapshots,
            int snapshotCount) {
        /// Returns whether this range is a shorter one with the same lineage and start as the
        /// other. Each branch has the start of the lineage that it has left.
        private boolean isStartOf(Item other) {
            return revisions.lineage().equals(other.revisions.lineage())
                    && revisions.first() == other.revisions.first()
                    && revisions.last() < other.revisions.last();
        }
    }

    /// An object in the archive that cannot be used.
    public record Unusable(String object, String reason) {
        static List<Unusable> of(LogCatalog log) {
            return log.unusable().stream()
                    .map(object -> new Unusable(object.key().text(), object.reason()))
                    .toList();
        }

        public String warning() {
            return "cannot use %s: %s".formatted(object, Text.printable(reason));
        }
    }

    /// @param own the lineage that this manager writes to
    static WindowInfo of(Branches branches, Optional<LineageId> own, Instant now) {
        var main = branches.main();
        var window = main.window();
        var log = main.log();
        boolean decided = branches.undecided().isEmpty();
        var items = new LinkedHashSet<Item>();
        for (var branch : branches.all()) {
            items.addAll(ranges(branches.historyOf(branch)));
        }
        var latest = Optional.<LineageId>empty();
        if (decided) {
            ranges(main).forEach(items::addLast);
            if (!window.undecided()) {
                latest = window.latest().map(RecoveryWindow.Range::lineage);
            }
        } else {
            var listed = items.stream().map(item -> item.revisions().lineage()).toList();
            ranges(main).stream()
                    .filter(range -> !listed.contains(range.revisions().lineage()))
                    .forEach(items::add);
        }
        boolean ownUnused =
                own.filter(lineage ->
                                main.lineages().minority(lineage)
                                        || main.lineages().abandoned(lineage))
                        .isPresent();
        var mismatches =
                log.unintendedGaps().stream()
                        .filter(gap -> gap.mismatch())
                        .map(HistoryFindings.Mismatch::of)
                        .toList();
        return new WindowInfo(
                items.stream().filter(range -> items.stream().noneMatch(range::isStartOf)).toList(),
                latest,
                window.missing(),
                window.lastDrill().map(drill -> drill.report(now)),
                mismatches,
                branches.all().stream()
                        .map(branch ->
                                BranchInfo.of(
                                        branch,
                                        branches,
                                        own.equals(Optional.of(branch.lineage()))))
                        .toList(),
                Unusable.of(log),
                main.unread(),
                decided && !main.unread().any() && !ownUnused && log.problems().isEmpty());
    }

    /// Orders lineages by time, and the ranges within each by revision.
    private static List<Item> ranges(StoredHistory history) {
        var window = history.window();
        var order = window.newest().reversed().stream().map(RecoveryWindow.Range::lineage).toList();
        var evidence = history.evidence();
        return window.ranges().stream()
                .sorted(Comparator.comparingInt(range -> order.indexOf(range.lineage())))
                .map(range ->
                        new Item(
                                range.revisions(),
                                evidence.confirmedRevision(range),
                                range.end(),
                                range.bases().stream().distinct().toList(),
                                range.bases().size()))
                .toList();
    }
}
