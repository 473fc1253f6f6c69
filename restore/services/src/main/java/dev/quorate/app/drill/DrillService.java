package dev.quorate.app.drill;

import dev.quorate.Problem;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.Caller;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.RestoreService.Plan;
import dev.quorate.app.restore.TargetResolver;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.DrillRecords;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationEvidence;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.InstalledRelease;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.local.PortChooser;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.drill.DrillRunner;
import dev.quorate.restore.drill.ObjectCheck;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RestoreRepository;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Plans, runs and records restore drills, for both the `dr` commands and the daemon.
public final class DrillService {
    private final ClusterBinaries binaries;
    private final Machine machine;
    private final PortChooser ports;
    private final InstantSource clock;
    private final BackupScope scope;
    private final EtcdInstaller installer;
    private final RestoreService restores;

    public DrillService(
            ClusterBinaries binaries,
            Machine machine,
            PortChooser ports,
            InstantSource clock,
            BackupScope scope,
            EtcdInstaller installer,
            RestoreService restores) {
        this.binaries = binaries;
        this.machine = machine;
        this.ports = ports;
        this.clock = clock;
        this.scope = scope;
        this.installer = installer;
        this.restores = restores;
    }

    /// Plans a drill. The cluster need not be in the state directory.
    public Plan plan(RestoreTarget target, ProgressListener progress)
            throws IOException, InterruptedException {
        Plan plan = restores.planDrill(target, progress);
        TargetResolver.report(plan.point(), progress);
        plan.point().users().loss().ifPresent(progress::warning);
        return plan.with(plan.restore().forVersion(version(plan.restore().version())));
    }

    /// Returns the version that drills a backup. The image may be unable to download a release, and
    /// etcd starts on the data of the previous minor version. The preflight reports the missing
    /// release.
    private EtcdVersion version(EtcdVersion backup) throws IOException, InterruptedException {
        if (!machine.container() || EtcdReleases.on(machine).findMinor(backup).isPresent()) {
            return backup;
        }
        return EtcdReleases.on(machine).list().stream()
                .map(InstalledRelease::version)
                .filter(other -> other.canStartOnDataFrom(backup) && other.runnable().equals(other))
                .findFirst()
                .orElse(backup);
    }

    /// Runs a drill with progress for a user. The caller then calls [#record].
    ///
    /// @param timeout the time allowed for the members to start
    public DrillRecord run(
            Plan plan, int members, Duration timeout, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        var settings =
                new DrillRunner.Settings(
                        members,
                        binaries(plan, version -> installer.binaries(version, progress)),
                        ports,
                        caller.user(),
                        BuildVersion.read(),
                        timeout,
                        clock);
        try (var transfer = progress.transfer()) {
            return run(
                    plan,
                    settings,
                    new DrillRunner.Listeners(
                            progress.steps(),
                            transfer,
                            corruption -> transfer.next(corruption.remedy())));
        }
    }

    /// Returns the etcd that runs a drill.
    ///
    /// @param source finds or downloads one exact version
    public EtcdBinaries binaries(Plan plan, ClusterReconciler.Binaries source)
            throws IOException, InterruptedException {
        if (scope.cluster().isPresent()) {
            return binaries.from(scope.cluster().get(), plan.restore().version(), source);
        }
        var installed = EtcdReleases.on(machine).findMinor(plan.restore().version());
        return installed.isPresent() ? installed.get() : source.of(plan.restore().version());
    }

    public DrillRecord run(
            Plan plan, DrillRunner.Settings settings, DrillRunner.Listeners listeners)
            throws IOException, InterruptedException {
        var objects = new ObjectCheck(scope.savedFiles(), scope.identities());
        // A drill must report corruption, not work around it.
        RestoreRepository source = plan.repository().withoutFallback();
        return new DrillRunner(scope.managerState(), source, plan.restore(), settings, objects)
                .run(listeners);
    }

    /// Stores the result, raises the backup's verification level, and updates restore estimates.
    /// Does nothing for a cluster that is not in the state directory, because a record needs its
    /// key.
    public void record(Plan plan, DrillRecord drill) throws IOException, InterruptedException {
        if (scope.cluster().isEmpty()) {
            return;
        }
        if (scope.address().time().isPresent()) {
            // A drill of the past says nothing about the present store.
            return;
        }
        save(drill);
        var chain = plan.restore().point().chain();
        var verification = verification(drill, chain.base().manifest());
        if (verification.isPresent()) {
            scope.repository()
                    .record(verification.get(), scope.cluster().orElseThrow().pki().signer());
        }
        if (drill.passed()) {
            plan.estimator().learn(chain, drill.members(), drill.phases());
        }
    }

    /// Saves the result locally first, so that it survives a failure of the backup store.
    void save(DrillRecord drill) throws IOException, InterruptedException {
        var cluster = scope.cluster().orElseThrow();
        LatestDrill.write(cluster.state(), drill);
        var secondary = scope.secondary();
        var there = secondary.map(StoreAddress::id).equals(Optional.of(scope.address().id()));
        if (secondary.isPresent()) {
            SecondaryStatus.Drills.read(cluster.state(), secondary.get())
                    .record(cluster.state(), there, drill.problem().map(Problem::text).orElse(""));
        }
        DrillRecords.open(scope.store(), scope.name()).record(drill, cluster.pki().signer());
    }

    /// Returns the verification that a drill provides for its backup.
    ///
    /// Replayed changes cannot hide corruption, because every entry of the snapshot is checked
    /// against its manifest first. A drill of an earlier revision tests only part of the snapshot.
    static Optional<VerificationRecord> verification(DrillRecord drill, Manifest base) {
        if (!drill.passed() || drill.revision() < base.revision()) {
            return Optional.empty();
        }
        return Optional.of(
                new VerificationRecord(
                        base.id(),
                        base.lineage(),
                        base.stored(),
                        VerificationLevel.RESTORED,
                        Optional.empty(),
                        Optional.of(
                                new VerificationEvidence.Restored(
                                        drill.etcdVersion(),
                                        drill.revision(),
                                        drill.keys(),
                                        drill.phases().total().toMillis())),
                        drill.toolVersion(),
                        drill.at()));
    }

    /// Returns up to `limit` of the most recent drills.
    public DrillResult.History history(int limit) throws IOException {

        var drills =
                scope.signer().isEmpty()
                        ? List.<DrillRecord>of()
                        : DrillRecords.open(scope.store(), scope.name())
                                .newest(scope.signer().get(), limit);
        var now = clock.instant();
        return new DrillResult.History(
                drills.stream().map(DrillResult::of).toList(),
                drills.stream()
                        .findFirst()
                        .map(last -> Duration.between(last.at(), now).toSeconds()));
    }
}
