package dev.quorate.app.automation;

import dev.quorate.Clock;
import dev.quorate.ErrorText;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.app.activity.BackupResultRecorder;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.backup.CopyService;
import dev.quorate.app.backup.EscrowService;
import dev.quorate.app.backup.NodeFileSource;
import dev.quorate.app.certs.AutomaticRenewal;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.app.recovery.SplitBrainService;
import dev.quorate.app.status.FactReader;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.backup.store.KeptStores;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.apply.PresentedCertificates;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.AdoptedMonitor;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.control.ReconcileListener;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/// Performs the daemon's work on the clusters of a state directory.
public final class AutomationService {
    private static final Logger LOG = LoggerFactory.getLogger(AutomationService.class);
    private static final Duration COMPARISON_INTERVAL = Duration.ofHours(1);

    private final ManagerState directory;
    private final Function<String, ClusterReconciler.Supervisor> watches;
    private final Jobs jobs;
    private final ClusterConnector connector;
    private final StoreOpener stores;
    private final KeptStores kept;
    private final EscrowService escrows;
    private final NodeFileSource nodeFiles;
    private final Function<BackupScope, CopyService> copies;
    private final Function<ClusterReconciler.Binaries, SplitBrainService> splitBrains;

    /// @param watches by cluster name; checked before each change, so that a daemon that lost its
    ///   lock changes nothing
    public AutomationService(
            ManagerState directory,
            Function<String, ClusterReconciler.Supervisor> watches,
            Jobs jobs,
            ClusterConnector connector,
            StoreOpener stores,
            KeptStores kept,
            EscrowService escrows,
            NodeFileSource nodeFiles,
            Function<BackupScope, CopyService> copies,
            Function<ClusterReconciler.Binaries, SplitBrainService> splitBrains) {
        this.directory = directory;
        this.watches = watches;
        this.jobs = jobs;
        this.connector = connector;
        this.stores = stores;
        this.kept = kept;
        this.escrows = escrows;
        this.nodeFiles = nodeFiles;
        this.copies = copies;
        this.splitBrains = splitBrains;
    }

    public Clock clock() {
        return connector.clock();
    }

    public ClusterReconciler.Supervisor watch(StoredClusterState state) {
        return watches.apply(state.name());
    }

    /// Returns whether work that must be recorded in the state is possible now.
    public boolean stateAvailable() {
        return directory.stateStore().problem().isEmpty();
    }

    /// Returns the state of a cluster, or empty if there is none with this name.
    public Optional<StoredClusterState> cluster(String name) {
        return directory.cluster(name);
    }

    /// Returns the states of the earlier clusters with this name.
    public List<StoredClusterState> retired(String name) throws IOException {
        return directory.retired(name);
    }

    /// See [Jobs#schedule].
    public Optional<Schedule> schedule(StoredClusterState state, JobType type) throws IOException {
        return jobs.schedule(state, type);
    }

    /// See [Jobs#runIfDue].
    public void runIfDue(Cluster cluster, JobType type) throws IOException, InterruptedException {
        jobs.runIfDue(cluster, type);
    }

    /// Returns the task that archives a cluster's changes.
    ///
    /// @param stopping whether to abandon the upload of a backlog
    public ArchivingTask archiving(StoredClusterState state, BooleanSupplier stopping) {
        return new ArchivingTask(this, stores, jobs, state, stopping);
    }

    /// Returns the task that keeps a cluster's secondary store current.
    public SecondaryCopier secondaryCopier(StoredClusterState state) {
        return new SecondaryCopier(this, directory, stores, kept, copies, state);
    }

    /// Returns the checks of a cluster's backup store.
    public StoreMonitor storeMonitor(StoredClusterState state) {
        return new StoreMonitor(this, stores, kept, jobs, state);
    }

    /// Returns the task that saves the writes of a cluster's split brain.
    public OldDataWatcher oldDataWatcher(
            StoredClusterState state, ClusterReconciler.Binaries binaries) {
        return new OldDataWatcher(this, state, splitBrains.apply(binaries));
    }

    /// Returns whether any daemon monitors a cluster.
    public boolean hasDaemon(String cluster) throws IOException {
        return directory.daemon(directory.clusterDirectory(cluster)).isPresent();
    }

    /// Ensures that this machine's spool has no segments of an earlier cluster with the same name.
    public void prepareSpool(StoredClusterState state) throws IOException {
        directory.retireForeignSpool(state);
    }

    /// Uploads the segments that this daemon archived before it lost a cluster. Failures are
    /// logged.
    public void uploadSpool(StoredClusterState state) throws InterruptedException {
        try {
            for (var owner :
                    Stream.concat(Stream.of(state), directory.retired(state.name()).stream())
                            .toList()) {
                if (SpoolState.of(owner).segments() > 0) {
                    try (var cluster = open(owner)) {
                        archiving(owner, Thread.currentThread()::isInterrupted)
                                .uploadBacklog(cluster);
                    }
                }
            }
        } catch (OperatorException | IOException e) {
            LOG.atWarn()
                    .addKeyValue("cluster", state.name())
                    .log("cannot upload the segments left in the spool: {}", e.getMessage());
        }
    }

    /// Opens a cluster. The caller closes it.
    public Cluster open(StoredClusterState state) throws IOException {
        return connector.open(directory, state);
    }

    /// Starts monitoring a cluster and, if it is managed, repairing it. The caller closes the
    /// session.
    public ReconcileSession reconcile(
            StoredClusterState state,
            ReconcileListener listener,
            ClusterReconciler.Binaries binaries)
            throws IOException {
        var cluster = open(state);
        var supervisor = new ClusterWatch(watch(state), cluster, listener);
        return new ReconcileSession(
                switch (cluster) {
                    case ManagedCluster managed ->
                            ClusterReconciler.create(managed.context(), supervisor, binaries);
                    case AdoptedCluster adopted -> new AdoptedMonitor(adopted, supervisor);
                });
    }

    private record ClusterWatch(
            ClusterReconciler.Supervisor daemon, Cluster cluster, ReconcileListener listener)
            implements ClusterReconciler.Supervisor {
        @Override
        public void check() throws IOException {
            daemon.check();
        }

        @Override
        public boolean stopping() {
            return daemon.stopping();
        }

        @Override
        public int clusters() {
            return daemon.clusters();
        }

        @Override
        public void repairing(List<String> endpoints) throws IOException {
            StateRecord<EndpointsHook.Baseline> file = EndpointsHook.Baseline.file(cluster.state());
            if (file.readIfValid().isEmpty()) {
                file.write(new EndpointsHook.Baseline(endpoints));
            }
        }

        @Override
        public void repaired(List<String> endpoints) throws IOException {
            StateRecord<EndpointsHook.Baseline> file = EndpointsHook.Baseline.file(cluster.state());
            Optional<EndpointsHook.Baseline> before = file.readIfValid();
            if (before.isPresent()
                    && EndpointsHook.Move.between(before.get().endpoints(), endpoints).isEmpty()) {
                file.delete();
            }
        }

        @Override
        public String recoveryPoint() throws IOException {
            return FactReader.backups(cluster).restorable();
        }
    }

    /// Renews the certificates that are due, unless automatic repair is paused. Failures are
    /// logged.
    public void renewCertificates(StoredClusterState state) throws InterruptedException {
        try (var cluster = open(state)) {
            if (cluster.record().state() == State.ACTIVE
                    && cluster instanceof ManagedCluster managed
                    && state.suspensions().pause().isEmpty()
                    && new ClaimState(state).conflict().isEmpty()) {
                watch(state).check();
                new AutomaticRenewal(clock()).renew(managed);
            }
        } catch (OperatorException e) {
            if (e.failure() != Failure.BUSY && stateAvailable()) {
                LOG.atWarn()
                        .addKeyValue("cluster", state.name())
                        .addKeyValue("next", e.remedy())
                        .log("cannot renew certificates: {}", e.problem());
            }
        } catch (IOException | RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("cluster", state.name())
                    .setCause(e)
                    .log("cannot check certificates: {}", e.getMessage());
        }
    }

    /// Updates the record and the escrow if they are outdated. A failure is logged; the status
    /// reports it too.
    public void updateEscrow(StoredClusterState state) throws InterruptedException {
        try {
            if (stateAvailable() && !watch(state).stopping()) {

                if (state.record().state() == State.RESTORING) {
                    try (var cluster = open(state)) {
                        IncompleteLifecycle.catchUp(cluster);
                    }
                }
                escrows.retry(state)
                        .ifPresent(problem ->
                                LOG.atWarn()
                                        .addKeyValue("cluster", state.name())
                                        .log("cannot update the escrow: {}", problem));
                for (Problem problem : escrows.markFormerStores(state)) {
                    LOG.atWarn().addKeyValue("cluster", state.name()).log("{}", problem);
                }
            }
        } catch (OperatorException | IOException e) {
            LOG.atDebug().log("cannot record the escrow's failure", e);
        }
    }

    /// Like [#updateEscrow], but returns the problems, even if the last attempt had them too.
    List<Problem> updateEscrowNow(StoredClusterState state)
            throws IOException, InterruptedException {
        var problems = new ArrayList<Problem>();
        var _ = escrows.retry(state);
        if (!directory.spec(state).backup().escrow().isEmpty()) {
            Escrow.failure(state).ifPresent(problems::add);
        }
        problems.addAll(escrows.markFormerStores(state));
        return problems;
    }

    /// See [Jobs#recordRecipients]. A failure is logged.
    public void recordRecipients(StoredClusterState state) {
        try {
            if (stateAvailable()) {
                jobs.recordRecipients(state);
            }
        } catch (OperatorException | IOException e) {
            LOG.atDebug().log("cannot record the daemon's recipients", e);
        }
    }

    /// Saves the control plane files that have changed. A failure is logged; the status reports it
    /// too.
    public void saveControlPlaneFiles(StoredClusterState state) throws InterruptedException {
        try {
            if (stateAvailable()
                    && state.record().state() == State.ACTIVE
                    && ControlPlaneBackup.enabled(directory.spec(state))) {
                try (var cluster = open(state)) {
                    for (String problem : saveControlPlaneFiles(cluster)) {
                        LOG.atWarn().addKeyValue("cluster", state.name()).log("{}", problem);
                    }
                }
            }
        } catch (OperatorException | IOException e) {
            LOG.atWarn()
                    .addKeyValue("cluster", state.name())
                    .log("cannot save the control plane files: {}", e.getMessage());
        }
    }

    /// Saves the control plane files that have changed, and returns the problems.
    List<String> saveControlPlaneFiles(Cluster cluster) throws IOException, InterruptedException {
        try (var store = ClusterStore.open(stores, cluster)) {
            return ControlPlaneBackup.save(cluster, nodeFiles, store.repository(), true, clock());
        }
    }

    /// Bounds the journal in a shared state, whose database holds all clusters. Files keep every
    /// operation. Failures are logged.
    public void pruneJournal(StoredClusterState state) {
        try {
            if (state.store().shared() && stateAvailable()) {
                JournalPruner.prune(state, clock().instant());
            }
        } catch (OperatorException | IOException e) {
            var busy = e instanceof OperatorException refused && refused.failure() == Failure.BUSY;
            (busy ? LOG.atDebug() : LOG.atWarn())
                    .addKeyValue("cluster", state.name())
                    .log("cannot prune the journal: {}", e.getMessage());
        }
    }

    /// Keeps the preflight's result current. A cluster without quorum keeps its last result.
    public void checkReadiness(StoredClusterState state, Optional<ClusterView> view)
            throws InterruptedException {
        if (view.stream().flatMap(last -> last.voters().stream()).noneMatch(MemberView::healthy)) {
            return;
        }
        try (var cluster = open(state)) {
            jobs.preflight().refresh(cluster);
        } catch (IOException | OperatorException e) {
            LOG.atDebug().log("cannot run the preflight of {}", state.name(), e);
        }
    }

    /// Returns the recorder of a cluster's backup results, which rescans the repository as needed.
    public BackupResultRecorder backupResults(StoredClusterState state) {
        return new BackupResultRecorder(
                state,
                () -> {
                    try (var cluster = open(state)) {
                        jobs.scan(cluster);
                    }
                },
                clock());
    }

    /// Rotates the logs of all members. Otherwise etcd's warnings about a slow disk would
    /// eventually fill that disk.
    public void rotateLogs() {
        try {
            for (var name : directory.clusters()) {
                directory
                        .cluster(name)
                        .filter(state -> !watch(state).stopping())
                        .ifPresent(this::rotateLogs);
            }
        } catch (IOException | RuntimeException e) {
            LOG.atDebug().log("cannot list clusters", e);
        }
    }

    /// Compares the members' data if the last comparison is old, and stores the result for the
    /// status. An inconclusive comparison keeps the last result.
    public void compareData(StoredClusterState state) throws InterruptedException {
        try (var cluster = open(state)) {
            var recent =
                    state.dataComparison()
                            .filter(last ->
                                    Duration.between(last.at(), clock().instant())
                                                    .abs()
                                                    .compareTo(COMPARISON_INTERVAL)
                                            < 0);
            if (recent.isPresent()
                    || cluster.record().state() != State.ACTIVE
                    || state.locks().holder(Role.OPERATION).isPresent()) {
                return;
            }
            var result =
                    new DataComparer(cluster.etcd(), !cluster.can(Capability.GUARD_HISTORY))
                            .compare(
                                    cluster.observe(Cluster.PROBE_TIMEOUT),
                                    state.dataComparison()
                                            .map(DataComparison::differing)
                                            .orElse(List.of()));
            if (result.isPresent()) {
                watch(state).check();
                state.write(result.get());
            }
        } catch (EtcdException | IOException | OperatorException e) {
            LOG.atDebug()
                    .addKeyValue("cluster", state.name())
                    .setCause(e)
                    .log("cannot compare the members' data");
        }
    }

    private void rotateLogs(StoredClusterState state) {
        try (var cluster = open(state)) {
            if (cluster instanceof ManagedCluster managed) {
                for (var host : managed.spec().hosts()) {
                    watch(state).check();
                    managed.hosts().rotateLog(host);
                }
            }
        } catch (IOException | RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("cluster", state.name())
                    .log("cannot rotate member logs: {}", ErrorText.of(e));
        }
    }

    /// Returns etcd's error if a healthy member of the view would deny a snapshot.
    public Optional<Problem> snapshotsDenied(StoredClusterState state, ClusterView view)
            throws InterruptedException {
        try (var cluster = open(state)) {
            return MemberPreflight.rootDenied(cluster.etcd(), view, Cluster.PROBE_TIMEOUT);
        } catch (IOException | OperatorException _) {
            // An unreadable state has its own condition.
            return Optional.empty();
        }
    }

    /// Returns the certificates that the members of an adopted cluster serve.
    public PresentedCertificates servedCertificates(StoredClusterState state, ClusterView view)
            throws InterruptedException {
        try (var cluster = open(state)) {
            return PresentedCertificates.read(cluster.spec(), cluster.etcd(), view, Probes.CONFIRM);
        } catch (IOException | OperatorException unreadable) {
            return new PresentedCertificates(
                    List.of(), List.of(String.valueOf(unreadable.getMessage())));
        }
    }
}
