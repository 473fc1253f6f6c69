package dev.quorate.app.status;

import dev.quorate.app.status.Condition.Severity;
import dev.quorate.app.status.Condition.Type;
import dev.quorate.backup.history.Branch;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.HistoryFindings.BranchSummary;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.CurrentLineage;
import dev.quorate.backup.status.CurrentLineage.Point;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Reports that the history of a cluster was lost or replaced outside Quorate, or may have been,
/// and that its backups have forked or contradict each other.
final class HistoryConditions {
    private HistoryConditions() {}

    static List<Condition> of(StoredClusterState state, ClusterView view, BackupStatus recovery)
            throws IOException {
        var conditions = new ArrayList<>(ofLineage(state, view, recovery));
        var findings = HistoryFindings.read(state);
        if (findings.isPresent()) {
            ofBranches(state.name(), findings.get().branches()).ifPresent(conditions::add);
            ofMismatches(state.name(), findings.get().openMismatches(state))
                    .ifPresent(conditions::add);
        }
        return conditions;
    }

    private static Optional<Condition> ofBranches(String name, List<BranchSummary> branches) {
        if (branches.isEmpty()) {
            return Optional.empty();
        }
        var own = branches.stream().filter(BranchSummary::own).findFirst();
        var others =
                branches.stream()
                        .filter(branch -> !branch.own())
                        .map(branch ->
                                "branch %s has %s".formatted(branch.id(), branch.description()))
                        .collect(Collectors.joining("; "));
        var window = "quorate backup window -c %s  # lists the branches".formatted(name);
        var choose =
                own.map(branch ->
                                "\nquorate backup choose-branch %s -c %s  # only if the data here is the real cluster's"
                                        .formatted(branch.id(), name))
                        .orElse("");
        var condition =
                switch (own.map(BranchSummary::standing).orElse(Branch.Standing.ELIGIBLE)) {
                    case ELIGIBLE ->
                            Condition.of(
                                            Type.HISTORY_FORKED,
                                            "another writer, such as a cloned node, has stored"
                                                + " different data for this cluster, and pruning is"
                                                + " suspended: "
                                                    + others)
                                    .withRemedy(window + choose);
                    case ABANDONED ->
                            Condition.of(
                                            Type.HISTORY_FORKED,
                                            "an operator has chosen another branch of the backups,"
                                                + " so restores do not use the backups from here: "
                                                    + others)
                                    .withRemedy(window + choose);
                    case MINORITY ->
                            Condition.of(
                                            Type.MINORITY_SERVING,
                                            "a minority of the known members serves data that does"
                                                + " not continue the backups, as an emptied member"
                                                + " does; --latest still restores the earlier data:"
                                                + " "
                                                    + others)
                                    .withRemedy(
                                            "stop etcd on the members that status lists, and start"
                                                    + " the other members\n"
                                                    + window
                                                    + choose);
                };
        return Optional.of(condition);
    }

    private static Optional<Condition> ofMismatches(
            String name, List<HistoryFindings.Mismatch> mismatches) {
        if (mismatches.isEmpty()) {
            return Optional.empty();
        }
        var newest =
                Collections.max(mismatches, Comparator.comparing(HistoryFindings.Mismatch::at));
        var remedy =
                "quorate backup window -c %1$s  # shows what can still be restored\nquorate backup accept-loss -c %1$s  # after checking the members' disks and memory"
                        .formatted(name);
        return Optional.of(
                Condition.of(Type.ARCHIVE_MISMATCH, newest.text())
                        .withSince(newest.at())
                        .withRemedy(remedy));
    }

    private static List<Condition> ofLineage(
            StoredClusterState state, ClusterView view, BackupStatus recovery) throws IOException {
        var recorded = CurrentLineage.read(state);
        if (recorded.isEmpty()) {
            return List.of();
        }
        var lineage = recorded.get();
        var name = state.name();
        var window = "quorate backup window -c " + name;
        var conditions = new ArrayList<Condition>();
        // Until its first backup, an in-place restore is not in the record.
        var restored =
                state.record()
                        .inPlace()
                        .filter(last -> last.at().isAfter(lineage.since()))
                        .isPresent();
        var unnoticed =
                recovery.spec().external().isPresent()
                        ? lostSinceBackup(state, view, lineage.lineage(), recovery)
                        : Optional.<Point>empty();
        var lost = lineage.lost().or(() -> unnoticed).filter(_ -> !restored);
        if (lost.isPresent()) {
            var message =
                    "the cluster lost its data: it was restored or re-created outside Quorate and is at revision %s, but the backups reach revision %d"
                            .formatted(
                                    view.revision() > 0 ? view.revision() : "unknown",
                                    lost.get().revision());
            var remedy =
                    "quorate restore run -c %1$s --to-revision %2$s --to-file %1$s.db  # the data"
                            + " before the loss\n"
                            + "quorate dr runbook -c %1$s  # how to restore it\n"
                            + (lineage.lost().isPresent()
                                    ? "quorate backup accept-loss"
                                    : "quorate backup now")
                            + " -c %1$s  # only to keep the new history";
            var condition =
                    Condition.of(Type.HISTORY_LOST, message)
                            .withRemedy(remedy.formatted(name, lost.get().text()));
            conditions.add(
                    lineage.lost().isPresent() ? condition.withSince(lineage.since()) : condition);
        } else if (recovery.now().isBefore(lineage.since().plus(CurrentLineage.REPORTED))) {
            lineage.change()
                    .map(message ->
                            Condition.of(Type.NEW_LINEAGE, message)
                                    .withSince(lineage.since())
                                    .withRemedy(window))
                    .ifPresent(conditions::add);
        }
        // Without an archive, this is normal for a cluster that is compacted between snapshots.
        var severity =
                recovery.spec().backup().archive().isPresent() ? Severity.WARNING : Severity.INFO;
        lineage.unverifiedAt(recovery.now())
                .ifPresent(last ->
                        conditions.add(
                                new Condition(
                                        Type.CONTINUITY_UNVERIFIED,
                                        severity,
                                        "",
                                        last.message(),
                                        Optional.of(last.at()),
                                        Optional.of(window))));
        return conditions;
    }

    /// Finds a loss that no backup has recorded yet. A member without quorum may only be behind.
    private static Optional<Point> lostSinceBackup(
            StoredClusterState state, ClusterView view, String lineage, BackupStatus recovery)
            throws IOException {
        // What was stored after the probe may be ahead of it. A running archiver records the loss
        // itself.
        long snapshot =
                LatestBackup.read(state)
                        .flatMap(LatestBackup::selectable)
                        .filter(last -> last.storedAt().isBefore(view.at()))
                        .map(LatestBackup::revision)
                        .orElse(0L);
        long archived =
                ArchiveWatermark.read(state)
                        .filter(mark -> mark.lineage().equals(lineage) && !recovery.archiving())
                        .map(ArchiveWatermark::revision)
                        .orElse(0L);
        return Optional.of(new Point(lineage, Math.max(snapshot, archived)))
                .filter(end ->
                        view.answers().stream().anyMatch(Answered::linearizable)
                                && end.lostAt(view.revision()));
    }
}
