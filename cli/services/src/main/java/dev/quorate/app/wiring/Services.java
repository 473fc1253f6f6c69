package dev.quorate.app.wiring;

import dev.quorate.Stopwatch;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdReleaseService;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.StateService;
import dev.quorate.app.access.AccessService;
import dev.quorate.app.activity.ActivityService;
import dev.quorate.app.activity.RequestBudget;
import dev.quorate.app.adoption.AdoptedSpecService;
import dev.quorate.app.adoption.AdoptionPlanner;
import dev.quorate.app.adoption.AdoptionService;
import dev.quorate.app.adoption.EtcdDiscovery;
import dev.quorate.app.adoption.ExistingBackups;
import dev.quorate.app.adoption.ForgetService;
import dev.quorate.app.adoption.RegistrationService;
import dev.quorate.app.automation.AutomationService;
import dev.quorate.app.automation.DaemonStatusService;
import dev.quorate.app.automation.SingleRun;
import dev.quorate.app.backup.ArchiveService;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.ClaimService;
import dev.quorate.app.backup.CopyService;
import dev.quorate.app.backup.EscrowService;
import dev.quorate.app.backup.FirstBackup;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.backup.NodeFileSource;
import dev.quorate.app.backup.PruneService;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreAccess;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.backup.VerifyService;
import dev.quorate.app.certs.CaRotationService;
import dev.quorate.app.certs.CertificateService;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.ClusterBackups;
import dev.quorate.app.cluster.ClusterCreator;
import dev.quorate.app.cluster.ClusterService;
import dev.quorate.app.cluster.ClusterStores;
import dev.quorate.app.cluster.LocalHostAllocator;
import dev.quorate.app.cluster.MemberService;
import dev.quorate.app.cluster.OperationService;
import dev.quorate.app.cluster.PauseService;
import dev.quorate.app.cluster.RolloutService;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.app.doctor.Doctor;
import dev.quorate.app.drill.DrillService;
import dev.quorate.app.drill.KitCheck;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.host.ServerCheck;
import dev.quorate.app.host.Servers;
import dev.quorate.app.inventory.AcceptanceService;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.jobs.DaemonIdentities;
import dev.quorate.app.jobs.DrillJob;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.app.jobs.ReadinessService;
import dev.quorate.app.jobs.ScheduleService;
import dev.quorate.app.kit.KitReader;
import dev.quorate.app.kit.KitStore;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.app.kube.KubeDeletionService;
import dev.quorate.app.kube.ObjectDiffService;
import dev.quorate.app.kube.ObjectHistoryService;
import dev.quorate.app.kube.ObjectQuery;
import dev.quorate.app.kube.ObjectService;
import dev.quorate.app.maintenance.DefragService;
import dev.quorate.app.maintenance.LoadTestService;
import dev.quorate.app.notify.NotificationService;
import dev.quorate.app.recovery.InPlaceDrivers;
import dev.quorate.app.recovery.InPlacePlanner;
import dev.quorate.app.recovery.InPlaceService;
import dev.quorate.app.recovery.QuarantineService;
import dev.quorate.app.recovery.QuorumRecovery;
import dev.quorate.app.recovery.QuorumStarter;
import dev.quorate.app.recovery.RecoverySource;
import dev.quorate.app.recovery.SourcePlanner;
import dev.quorate.app.recovery.SplitBrainService;
import dev.quorate.app.rescue.RescueService;
import dev.quorate.app.restore.KeyRestoreService;
import dev.quorate.app.restore.KubeRestoreService;
import dev.quorate.app.restore.RestoreLeftovers;
import dev.quorate.app.restore.RestoreRun;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.RunbookService;
import dev.quorate.app.revert.KubeRevertService;
import dev.quorate.app.revert.RevertService;
import dev.quorate.app.snapshot.SnapshotFileService;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.StatusService;
import dev.quorate.app.systemd.DaemonInstaller;
import dev.quorate.app.systemd.SavedCredentials;
import dev.quorate.app.takeover.ManagerRecovery;
import dev.quorate.app.takeover.ManagerTakeover;
import dev.quorate.app.takeover.SigningKeyRotation;
import dev.quorate.app.top.TopRequest;
import dev.quorate.app.top.TopService;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.local.FreePorts;
import dev.quorate.manager.spec.local.PortChooser;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Creates every service with its collaborators. The front ends get their services here, and no
/// service knows this class.
///
/// Services are cheap and keep no connections, so each call creates a new one.
public final class Services {
    private final Map<String, String> variables;
    private final Ports ports;
    private final Clusters clusters;
    private final StoreOpener stores;

    /// A command creates its services when it begins.
    private final Stopwatch commandTime;

    /// @param variables the environment variables of the process
    public Services(Map<String, String> variables, Ports ports) {
        this(
                variables,
                ports,
                new Clusters(
                        variables,
                        ports.state(),
                        ports.connector(),
                        ports.ids(),
                        (url, environment) -> AgeCipher.of(url, environment)));
    }

    private Services(Map<String, String> variables, Ports ports, Clusters clusters) {
        this.variables = variables;
        this.ports = ports;
        this.commandTime = Stopwatch.start(ports.connector().clock());
        this.clusters = clusters;
        this.stores = SavedCredentials.on(machine(), ports.stores(), clusters);
    }

    /// Returns the services for a daemon's loops and jobs, which share their open stores.
    public Services forDaemon() {
        return new Services(variables, ports.keepingStores(), clusters);
    }

    public Ports ports() {
        return ports;
    }

    public InstantSource clock() {
        return ports.clock();
    }

    public Machine machine() {
        return Machine.current().withVariables(variables);
    }

    /// Returns the same instance each time. It owns the connection to a shared state.
    public Clusters clusters() {
        return clusters;
    }

    /// Opens stores, with the daemon's credentials where they apply.
    public StoreOpener stores() {
        return stores;
    }

    public Repositories repositories() {
        return new Repositories(clusters, stores);
    }

    public ClusterBinaries clusterBinaries() {
        return new ClusterBinaries(clusters, ports.installer(), machine());
    }

    public SpecLoader specs() {
        return new SpecLoader(
                clusters, storeAccess(), localHosts(), ports.installer(), this::serverCheck);
    }

    public LocalHostAllocator localHosts() {
        return new LocalHostAllocator(clusters, freePorts());
    }

    public PortChooser freePorts() {
        return (pairs, assigned) -> {
            String first = variables.getOrDefault("QUORATE_FIRST_PORT", "");
            PortChooser chooser =
                    first.isEmpty() ? FreePorts.of(clusters.stateRoot()) : FreePorts.from(first);
            return chooser.choose(pairs, assigned);
        };
    }

    public Doctor doctor() {
        return new Doctor(
                clusters, machine(), freePorts(), clock(), daemonIdentities(), stores, status());
    }

    public DaemonInstaller daemonInstaller() {
        return new DaemonInstaller(clusters, stores, machine());
    }

    public ServerCheck serverCheck(Servers servers) {
        return new ServerCheck(clusters, ports.installer(), servers);
    }

    public EscrowService escrows(ManagerState state) {
        return new EscrowService(state, ports.connector(), claims());
    }

    public RescueService rescue(List<Path> paths, ProgressListener progress)
            throws IOException, InterruptedException {
        return RescueService.open(
                ports.installer(),
                machine(),
                clock(),
                EtcdDiscovery.localServerOf(paths),
                paths,
                progress);
    }

    public AccessService access() {
        return new AccessService(clusters, clock());
    }

    public ActivityService activity(AgeIdentities identities) {
        return activity(identities, requestBudget());
    }

    /// Returns a new budget. A process needs only one for all its requests.
    public RequestBudget requestBudget() {
        return new RequestBudget(RequestBudget.Times.DEFAULT);
    }

    /// @param budget that of the server whose requests call the service
    public ActivityService activity(AgeIdentities identities, RequestBudget budget) {
        return new ActivityService(
                clusters,
                repositories(),
                operations(),
                clock(),
                this::restores,
                this::backups,
                this::keyHistory,
                this::kubeDeletions,
                this::reverts,
                identities,
                budget);
    }

    public RecoveryKits kits() {
        return new RecoveryKits(clusters, kitReader(), stores, clock());
    }

    public AdoptionService adoption() {
        return new AdoptionService(
                clusters,
                existingBackups(),
                takeover(),
                this::kitRecovery,
                forgetting(),
                adoptedSpecs(),
                clusterBinaries(),
                clock(),
                stores,
                firstBackup());
    }

    public FirstBackup firstBackup() {
        return new FirstBackup(repositories(), this::backups);
    }

    public AdoptionPlanner adoptionPlanner() {
        return new AdoptionPlanner(
                clusters,
                existingBackups(),
                claims(),
                ports.etcdChecks(),
                this::kitRecovery,
                stores);
    }

    public AdoptedSpecService adoptedSpecs() {
        return new AdoptedSpecService(
                clusters,
                specs(),
                existingBackups(),
                claims(),
                stores,
                ports.etcdChecks(),
                clock());
    }

    public ForgetService forgetting() {
        return new ForgetService(clusters, clock());
    }

    public RegistrationService registration() {
        return new RegistrationService(clusters, specs(), stores, clock());
    }

    private ExistingBackups existingBackups() {
        return new ExistingBackups(clusters, stores, takeover());
    }

    private ClaimService claims() {
        return new ClaimService(stores);
    }

    public ArchiveService archive(BackupScope scope) {
        return new ArchiveService(clock(), scope);
    }

    /// Returns the daemon's service, which needs no environment variables.
    ///
    /// @param watches see [AutomationService]
    public static AutomationService automation(
            Ports ports,
            ManagerState state,
            Function<String, ClusterReconciler.Supervisor> watches,
            Jobs jobs) {
        return new Services(Map.of("QUORATE_HOME", state.root().toString()), ports)
                .automation(state, watches, jobs);
    }

    private AutomationService automation(
            ManagerState state, Function<String, ClusterReconciler.Supervisor> watches, Jobs jobs) {
        return new AutomationService(
                state,
                watches,
                jobs,
                ports.connector(),
                stores,
                ports.keptStores(),
                escrows(state),
                nodeFiles(),
                this::copies,
                this::splitBrainsWith);
    }

    public SingleRun singleRun(ProgressListener progress) throws IOException {
        ManagerState state = clusters.managerState();
        Jobs jobs =
                jobs(version -> ports.installer().binaries(version, progress), AgeIdentities.NONE);
        return new SingleRun(state, automation(state, _ -> SingleRun.SUPERVISOR, jobs), jobs);
    }

    public CopyService copies(BackupScope scope) {
        return new CopyService(scope, clock());
    }

    public TrustedHistory openHistory(BackupScope scope, ProgressListener progress)
            throws IOException {
        return TrustedHistory.open(scope, clock(), progress);
    }

    public KeyHistoryService keyHistory(TrustedHistory history) {
        return new KeyHistoryService(history);
    }

    public TopService top(TopRequest request) {
        return new TopService(request);
    }

    public KubeDeletionService kubeDeletions(TrustedHistory history) {
        return new KubeDeletionService(history, keyHistory(history));
    }

    public ObjectService objects(ObjectQuery query) {
        return new ObjectService(query);
    }

    public ObjectDiffService objectDiffs(ObjectQuery query) {
        return new ObjectDiffService(query);
    }

    public ObjectHistoryService objectHistory(ObjectQuery query, TrustedHistory history) {
        return new ObjectHistoryService(query, history, keyHistory(history));
    }

    public BackupService backups(BackupScope scope) {
        return new BackupService(clock(), scope, nodeFiles());
    }

    private NodeFileSource nodeFiles() {
        return (cluster, host) ->
                ports.installations().require(cluster.spec().access()).collect(cluster, host);
    }

    public CaRotationService caRotation() {
        return new CaRotationService(changes(), clock());
    }

    public SigningKeyRotation signingKeyRotation() {
        return new SigningKeyRotation(
                repositories(), clock(), stores, claims(), this::backups, this::inventory);
    }

    public CertificateService certificates() {
        return new CertificateService(clock());
    }

    public ChangeService changes() {
        return new ChangeService(
                clusters,
                ports.installer(),
                claims(),
                storeAccess(),
                lifecycleBackups(),
                new RestoreLeftovers(ports.restoreTool()));
    }

    private ClusterStores storeAccess() {
        return new StoreAccess(clusters, stores);
    }

    private ClusterBackups lifecycleBackups() {
        return new LifecycleBackups(repositories(), this::backups);
    }

    public ClusterCreator creator() {
        return new ClusterCreator(
                clusters,
                specs(),
                storeAccess(),
                lifecycleBackups(),
                clock(),
                changes(),
                ports.installer(),
                localHosts());
    }

    public ClusterService clusterChanges() {
        return new ClusterService(
                specs(), ports.installer(), machine(), changes(), rollouts(), localHosts());
    }

    public DefragService defrag() {
        return new DefragService(changes(), clock());
    }

    public DrillService drills(BackupScope scope) {
        return new DrillService(
                clusterBinaries(),
                machine(),
                freePorts(),
                clock(),
                scope,
                ports.installer(),
                restores(scope));
    }

    public EtcdReleaseService releases() {
        return new EtcdReleaseService(machine());
    }

    public InPlaceService inPlace() {
        return inPlace(stores);
    }

    /// Returns the service for a quorum recovery. One from a named member does not need the store.
    public InPlaceService inPlaceFrom(Optional<String> source) {
        boolean fromMember = source.isPresent() && !source.get().equals(RecoverySource.BACKUP);
        return inPlace(fromMember ? stores.withBriefRetries() : stores);
    }

    private InPlaceService inPlace(StoreOpener stores) {
        var repositories = new Repositories(clusters, stores);
        return new InPlaceService(
                clusters,
                new InPlaceDrivers(
                        changes(), specs(), repositories, ports.installations(), variables),
                new SourcePlanner(repositories, snapshotFiles(), this::restores),
                repositories,
                clusterBinaries(),
                ports.restoreTool(),
                commandTime,
                this::backups,
                cluster -> new InventoryService(stores, cluster),
                variables,
                ports.installer());
    }

    public InventoryService inventory(Cluster cluster) {
        return new InventoryService(stores, cluster);
    }

    public AcceptanceService acceptances(Cluster cluster) {
        return new AcceptanceService(stores, cluster, inventory(cluster));
    }

    public Jobs jobs(ClusterReconciler.Binaries binaries, AgeIdentities identities)
            throws IOException {
        return Jobs.all(
                clusters.managerState(),
                ports.connector(),
                stores,
                this::inventory,
                new DrillJob(
                        repositories(),
                        freePorts(),
                        clock(),
                        this::drills,
                        binaries,
                        identities,
                        readiness(),
                        stores),
                readiness()::refresh);
    }

    public KitCheck kitCheck() {
        return new KitCheck(kitReader(), repositories(), clock());
    }

    public DaemonIdentities daemonIdentities() {
        return new DaemonIdentities(clusters);
    }

    public KitStore kitStore() {
        return new KitStore(stores);
    }

    public KitReader kitReader() {
        return new KitReader(clusters);
    }

    public KeyRestoreService keyRestores(TrustedHistory history) {
        return new KeyRestoreService(clusters, history);
    }

    public RevertService reverts(TrustedHistory history) {
        return new RevertService(clusters, history);
    }

    public KubeRevertService kubeReverts(TrustedHistory history, ObjectDecoder decoder) {
        return new KubeRevertService(clusters, history, decoder);
    }

    public KubeRestoreService kubeRestores(
            TrustedHistory history, Optional<Cluster> cluster, ObjectDecoder decoder) {
        return new KubeRestoreService(cluster, history, decoder);
    }

    public LiveStatus liveStatus(LiveStatus.Probes probes) {
        return new LiveStatus(clusters, clock(), status(), probes);
    }

    public LoadTestService loadTests() {
        return new LoadTestService(changes());
    }

    public ManagerRecovery managerRecovery(
            StoreAddress address, AgeIdentities identities, List<String> trusted) {
        return new ManagerRecovery(
                clusters,
                ports.connector(),
                stores,
                status(),
                takeover(),
                address,
                identities,
                trusted,
                this::inventory,
                this::escrows);
    }

    private ManagerRecovery kitRecovery(StoreAddress address, RecoveryKit kit) {
        return managerRecovery(address, kit.identities(), List.of(kit.fingerprint()));
    }

    public ManagerTakeover takeover() {
        return new ManagerTakeover(
                clusters,
                stores,
                claims(),
                changes(),
                signingKeyRotation(),
                ports.ids(),
                this::inventory);
    }

    public MemberService members() {
        return new MemberService(localHosts(), changes());
    }

    public DaemonStatusService daemonStatus() {
        return new DaemonStatusService(clusters);
    }

    public NotificationService notifications() {
        return new NotificationService(clusters, SavedCredentials.ofDaemon(machine()), clock());
    }

    public OperationService operations() {
        return new OperationService(clusters, changes());
    }

    public PauseService pauses() {
        return new PauseService(clusters, clock());
    }

    public PruneService pruning(BackupScope.Writable scope) {
        return new PruneService(clock(), scope);
    }

    public QuarantineService quarantine() {
        return new QuarantineService(clock());
    }

    public QuorumRecovery quorumRecovery(InPlacePlanner planner) {
        var starter = new QuorumStarter(changes(), members(), planner);
        return new QuorumRecovery(planner, starter);
    }

    public ReadinessService readiness() {
        return new ReadinessService(
                inPlace(),
                repositories(),
                this::restores,
                clusterBinaries(),
                ports.installations(),
                variables);
    }

    public RestoreService restores(BackupScope scope) {
        return new RestoreService(
                clusters,
                specs(),
                ports.installer(),
                clock(),
                scope,
                commandTime,
                localHosts(),
                this::serverCheck);
    }

    public RestoreRun restoreRun() {
        return new RestoreRun(clusters, ports.installer(), localHosts(), clock());
    }

    public RolloutService rollouts() {
        return new RolloutService(ports.installer(), changes());
    }

    public RunbookService runbooks() {
        return new RunbookService(clusters, repositories(), clock());
    }

    public ScheduleService schedules() {
        return new ScheduleService(
                clusters,
                clock(),
                progress ->
                        jobs(
                                version -> ports.installer().binaries(version, progress),
                                daemonIdentities().configured()));
    }

    public SnapshotFileService snapshotFiles() {
        return new SnapshotFileService(clusters, machine(), clock(), this::rescue);
    }

    public SplitBrainService splitBrains(ProgressListener progress) {
        return splitBrainsWith(version -> ports.installer().binaries(version, progress));
    }

    private SplitBrainService splitBrainsWith(ClusterReconciler.Binaries binaries) {
        return new SplitBrainService(ports.connector(), stores, binaries, this::inventory);
    }

    public StateService state() {
        return new StateService(clusters, variables);
    }

    public StatusService status() {
        return new StatusService(clusters, ports.processor());
    }

    public VerifyService verification(BackupScope scope) {
        return new VerifyService(clock(), scope);
    }

    /// Returns the time since the command began.
    public Duration commandTime() {
        return commandTime.elapsed();
    }
}
