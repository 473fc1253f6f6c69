package dev.quorate.app.status.rules;

import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Condition.Severity;
import dev.quorate.app.status.model.DataComparison;
import dev.quorate.backup.history.Branch;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.HistoryFindings.BranchSummary;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.CurrentLineage;
import dev.quorate.backup.status.CurrentLineage.Point;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.Capability;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Reports that members or backups disagree, or that the history was replaced outside Quorate.
final class IntegrityRules {
    static final List<Rule> ALL =
            List.of(
                    Rule.single(IntegrityRules::membersDiffer),
                    Rule.single(IntegrityRules::forked),
                    Rule.single(IntegrityRules::archiveMismatch),
                    Rule.single(IntegrityRules::historyLost),
                    Rule.single(IntegrityRules::historyReplaced),
                    Rule.single(IntegrityRules::continuityUnverified));

    private IntegrityRules() {}

    /// Reports the last mismatch, unless its members have since been removed.
    static Optional<Condition> membersDiffer(ClusterFacts facts) {
        if (facts.history().comparison().isEmpty()) {
            return Optional.empty();
        }
        DataComparison last = facts.history().comparison().get();
        List<String> members =
                last.differing().stream()
                        .flatMap(id -> facts.view().member(id).stream())
                        .map(seen -> seen.member().label())
                        .toList();
        if (members.size() < (last.majority() ? 1 : 2)) {
            return Optional.empty();
        }
        String message =
                last.majority()
                        ? "the data of %s differs from the other members (HashKV at revision %d)"
                        : "the data of %s differs, and no majority agrees (HashKV at revision %d)";
        String remedy;
        if (!facts.can(Capability.CHANGE_MEMBERS)) {
            remedy = "quorate dr runbook -c " + facts.name();
        } else if (last.majority()) {
            remedy = "quorate member replace %s -c %s".formatted(members.getFirst(), facts.name());
        } else {
            remedy = "quorate etcdctl -c %s -- endpoint hashkv --cluster".formatted(facts.name());
        }
        return Optional.of(
                Condition.of(
                                Reason.DATA_MISMATCH,
                                message.formatted(String.join(", ", members), last.revision()))
                        .withRemedy(remedy));
    }

    static Optional<Condition> forked(ClusterFacts facts) {
        String name = facts.name();
        List<BranchSummary> branches = facts.history().branches();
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
                                            Reason.HISTORY_FORKED,
                                            "another writer, such as a cloned node, has stored"
                                                + " different data for this cluster, and pruning is"
                                                + " suspended: "
                                                    + others)
                                    .withRemedy(window + choose);
                    case ABANDONED ->
                            Condition.of(
                                            Reason.HISTORY_FORKED,
                                            "an operator has chosen another branch of the backups,"
                                                + " so restores do not use the backups from here: "
                                                    + others)
                                    .withRemedy(window + choose);
                    case MINORITY ->
                            Condition.of(
                                            Reason.MINORITY_SERVING,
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

    static Optional<Condition> archiveMismatch(ClusterFacts facts) {
        String name = facts.name();
        List<HistoryFindings.Mismatch> mismatches = facts.history().mismatches();
        if (mismatches.isEmpty()) {
            return Optional.empty();
        }
        var newest =
                Collections.max(mismatches, Comparator.comparing(HistoryFindings.Mismatch::at));
        var remedy =
                "quorate backup window -c %1$s  # shows what can still be restored\nquorate backup accept-loss -c %1$s  # after checking the members' disks and memory"
                        .formatted(name);
        return Optional.of(
                Condition.of(Reason.ARCHIVE_MISMATCH, newest.text())
                        .withSince(newest.at())
                        .withRemedy(remedy));
    }

    static Optional<Condition> historyLost(ClusterFacts facts) {
        if (facts.history().lineage().isEmpty()) {
            return Optional.empty();
        }
        CurrentLineage lineage = facts.history().lineage().get();
        Optional<Point> lost = lineage.lost().or(() -> lostSinceBackup(facts, lineage.lineage()));
        if (lost.isEmpty() || restoredSince(facts, lineage)) {
            return Optional.empty();
        }
        long revision = facts.view().revision();
        boolean recorded = lineage.lost().isPresent();
        String message =
                "the cluster lost its data: it was restored or re-created outside Quorate and is at revision %s, but the backups reach revision %d"
                        .formatted(revision > 0 ? revision : "unknown", lost.get().revision());
        String remedy =
                "quorate restore run -c %1$s --to-revision %2$s --to-file %1$s.db  # the data before the loss\nquorate dr runbook -c %1$s  # how to restore it\nquorate backup %3$s -c %1$s  # only to keep the new history"
                        .formatted(
                                facts.name(), lost.get().text(), recorded ? "accept-loss" : "now");
        Condition condition = Condition.of(Reason.HISTORY_LOST, message).withRemedy(remedy);
        return Optional.of(recorded ? condition.withSince(lineage.since()) : condition);
    }

    /// Until its first backup, an in-place restore is not in the record of the lineage.
    private static boolean restoredSince(ClusterFacts facts, CurrentLineage lineage) {
        return facts.record()
                .inPlace()
                .filter(last -> last.at().isAfter(lineage.since()))
                .isPresent();
    }

    /// Finds a loss that no backup has recorded yet. A member without quorum may only be behind.
    private static Optional<Point> lostSinceBackup(ClusterFacts facts, String lineage) {
        ClusterView view = facts.view();
        if (facts.can(Capability.GUARD_HISTORY)
                || view.answers().stream().noneMatch(Answered::linearizable)) {
            return Optional.empty();
        }
        // What was stored after the probe may be ahead of it. A running archiver records the loss
        // itself.
        long snapshot =
                facts.store()
                        .lastBackup()
                        .flatMap(LatestBackup::selectable)
                        .filter(last -> last.storedAt().isBefore(view.at()))
                        .map(LatestBackup::revision)
                        .orElse(0L);
        long archived =
                facts.history()
                        .archived()
                        .filter(mark ->
                                mark.lineage().equals(lineage) && !facts.backups().archiving())
                        .map(ArchiveWatermark::revision)
                        .orElse(0L);
        return Optional.of(new Point(lineage, Math.max(snapshot, archived)))
                .filter(end -> end.lostAt(view.revision()));
    }

    /// A rollback discards acknowledged writes, however far the revision has risen since.
    static Optional<Condition> historyReplaced(ClusterFacts facts) {
        if (facts.history().lineage().isEmpty() || historyLost(facts).isPresent()) {
            return Optional.empty();
        }
        CurrentLineage lineage = facts.history().lineage().get();
        if (restoredSince(facts, lineage)
                || !facts.now().isBefore(lineage.since().plus(CurrentLineage.REPORTED))) {
            return Optional.empty();
        }
        String remedy =
                "quorate backup window -c %1$s  # shows the earlier data\nquorate backup accept-loss -c %1$s  # only to keep the new history"
                        .formatted(facts.name());
        return lineage.change()
                .map(message ->
                        Condition.of(Reason.NEW_LINEAGE, message)
                                .withSince(lineage.since())
                                .withRemedy(remedy));
    }

    static Optional<Condition> continuityUnverified(ClusterFacts facts) {
        Optional<CurrentLineage.Unverified> doubt =
                facts.history().lineage().flatMap(lineage -> lineage.unverifiedAt(facts.now()));
        if (doubt.isEmpty()) {
            return Optional.empty();
        }
        String window = "quorate backup window -c " + facts.name();
        Condition found =
                Condition.of(Reason.CONTINUITY_UNVERIFIED, doubt.get().message())
                        .withSince(doubt.get().at())
                        .withRemedy(window);
        // Without an archive, this is normal for a cluster that is compacted between snapshots.
        if (facts.spec().backup().archive().isEmpty()) {
            return Optional.of(found.withSeverity(Severity.INFO));
        }
        if (doubt.get().archivedRevision().isEmpty()) {
            return Optional.of(found);
        }
        return Optional.of(
                found.withSeverity(Severity.DEGRADED)
                        .withRemedy(
                                "%s\nquorate backup accept-loss -c %s  # if the owner has not rolled the data back"
                                        .formatted(window, facts.name())));
    }
}
