package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.backup.history.CurrentLineage;
import dev.quorate.backup.history.LostHistory;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// Reports that a restore would lose more writes, or take longer, than the spec promises.
final class ProtectionRules {
    static final List<Rule> ALL =
            List.of(
                    Rule.single(ProtectionRules::noRestorePoint),
                    Rule.single(ProtectionRules::restoredWithoutBackup),
                    Rule.single(ProtectionRules::backupsDenied),
                    Rule.single(ProtectionRules::archiveStalled),
                    Rule.single(ProtectionRules::backupOverdue),
                    Rule.single(ProtectionRules::archiveFailing),
                    Rule.single(ProtectionRules::spoolFull),
                    Rule.single(ProtectionRules::rpoMissed),
                    Rule.single(ProtectionRules::rtoMissed),
                    Rule.single(ProtectionRules::drillFailed),
                    Rule.single(ProtectionRules::v2Keys),
                    Rule.single(ProtectionRules::backupsDisabled));

    private static final Duration FIRST_BACKUP_WAIT = Duration.ofHours(1);

    /// Longer than an election, a restart of the daemon or a few retries of an upload.
    private static final Duration ARCHIVE_DELAY_MAX = Duration.ofMinutes(2);

    /// The time that a scheduled backup may take.
    private static final Duration BACKUP_DELAY_MAX = Duration.ofMinutes(10);

    private ProtectionRules() {}

    static Optional<Condition> noRestorePoint(ClusterFacts facts) {
        BackupStatus backups = facts.backups();
        boolean hadBackup = facts.store().lastBackup().isPresent();
        boolean overdue =
                facts.spec().backup().snapshots().isPresent()
                        && backups.createdAt().plus(FIRST_BACKUP_WAIT).isBefore(facts.now());
        if (backups.newest().isPresent()
                || !(hadBackup || overdue)
                || facts.history().lost().isPresent()
                || StoreRules.objectsMissing(facts).isPresent()) {
            return Optional.empty();
        }
        String message =
                hadBackup
                        ? "no restore point exists: every backup is unreadable, missing, corrupt or"
                                + " suspect"
                        : "no restore point is known: no backup was taken";
        return Optional.of(
                Condition.of(Reason.NO_RESTORE_POINT, message).withRemedy(backUpOnSchedule(facts)));
    }

    static Optional<Condition> restoredWithoutBackup(ClusterFacts facts) {
        long revision = facts.view().revision();
        // Only a restore raises the revision this far. The backup of the old data may be later than
        // the revision that it was raised from.
        boolean behind =
                facts.backups()
                        .newest()
                        .filter(last -> LostHistory.showsRestore(revision, last.revision()))
                        .isPresent();
        if (!behind
                || IntegrityRules.historyLost(facts).isPresent()
                || facts.record().inPlace().isEmpty()
                || facts.record().state() != State.ACTIVE) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.NO_RESTORE_POINT,
                                "the restored data has no backup in the last listing of the store")
                        .withRemedy(backUp(facts)));
    }

    static Optional<Condition> backupsDenied(ClusterFacts facts) {
        return facts.checks()
                .snapshotsDenied()
                .map(error ->
                        Condition.of(
                                        Reason.BACKUPS_DENIED,
                                        "etcd denies backups to Quorate: " + error)
                                .withRemedy(AccessDenied.remedy(facts.spec())));
    }

    static Optional<Condition> archiveStalled(ClusterFacts facts) {
        Optional<ClusterSpec.FlushSettings> archive = facts.spec().backup().archive();
        Optional<ClusterFacts.DaemonProcess> daemon = facts.manager().daemon();
        if (archive.isEmpty() || daemon.isEmpty() || facts.record().state() != State.ACTIVE) {
            return Optional.empty();
        }
        if (archiveIsBeginning(facts.backups())) {
            return Optional.empty();
        }
        Instant expected =
                Collections.max(List.of(daemon.get().since(), facts.record().createdAt()));
        Instant archived = facts.backups().archivedUntil().orElse(expected);
        // The archive of restored data starts at its first backup, however long the outage was.
        Instant since =
                facts.history()
                        .lineage()
                        .map(CurrentLineage::since)
                        .filter(begun -> begun.isAfter(archived) && !begun.isAfter(facts.now()))
                        .orElse(archived);
        Instant stalled = since.plus(archive.get().flushEvery()).plus(ARCHIVE_DELAY_MAX);
        if (!facts.now().isAfter(stalled)) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.ARCHIVE_STALLED,
                                "the archive has not advanced for "
                                        + Text.age(Duration.between(since, facts.now())))
                        .withSince(stalled)
                        .withRemedy(archiveStatus(facts)));
    }

    /// Returns whether a running daemon has yet to archive anything, and has no problem. The
    /// archive may just have been enabled, and its first snapshot may take minutes.
    private static boolean archiveIsBeginning(BackupStatus backups) {
        return backups.archivedUntil().isEmpty()
                && backups.daemonRunning()
                && backups.archiveProblem().isEmpty()
                && (backups.archiver().isEmpty() || backups.archiving());
    }

    /// Applies with or without a daemon. One missed backup is only a warning of its job.
    static Optional<Condition> backupOverdue(ClusterFacts facts) {
        BackupStatus backups = facts.backups();
        Optional<CronSchedule> schedule = facts.spec().backup().snapshots();
        if (schedule.isEmpty() || backups.newest().isEmpty()) {
            return Optional.empty();
        }
        Optional<Instant> overdue =
                schedule.get()
                        .nextAfter(backups.protectedUntil())
                        .flatMap(schedule.get()::nextAfter)
                        .map(slot -> slot.plus(BACKUP_DELAY_MAX));
        if (overdue.filter(facts.now()::isAfter).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.BACKUP_OVERDUE,
                                "the newest known restore point is %s old, and two scheduled backups are missing"
                                        .formatted(Text.age(backups.rpo())))
                        .withSince(overdue.get())
                        .withRemedy(backUpOnSchedule(facts)));
    }

    static Optional<Condition> archiveFailing(ClusterFacts facts) {
        // An unfinished restore suspends the archiver, whose last error is about the old members.
        if (facts.record().state() == ClusterRecord.State.RESTORING) {
            return facts.backups()
                    .archiveProblem()
                    .map(_ ->
                            Condition.of(
                                    Reason.ARCHIVE_FAILING,
                                    "archiving is suspended until the restore has finished"));
        }
        return facts.backups()
                .archiveProblem()
                .map(problem ->
                        Condition.of(Reason.ARCHIVE_FAILING, "archiving is failing: " + problem)
                                .withRemedy(archiveStatus(facts)));
    }

    static Optional<Condition> spoolFull(ClusterFacts facts) {
        if (facts.backups().archiver().filter(ArchiverHeartbeat::spoolFull).isEmpty()) {
            return Optional.empty();
        }
        return facts.backups()
                .archiveProblem()
                .map(problem ->
                        Condition.of(Reason.SPOOL_FULL, "archiving has stopped: " + problem)
                                .withRemedy(archiveStatus(facts)));
    }

    static Optional<Condition> rpoMissed(ClusterFacts facts) {
        return rpoOf(facts.backups()).map(missed -> missed.withRemedy(rpoRemedy(facts)));
    }

    static Optional<Condition> rpoOf(BackupStatus backups) {
        if (!backups.rpoMissed()) {
            return Optional.empty();
        }
        Duration objective = backups.spec().objectives().rpo().orElseThrow();
        return Optional.of(
                Condition.of(
                                Reason.RPO_MISSED,
                                "RPO is %s, above the objective of %s"
                                        .formatted(Text.age(backups.rpo()), Text.age(objective)))
                        .withSince(backups.protectedUntil().plus(objective)));
    }

    private static Remedy rpoRemedy(ClusterFacts facts) {
        if (!facts.backups().daemonRunning()) {
            return Remedy.startDaemon();
        }
        if (facts.spec().backup().archive().isPresent()) {
            return archiveStatus(facts);
        }
        return AutomationRules.failingJobs(facts).stream()
                .filter(each -> each.job().equals(JobType.SNAPSHOT.text()))
                .flatMap(each -> each.remedy().stream())
                .findFirst()
                .orElse(backUp(facts));
    }

    static Optional<Condition> rtoMissed(ClusterFacts facts) {
        if (!facts.backups().rtoMissed()) {
            return Optional.empty();
        }
        LatestDrill drill = facts.backups().drill().orElseThrow();
        Duration objective = facts.spec().objectives().rto().orElseThrow();
        return Optional.of(
                Condition.of(
                                Reason.RTO_MISSED,
                                "the last drill took %s, above the RTO objective of %s"
                                        .formatted(
                                                Text.seconds(BackupStatus.duration(drill)),
                                                Text.age(objective)))
                        .withSince(drill.at())
                        .withRemedy(Subcommand.DR_STATUS.on(facts.name())));
    }

    static Optional<Condition> drillFailed(ClusterFacts facts) {
        return facts.backups()
                .drill()
                .flatMap(drill ->
                        drill.problem()
                                .map(problem ->
                                        Condition.of(
                                                        Reason.DRILL_FAILED,
                                                        "the last drill failed: " + problem)
                                                .withSince(drill.at())
                                                .withRemedy(
                                                        Subcommand.DR_STATUS.on(facts.name()))));
    }

    static Optional<Condition> v2Keys(ClusterFacts facts) {
        return facts.store()
                .v2Keys()
                .map(finding ->
                        Condition.of(Reason.V2_KEYS, V2Keys.warning(finding))
                                .withRemedy(
                                        Remedy.check(
                                                "move the v2 keys to the v3 API and delete them, or"
                                                        + " back them up separately")));
    }

    /// Reports a Helm release that was installed without a store, only to repair a StatefulSet. A
    /// recovery still takes a backup there, which is lost with the pod.
    static Optional<Condition> backupsDisabled(ClusterFacts facts) {
        boolean statefulSet =
                switch (facts.spec()) {
                    case AdoptedSpec adopted -> adopted.access().statefulSet().isPresent();
                    case ManagedSpec _ -> false;
                };
        BackupSettings backup = facts.spec().backup();

        if (!statefulSet
                || backup.isAutomatic()
                || backup.store().filter(StoreAddress::isRemote).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.BACKUPS_DISABLED,
                                "the cluster is not backed up: there is no remote store, schedule"
                                        + " or archive")
                        .withRemedy(Remedy.check("set up backups; see docs/start/helm.md")));
    }

    /// Returns the remedy that takes a backup, and removes the reason why the schedule takes none.
    private static Remedy backUpOnSchedule(ClusterFacts facts) {
        if (facts.spec().backup().snapshots().isEmpty()) {
            return backUp(facts);
        }
        if (facts.backups().nextRun(JobType.SNAPSHOT).isEmpty()) {
            return backUp(facts)
                    .then(
                            Subcommand.BACKUP_SCHEDULE_RESUME
                                    .on(facts.name())
                                    .with("snapshot")
                                    .comment("the schedule is paused"));
        }

        return backUp(facts);
    }

    private static Remedy backUp(ClusterFacts facts) {
        return Subcommand.BACKUP_NOW.on(facts.name());
    }

    private static Remedy archiveStatus(ClusterFacts facts) {
        return Subcommand.BACKUP_STATUS.on(facts.name());
    }
}
