package dev.quorate.app.jobs;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.AppContext;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.activity.StoreListing;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.certs.AutomaticRenewal;
import dev.quorate.app.status.RecoveryStatus;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.capture.SnapshotBackup.Result;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.backup.schedule.Job.Task;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.directory.StateDirectory;
import dev.quorate.restore.RestoreRates;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestoreChain;

import java.io.IOException;
import java.time.Duration;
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
    private final AppContext app;
    private final ClusterReconciler.Binaries binaries;
    private final AgeIdentities identities;
    private final StateDirectory stateDirectory;
    private final InstantSource clock;

    /// Limits concurrent scans. The daemon scans all clusters at startup, and each catalog takes
    /// memory.
    private final Semaphore scans = new Semaphore(4);

    private Jobs(
            AppContext app,
            ClusterReconciler.Binaries binaries,
            AgeIdentities identities,
            StateDirectory stateDirectory) {
        this.app = app;
        this.binaries = binaries;
        this.identities = identities;
        this.stateDirectory = stateDirectory;
        this.clock = app.clock();
    }

    /// Creates the jobs.
    ///
    /// @param binaries provides etcd for the scratch clusters of drills
    /// @param identities decrypt backups for drills; no other job receives them
    public static Jobs of(
            AppContext app, ClusterReconciler.Binaries binaries, AgeIdentities identities)
            throws IOException {
        return new Jobs(app, binaries, identities, app.stateDirectory());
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
                new DrillJob(app, binaries, identities));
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

    /// Lists the store and saves a [RepositorySummary], a [StoreListing] and a [StoreInventory].
    ///
    /// @throws OperatorException if the store is unreachable
    public void scan(Cluster cluster) throws IOException, InterruptedException {
        // Skip this scan if a hanging store holds the permits. Another scan follows soon.
        if (!scans.tryAcquire(1, TimeUnit.MINUTES)) {
            return;
        }
        try {
            scanNow(stateDirectory, cluster, clock);
        } finally {
            scans.release();
        }
    }

    /// Like [#scan], but does not wait for other scans.
    public static StoreInventory scanNow(
            StateDirectory stateDirectory, Cluster cluster, InstantSource clock)
            throws IOException {
        var inventory = scanOnce(stateDirectory, cluster, clock);
        if (inventory.loss().isPresent()) {
            // A listing is not atomic, and may have overlapped with pruning.
            inventory = scanOnce(stateDirectory, cluster, clock);
        }
        inventory.write(cluster.state());
        return inventory;
    }

    private static StoreInventory scanOnce(
            StateDirectory stateDirectory, Cluster cluster, InstantSource clock)
            throws IOException {
        var key = cluster.pki().signer().verifyingKey();
        try (var opened = ClusterStore.open(stateDirectory, cluster)) {
            var baseline =
                    StoreInventory.Baseline.read(cluster.state(), opened.address().identity());
            // Take the time first: objects that are uploaded during the listing may be missing from
            // it.
            var listedAt = clock.instant();
            var catalog = opened.repository().catalog();
            var log = opened.log(cluster).catalog();
            var chain = new RestorableCatalog(catalog, log, Optional.of(key)).newest();
            var restore =
                    chain.isPresent()
                            ? estimateRestoreTime(
                                    stateDirectory, chain.get(), opened, cluster.spec().members())
                            : Optional.<Duration>empty();
            RepositorySummary.of(catalog, log, key, restore, listedAt, opened.address().identity())
                    .write(cluster.state());
            StoreListing.of(catalog, log, key, listedAt).write(cluster.state());
            return baseline.compare(opened.store(), catalog, log, key, listedAt);
        }
    }

    /// Estimates the restore time. Returns empty if there are no measurements to base it on.
    private static Optional<Duration> estimateRestoreTime(
            StateDirectory stateDirectory, RestoreChain chain, ClusterStore from, int members) {
        var estimate =
                RestoreRates.read(stateDirectory.root())
                        .estimate(chain, from.address().toString(), members);
        return estimate.firstGuess() ? Optional.empty() : Optional.of(estimate.phases().total());
    }
}
