package dev.quorate.app.wiring;

import dev.quorate.app.AppContext;
import dev.quorate.app.EtcdReleaseService;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.StateService;
import dev.quorate.app.access.AccessService;
import dev.quorate.app.activity.ActivityService;
import dev.quorate.app.adoption.AdoptionService;
import dev.quorate.app.backup.ArchiveService;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.PruneService;
import dev.quorate.app.backup.VerifyService;
import dev.quorate.app.certs.CaRotationService;
import dev.quorate.app.certs.CertificateService;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.ClusterCreator;
import dev.quorate.app.cluster.ClusterService;
import dev.quorate.app.cluster.MemberService;
import dev.quorate.app.cluster.OperationService;
import dev.quorate.app.cluster.PauseService;
import dev.quorate.app.cluster.QuarantineService;
import dev.quorate.app.cluster.RolloutService;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.jobs.DrillJob;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.app.jobs.ScheduleService;
import dev.quorate.app.maintenance.DefragService;
import dev.quorate.app.maintenance.LoadTestService;
import dev.quorate.app.notify.NotificationService;
import dev.quorate.app.recovery.InPlacePlanner;
import dev.quorate.app.recovery.InPlaceService;
import dev.quorate.app.recovery.ManagerRecovery;
import dev.quorate.app.recovery.QuorumStarter;
import dev.quorate.app.restore.DrillService;
import dev.quorate.app.restore.KeyRestoreService;
import dev.quorate.app.restore.KubeRestoreService;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.RunbookService;
import dev.quorate.app.snapshot.SnapshotFileService;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.StatusService;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.util.List;

/// Creates every service with its collaborators. The front ends get their services here, and no
/// service knows this class.
///
/// Services are cheap and keep no connections, so each call creates a new one.
public record Services(AppContext app) {
    public AccessService access() {
        return new AccessService(app);
    }

    public ActivityService activity(AgeIdentities identities) {
        return new ActivityService(app, this::restores, identities);
    }

    public AdoptionService adoption() {
        return new AdoptionService(app);
    }

    public ArchiveService archive(BackupScope scope) {
        return new ArchiveService(app.clock(), scope);
    }

    public BackupService backups(BackupScope scope) {
        return new BackupService(app.clock(), scope);
    }

    public CaRotationService caRotation() {
        return new CaRotationService(changes(), app.clock());
    }

    public CertificateService certificates() {
        return new CertificateService(app);
    }

    public ChangeService changes() {
        return new ChangeService(app);
    }

    public ClusterCreator creator() {
        return new ClusterCreator(app, changes());
    }

    public ClusterService clusters() {
        return new ClusterService(app, changes(), rollouts());
    }

    public DefragService defrag() {
        return new DefragService(changes(), app.clock());
    }

    public DrillService drills(BackupScope scope) {
        return new DrillService(app, scope);
    }

    public EtcdReleaseService releases() {
        return new EtcdReleaseService(app);
    }

    public InPlaceService inPlace() {
        return new InPlaceService(app, changes(), rollouts(), snapshotFiles(), this::restores);
    }

    public InventoryService inventory(Cluster cluster) throws IOException {
        return new InventoryService(app.managerState(), cluster, app.clock());
    }

    public Jobs jobs(ClusterReconciler.Binaries binaries, AgeIdentities identities)
            throws IOException {
        return Jobs.all(
                app.managerState(),
                app.clock(),
                new DrillJob(app, this::drills, binaries, identities));
    }

    public KeyRestoreService keyRestores(BackupScope scope) {
        return new KeyRestoreService(app, scope);
    }

    public KubeRestoreService kubeRestores(BackupScope scope, ObjectDecoder decoder) {
        return new KubeRestoreService(app.clock(), scope, keyRestores(scope), decoder);
    }

    public LiveStatus liveStatus(LiveStatus.Probes probes) {
        return new LiveStatus(app, status(), probes);
    }

    public LoadTestService loadTests() {
        return new LoadTestService(changes());
    }

    public ManagerRecovery managerRecovery(
            StoreAddress address, AgeIdentities identities, List<String> trusted) {
        return new ManagerRecovery(app, status(), address, identities, trusted);
    }

    public MemberService members() {
        return new MemberService(app, changes());
    }

    public NotificationService notifications() {
        return new NotificationService(app);
    }

    public OperationService operations() {
        return new OperationService(app, changes());
    }

    public PauseService pauses() {
        return new PauseService(app);
    }

    public PruneService pruning(BackupScope scope) {
        return new PruneService(app.clock(), scope);
    }

    public QuarantineService quarantine() {
        return new QuarantineService(app.clock());
    }

    public QuorumStarter quorumStarter(
            Cluster cluster, InPlacePlanner planner, ProgressListener progress) {
        return new QuorumStarter(changes(), members(), cluster, planner.nodes(), progress);
    }

    public RestoreService restores(BackupScope scope) {
        return new RestoreService(app, scope);
    }

    public RolloutService rollouts() {
        return new RolloutService(app, changes());
    }

    public RunbookService runbooks() {
        return new RunbookService(app);
    }

    public ScheduleService schedules() {
        return new ScheduleService(
                app,
                progress -> jobs(version -> app.binaries(version, progress), AgeIdentities.NONE));
    }

    public SnapshotFileService snapshotFiles() {
        return new SnapshotFileService(app);
    }

    public StateService state() {
        return new StateService(app);
    }

    public StatusService status() {
        return new StatusService(app);
    }

    public VerifyService verification(BackupScope scope) {
        return new VerifyService(app.clock(), scope);
    }
}
