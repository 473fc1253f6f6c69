package dev.quorate.app.jobs;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.certs.AutomaticRenewal;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.status.RecoveryStatus;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.capture.SnapshotBackup.Result;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.backup.schedule.Job.Task;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.directory.StateDirectory;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Provides the scheduled jobs to the daemon and to `backup schedule run`.
public final class Jobs {
    private final DrillJob drill;
    private final StateDirectory stateDirectory;
    private final InstantSource clock;

    /// Limits concurrent scans. The daemon scans all clusters at startup, and each catalog takes
    /// memory.
    private final Semaphore scans = new Semaphore(4);

    /// @param drill the only job that receives age identities
    public Jobs(StateDirectory stateDirectory, InstantSource clock, DrillJob drill) {
        this.stateDirectory = stateDirectory;
        this.clock = clock;
        this.drill = drill;
    }

    public DaemonJobs forDaemon() throws IOException {
        return new DaemonJobs(
                byType(),
                this::scan,
                new AutomaticRenewal(clock),
                cluster -> RecoveryStatus.of(cluster, clock).restorable(),
                BuildVersion.read());
    }

    public Map<JobType, Job> byType() {
        return Map.of(
                JobType.SNAPSHOT,
                this::snapshot,
                JobType.RETENTION,
                new PruneJob(stateDirectory, clock),
                JobType.VERIFICATION,
                new VerificationJob(stateDirectory, clock),
                JobType.DEFRAG,
                new DefragJob(clock),
                JobType.DRILL,
                drill);
    }

    private Outcome snapshot(Task task) throws IOException, InterruptedException {
        var cluster = task.cluster();
        try (var opened = ClusterStore.open(stateDirectory, cluster)) {
            var finished =
                    task.interruptedAt().isPresent()
                            ? takenSince(opened, cluster, task.interruptedAt().get())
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
            return Outcome.warning(
                    "backup %s is suspect: %s"
                            .formatted(manifest.id(), manifest.suspicions().getFirst()),
                    "quorate backup show %s -c %s".formatted(manifest.id(), manifest.cluster()));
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
                                captured.warnings().stream()
                                        .map("; warning: "::concat)
                                        .collect(Collectors.joining())));
    }

    /// Returns the backup that an interrupted attempt had already completed, if any.
    private static Optional<Backup> takenSince(ClusterStore opened, Cluster cluster, Instant since)
            throws IOException {
        var key = cluster.pki().signer().verifyingKey();
        return opened.repository().catalog().backups().stream()
                .filter(backup ->
                        backup.selectable(key) && !backup.manifest().takenAt().isBefore(since))
                .max(Comparator.comparing(Backup::id));
    }

    /// See [InventoryService#scan].
    ///
    /// @throws OperatorException if the store is unreachable
    public void scan(Cluster cluster) throws IOException, InterruptedException {
        // Skip this scan if a hanging store holds the permits. Another scan follows soon.
        if (!scans.tryAcquire(1, TimeUnit.MINUTES)) {
            return;
        }
        try {
            var _ = new InventoryService(stateDirectory, cluster, clock).scan();
        } finally {
            scans.release();
        }
    }
}
