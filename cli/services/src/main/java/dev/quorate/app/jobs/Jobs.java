package dev.quorate.app.jobs;

import dev.quorate.OperatorException;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.JobRun;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.schedule.ScheduleRunner;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Runs the scheduled jobs for the daemon and for `backup schedule run`.
public final class Jobs {
    private static final Logger LOG = LoggerFactory.getLogger(Jobs.class);

    private final ManagerState managerState;
    private final ClusterConnector connector;
    private final StoreOpener stores;
    private final Function<Cluster, InventoryService> inventories;
    private final Map<JobType, Job> byType;
    private final Preflight preflight;

    /// Limits concurrent scans. The daemon scans all clusters at startup, and each catalog takes
    /// memory.
    private final Semaphore scans = new Semaphore(4);

    public Jobs(
            ManagerState managerState,
            ClusterConnector connector,
            StoreOpener stores,
            Function<Cluster, InventoryService> inventories,
            Map<JobType, Job> byType,
            Preflight preflight) {
        this.preflight = preflight;
        this.managerState = managerState;
        this.connector = connector;
        this.stores = stores;
        this.inventories = inventories;
        this.byType = Map.copyOf(byType);
    }

    /// @param drill the only job that receives age identities
    public static Jobs all(
            ManagerState managerState,
            ClusterConnector connector,
            StoreOpener stores,
            Function<Cluster, InventoryService> inventories,
            DrillJob drill,
            Preflight preflight) {
        InstantSource clock = connector.clock();
        return new Jobs(
                managerState,
                connector,
                stores,
                inventories,
                Map.of(
                        JobType.SNAPSHOT,
                        new SnapshotJob(stores, clock),
                        JobType.RETENTION,
                        new PruneJob(stores, clock),
                        JobType.VERIFICATION,
                        new VerificationJob(stores, clock),
                        JobType.DEFRAG,
                        new DefragJob(clock),
                        JobType.DRILL,
                        drill),
                preflight);
    }

    /// Runs the preflight of an in-place restore, if it is due.
    public interface Preflight {
        void refresh(Cluster cluster) throws IOException, InterruptedException;
    }

    /// Records for which recipients this process can run a cluster's drills, if that has changed.
    public void recordRecipients(StoredClusterState state) throws IOException {
        if (byType.get(JobType.DRILL) instanceof DrillJob drill) {
            var file = DaemonRecipients.file(state);
            DaemonRecipients current = drill.recipients();
            if (!file.readIfValid().equals(Optional.of(current))) {
                file.write(current);
            }
        }
    }

    public Preflight preflight() {
        return preflight;
    }

    ScheduleRunner runner(Cluster cluster, JobType type, String user) {
        return new ScheduleRunner(
                cluster, type, Objects.requireNonNull(byType.get(type)), user, connector.clock());
    }

    /// Returns a job's schedule, or empty if the job is not to run for this cluster.
    public Optional<Schedule> schedule(StoredClusterState state, JobType type) throws IOException {
        if (!byType.containsKey(type) || state.record().state() != State.ACTIVE) {
            return Optional.empty();
        }
        try (var cluster = connector.open(managerState, state)) {
            return new ScheduleRecords(state).schedule(type, cluster.spec());
        }
    }

    /// Runs a job now; see [ScheduleRunner#runNow]. It does not wait for the lock.
    public JobRun runNow(Cluster cluster, JobType type, String user)
            throws IOException, InterruptedException {
        return runner(cluster, type, user).runNow(Duration.ZERO);
    }

    /// Runs a job if it is due; see [ScheduleRunner#runIfDue].
    public Optional<JobRun> runDue(Cluster cluster, JobType type, String user)
            throws IOException, InterruptedException {
        return runner(cluster, type, user).runIfDue();
    }

    /// Lets the schedules of a new state directory continue at the last backup in the store.
    public void resumeAtLastBackup(Cluster cluster) throws IOException {
        if (cluster instanceof AdoptedCluster adopted
                && StoreInventory.read(cluster.state()).isEmpty()) {
            try (var store = ClusterStore.open(stores, cluster)) {
                EarlierRuns.recordAtLastBackup(adopted, store);
            }
        }
    }

    /// Runs a job for the daemon if it is due, logs the result and rescans the repository.
    public void runIfDue(Cluster cluster, JobType type) throws IOException, InterruptedException {
        var due = runDue(cluster, type, ClusterReconciler.USER);
        if (due.isEmpty()) {
            return;
        }
        var run = due.get();
        var succeeded = run.result().equals(JobRun.SUCCEEDED);
        (succeeded ? LOG.atInfo() : LOG.atWarn())
                .addKeyValue("cluster", cluster.name())
                .addKeyValue("job", run.kind())
                .addKeyValue("scheduled", run.slot())
                .addKeyValue("reason", run.reason())
                .log("job {}: {}", run.result(), run.message());
        if (succeeded || run.result().equals(JobRun.WARNING)) {
            try {
                scan(cluster);
            } catch (OperatorException | IOException e) {
                LOG.atWarn()
                        .addKeyValue("cluster", cluster.name())
                        .log("cannot scan the repository: {}", e.getMessage());
            }
        }
    }

    /// Lists the store, and saves its summary with [InventoryService#scan].
    ///
    /// @throws OperatorException if the store is unreachable
    public void scan(Cluster cluster) throws IOException, InterruptedException {
        // Skip this scan if a hanging store holds the permits. Another scan follows soon.
        if (!scans.tryAcquire(1, TimeUnit.MINUTES)) {
            return;
        }
        try {
            if (cluster instanceof AdoptedCluster adopted
                    && StoreInventory.read(cluster.state()).isEmpty()) {
                try (var store = ClusterStore.open(stores, cluster)) {
                    EarlierRuns.record(adopted, store);
                }
            }
            var _ = inventories.apply(cluster).scan();
        } finally {
            scans.release();
        }
    }
}
