package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.app.status.model.Condition.Severity;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.Branch;
import dev.quorate.backup.history.CurrentLineage;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.HistoryFindings.BranchSummary;
import dev.quorate.backup.history.LostHistory;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.RestoreSuggestion;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;

import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Reports that members or backups disagree, or that the history was replaced outside Quorate.
final class IntegrityRules {
    static final List<Rule> ALL =
            List.of(
                    Rule.single(IntegrityRules::membersDiffer),
                    Rule.single(IntegrityRules::splitBrain),
                    Rule.single(IntegrityRules::oldDataUnexamined),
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
        List<MemberView> inDoubt = last.inDoubt(facts.view());
        if (inDoubt.isEmpty()) {
            return Optional.empty();
        }
        String first = inDoubt.getFirst().member().label();
        Remedy remedy;
        if (!last.majority()) {
            remedy = facts.advice().withoutMajority();
        } else if (facts.spec().isStatefulSet()) {
            remedy = new PodRemedies(facts).forDifferentData(first);
        } else if (facts.spec() instanceof AdoptedSpec adopted
                && !new AdoptedRemedies(facts, adopted.access()).canReplace(first)) {
            remedy = Subcommand.DR_RUNBOOK.on(facts.name());
        } else {
            remedy = Subcommand.MEMBER_REPLACE.on(facts.name()).with(first);
        }
        return Optional.of(
                Condition.of(Reason.DATA_MISMATCH, last.describe(facts.view())).withRemedy(remedy));
    }

    static Optional<Condition> splitBrain(ClusterFacts facts) {
        ReturnedCopies returned = facts.history().returned();
        var missing = new LinkedHashSet<String>();
        Remedy remedy = Remedy.NONE;
        for (ReturnedCopies.Pending copy : returned.pending()) {
            if (copy.found().isPresent()) {
                missing.add(copy.describe());
                remedy = ReturnedCopies.examine(facts.name());
            }
        }
        for (ReturnedCopies.Saved saved : returned.undecided()) {
            missing.add(saved.describe());
            // One decision covers all of them, so it comes last.
            remedy =
                    remedy.without(step -> step.runs(Subcommand.BACKUP_ACCEPT_LOSS))
                            .then(saved.remedy(facts.name()));
        }
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(Reason.SPLIT_BRAIN, String.join("; ", missing)).withRemedy(remedy));
    }

    static Optional<Condition> oldDataUnexamined(ClusterFacts facts) {
        List<ReturnedCopies.Pending> copies =
                facts.history().returned().pending().stream()
                        .filter(copy -> copy.found().isEmpty())
                        .toList();
        if (copies.isEmpty()) {
            return Optional.empty();
        }
        Remedy remedy = ReturnedCopies.examine(facts.name());
        if (copies.stream().anyMatch(copy -> copy.problem().isPresent())) {
            remedy =
                    remedy.or(
                            Subcommand.BACKUP_ACCEPT_LOSS
                                    .on(facts.name())
                                    .comment("give up the data, if it still cannot be read"));
        }
        String message =
                copies.stream()
                        .map(ReturnedCopies.Pending::describe)
                        .collect(Collectors.joining("; "));
        return Optional.of(Condition.of(Reason.OLD_DATA_UNEXAMINED, message).withRemedy(remedy));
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
        var window = Subcommand.BACKUP_STATUS.on(name).comment("lists the branches");
        var choose =
                own.map(branch ->
                                Subcommand.BACKUP_CHOOSE_BRANCH
                                        .on(name)
                                        .with(branch.id())
                                        .comment("only if the data here is the real cluster's"))
                        .orElse(Remedy.NONE);
        var condition =
                switch (own.map(BranchSummary::standing).orElse(Branch.Standing.ELIGIBLE)) {
                    case ELIGIBLE ->
                            Condition.of(
                                            Reason.HISTORY_FORKED,
                                            "%s, and pruning is suspended: %s"
                                                    .formatted(describeFork(branches), others))
                                    .withRemedy(window.then(choose));
                    case ABANDONED ->
                            Condition.of(
                                            Reason.HISTORY_FORKED,
                                            "an operator has chosen another branch of the backups,"
                                                + " so restores do not use the backups from here: "
                                                    + others)
                                    .withRemedy(window.then(choose));
                    case MINORITY -> minorityServing(facts, others, window.then(choose));
                };
        return Optional.of(condition);
    }

    /// @param others what is known about the real cluster
    /// @param keep the steps toward keeping the minority's data
    private static Condition minorityServing(ClusterFacts facts, String others, Remedy keep) {
        String message =
                "a minority of the known members serves data that does not continue the backups, as"
                        + " an emptied member does; --latest still restores the earlier data: "
                        + others;
        Remedy restore =
                Remedy.check("if the other members are gone for good, restore the backups:")
                        .then(RestoreSuggestion.afterLoss(facts.spec(), "--latest"));
        return Condition.of(Reason.MINORITY_SERVING, message)
                .withRemedy(
                        Remedy.check(
                                        "stop etcd on the members that status lists, and start the"
                                                + " other members")
                                .then(keep)
                                .or(restore));
    }

    /// Reports different data only if a comparison has shown it.
    private static String describeFork(List<BranchSummary> branches) {
        for (BranchSummary branch : branches) {
            if (branch.own() && branch.unconfirmed()) {
                return "the store has backups of several writers, and it is unknown which of them this cluster continues. Backups from here continue in branch %s, which has no past"
                        .formatted(branch.id());
            }
        }
        if (branches.stream().filter(branch -> !branch.unconfirmed()).count() < 2) {
            return "another writer, such as a cloned node, has stored backups that are not known to"
                    + " continue the earlier ones";
        }
        return "another writer, such as a cloned node, has stored different data for this cluster";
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
                Subcommand.BACKUP_STATUS
                        .on(name)
                        .comment("shows what can still be restored")
                        .then(
                                Subcommand.BACKUP_ACCEPT_LOSS
                                        .on(name)
                                        .comment("after checking the members' disks and memory"));
        return Optional.of(
                Condition.of(Reason.ARCHIVE_MISMATCH, newest.text())
                        .withSince(newest.at())
                        .withRemedy(remedy));
    }

    static Optional<Condition> historyLost(ClusterFacts facts) {
        Optional<HistoryFindings.Loss> recorded = facts.history().lost();
        if (recorded.isPresent()) {
            HistoryFindings.Loss loss = recorded.get();
            if (restoredSince(facts, loss.since())) {
                return Optional.empty();
            }
            return Optional.of(
                    lost(facts, loss, Subcommand.BACKUP_ACCEPT_LOSS).withSince(loss.since()));
        }
        return facts.history()
                .lineage()
                .filter(lineage -> !restoredSince(facts, lineage.since()))
                .flatMap(lineage -> lostSinceBackup(facts, lineage.lineage()))
                .map(backedUp -> unrecordedLoss(facts, backedUp));
    }

    /// An emptied member can serve alone while the real cluster is only out of reach. Its data is
    /// no evidence that the cluster has lost anything, so the next backup records no loss either.
    private static Condition unrecordedLoss(ClusterFacts facts, long backedUp) {
        ClusterView view = facts.view();
        boolean minority = 2 * view.members().size() <= facts.history().mostVoters();
        boolean othersSilent = view.endpoints().stream().anyMatch(at -> at.answered().isEmpty());
        if (minority && othersSilent) {
            return minorityServing(facts, "the backups reach revision " + backedUp, Remedy.NONE);
        }
        var loss = new HistoryFindings.Loss(backedUp, facts.now(), Optional.empty());
        return lost(facts, loss, Subcommand.BACKUP_NOW);
    }

    /// @param keep the first step toward keeping the present data
    private static Condition lost(ClusterFacts facts, HistoryFindings.Loss loss, Subcommand keep) {
        Remedy remedy = loss.restore(facts.spec());
        // The others may have started empty without it, and it may have writes that no backup has.
        Optional<String> down =
                facts.view().voters().stream()
                        .filter(seen -> seen.answered().isEmpty())
                        .map(seen -> seen.member().label())
                        .findFirst();
        if (down.isPresent() && facts.can(Capability.RECOVER_QUORUM)) {
            remedy =
                    remedy.or(
                            Subcommand.DR_RECOVER_QUORUM
                                    .on(facts.name())
                                    .with("--from", down.get())
                                    .comment(
                                            "loses less if %s still has the earlier data"
                                                    .formatted(down.get())));
        }
        return Condition.of(Reason.HISTORY_LOST, loss.describe())
                .withRemedy(
                        remedy.or(
                                keep.on(facts.name())
                                        .comment("only if the earlier data is not needed")));
    }

    /// Returns whether an in-place restore is later than the start of the lineage. Until its first
    /// backup, an in-place restore is not in the record of the lineage.
    private static boolean restoredSince(ClusterFacts facts, Instant start) {
        return facts.record().inPlace().filter(last -> last.at().isAfter(start)).isPresent();
    }

    /// Returns the last backed-up revision after a loss that no backup has recorded yet. A member
    /// without quorum may only be behind.
    private static Optional<Long> lostSinceBackup(ClusterFacts facts, LineageId lineage) {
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
        return Optional.of(Math.max(snapshot, archived))
                .filter(end -> LostHistory.lostMost(view.revision(), end));
    }

    /// Reports a recent change of lineage that no in-place restore explains. A rollback discards
    /// acknowledged writes, however far the revision has risen since.
    static Optional<Condition> historyReplaced(ClusterFacts facts) {
        if (facts.history().lineage().isEmpty() || historyLost(facts).isPresent()) {
            return Optional.empty();
        }
        CurrentLineage lineage = facts.history().lineage().get();
        if (restoredSince(facts, lineage.since())
                || !facts.now().isBefore(lineage.since().plus(CurrentLineage.REPORTED))) {
            return Optional.empty();
        }
        Remedy remedy =
                Subcommand.BACKUP_STATUS
                        .on(facts.name())
                        .comment("shows the earlier data")
                        .then(
                                Subcommand.BACKUP_ACCEPT_LOSS
                                        .on(facts.name())
                                        .comment("only if the change was intended"));
        return lineage.change()
                .map(message ->
                        Condition.of(Reason.NEW_LINEAGE, message.text())
                                .withSince(lineage.since())
                                .withRemedy(remedy));
    }

    static Optional<Condition> continuityUnverified(ClusterFacts facts) {
        Optional<CurrentLineage.Unverified> doubt =
                facts.history().lineage().flatMap(lineage -> lineage.unverifiedAt(facts.now()));
        if (doubt.isEmpty()) {
            return Optional.empty();
        }
        Remedy window = Subcommand.BACKUP_STATUS.on(facts.name());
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
                                window.then(
                                        Subcommand.BACKUP_ACCEPT_LOSS
                                                .on(facts.name())
                                                .comment(
                                                        "if the owner has not rolled the data"
                                                                + " back"))));
    }
}
