package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.Text;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.Branch;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.MissingRange;

import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/// The recovery window: the revision ranges that can be restored, and the gaps between them.
///
/// @param items the ranges of all branches
/// @param latest the lineage that `--latest` restores; empty while a fork is undecided
/// @param branches empty unless the store has several histories
/// @param healthy false if there is an undecided fork or a suspicious object in the archive
public record WindowInfo(
        List<Range> items,
        Optional<String> latest,
        List<Gap> gaps,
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
        static BranchInfo of(Branch branch, Branches all, Optional<LineageId> own) {
            var state = branch.standing().text();
            if (branch.standing() == Branch.Standing.ELIGIBLE) {
                state = all.undecided().contains(branch) ? "undecided" : "used";
            }
            boolean writtenHere = branch.recorded() && own.equals(Optional.of(branch.lineage()));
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
    /// @param snapshots the revisions of the snapshots in the range
    public record Range(
            String lineage,
            long firstRevision,
            long lastRevision,
            long confirmedRevision,
            Instant until,
            List<Long> snapshots) {
        /// Each branch has the start of the lineage that it has left.
        private boolean isStartOf(Range other) {
            return lineage.equals(other.lineage)
                    && firstRevision == other.firstRevision
                    && lastRevision < other.lastRevision;
        }
    }

    /// A range of revisions that cannot be restored.
    ///
    /// @param intended whether retention removed the revisions
    public record Gap(
            String lineage,
            long firstRevision,
            long lastRevision,
            List<String> reasons,
            @JsonIgnore boolean intended) {}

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
    static WindowInfo of(Branches branches, Optional<LineageId> own) {
        var main = branches.main();
        var window = main.window();
        var log = main.log();
        boolean decided = branches.undecided().isEmpty();
        var items = new LinkedHashSet<Range>();
        for (var branch : branches.all()) {
            items.addAll(ranges(branches.historyOf(branch)));
        }
        var latest = Optional.<String>empty();
        if (decided) {
            ranges(main).forEach(items::addLast);
            latest = window.newest().stream().findFirst().map(range -> range.lineage().text());
        } else {
            var listed = items.stream().map(Range::lineage).toList();
            ranges(main).stream()
                    .filter(range -> !listed.contains(range.lineage()))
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
                window.missing().stream().map(WindowInfo::gap).toList(),
                mismatches,
                branches.all().stream()
                        .map(branch -> BranchInfo.of(branch, branches, own))
                        .toList(),
                Unusable.of(log),
                main.unread(),
                decided && !main.unread().any() && !ownUnused && log.problems().isEmpty());
    }

    /// Orders lineages by time, and the ranges within each by revision.
    private static List<Range> ranges(StoredHistory history) {
        var window = history.window();
        var order = window.newest().reversed().stream().map(RecoveryWindow.Range::lineage).toList();
        var evidence = history.evidence();
        return window.ranges().stream()
                .sorted(Comparator.comparingInt(range -> order.indexOf(range.lineage())))
                .map(range ->
                        new Range(
                                range.lineage().text(),
                                range.first(),
                                range.last(),
                                evidence.confirmedRevision(range),
                                range.until(),
                                range.bases()))
                .toList();
    }

    private static Gap gap(MissingRange hole) {
        return new Gap(
                hole.lineage().text(), hole.first(), hole.last(), hole.reasons(), hole.intended());
    }
}
