package dev.quorate.app.jobs;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.capture.SnapshotBackup.Result;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.backup.schedule.Job.Task;
import dev.quorate.backup.schedule.JobRun;
import dev.quorate.backup.store.StoreOpener;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Takes a snapshot, as `backup now` does.
record SnapshotJob(StoreOpener stores, InstantSource clock) implements Job {
    @Override
    public Outcome run(Task task) throws IOException, InterruptedException {
        var cluster = task.cluster();
        try (var opened = ClusterStore.open(stores, cluster)) {
            var finished =
                    task.interruptedAt().isPresent()
                            ? takenSince(opened, task.interruptedAt().get())
                            : Optional.<Backup>empty();
            if (finished.isPresent()) {
                return Outcome.succeeded(
                        "backup %s was completed by the interrupted run"
                                .formatted(finished.get().id()));
            }
            task.begin().begin();
            var captured =
                    new SnapshotBackup(
                                    cluster,
                                    opened.repository(),
                                    BuildVersion.read(),
                                    clock,
                                    TransferListener.none())
                            .run(task.lock(), opened.address());
            return outcome(captured);
        }
    }

    /// Converts a backup into a job result. A member with corrupt data is a warning, because
    /// nothing else detects it. An unresponsive member is already reported elsewhere.
    static Outcome outcome(Result captured) {
        var manifest = captured.manifest();
        if (manifest.suspect()) {
            Remedy remedy =
                    Subcommand.BACKUP_SHOW
                            .on(manifest.cluster())
                            .with(manifest.id())
                            .then(manifest.acceptLoss());
            if (manifest.lostHistory()) {
                remedy =
                        Subcommand.CLUSTER_STATUS
                                .on(manifest.cluster())
                                .comment("prints the restore command");
            }
            return Outcome.warning(
                    "backup %s is suspect: %s"
                            .formatted(manifest.id(), manifest.suspicions().getFirst()),
                    remedy);
        }
        var damaged = captured.corruptSource();
        if (damaged.isPresent()) {
            return Outcome.warning(
                    "backup %s was created, but %s"
                            .formatted(manifest.id(), damaged.get().problem()),
                    damaged.get().remedy());
        }
        return Outcome.succeeded(
                "backup %s, revision %d, %s stored%s"
                        .formatted(
                                manifest.id(),
                                manifest.revision(),
                                Text.size(manifest.stored().bytes()),
                                Stream.concat(
                                                captured.warnings().stream(),
                                                captured.unconfirmed().map(Problem::text).stream())
                                        .map(JobRun.WARNING_PREFIX::concat)
                                        .collect(Collectors.joining())));
    }

    /// Returns the backup that an interrupted attempt had already completed, if any.
    private static Optional<Backup> takenSince(ClusterStore opened, Instant since)
            throws IOException {

        return opened.repository().catalog().backups().stream()
                .filter(backup ->
                        backup.selectable() && !backup.manifest().takenAt().isBefore(since))
                .max(Comparator.comparing(Backup::id));
    }
}
