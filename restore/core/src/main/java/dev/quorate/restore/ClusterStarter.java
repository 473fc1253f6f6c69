package dev.quorate.restore;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.apply.StagedMembers;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.PhaseClock.Part;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.verify.RestoreVerification;
import dev.quorate.restore.verify.RestoreVerifier;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/// Starts a new cluster on a rebuilt snapshot, for a restore and for a drill.
///
/// @param tool creates the members' data directories from the snapshot
/// @param timeout the time allowed for the members to start
public record ClusterStarter(
        EtcdBinaries binaries,
        RestoredData tool,
        BiFunction<ClusterId, RebuildResult, RestoreVerifier> verifier,
        String command,
        String user,
        Duration timeout,
        InstantSource clock) {
    /// Stages the data on the members, starts them, and compares them with the snapshot.
    public RestoreVerification start(
            ManagedCluster cluster,
            HeldLock lock,
            RebuiltSnapshot snapshot,
            OperationListener steps,
            PhaseClock time)
            throws IOException, InterruptedException {
        Manifest base = snapshot.chain().base().manifest();
        keepAccess(cluster, base, clock);
        List<Placement> members = Placement.initial(cluster.spec());
        // A resumed restore may have installed some members, so it leaves the choice to the
        // planner.
        StagedMembers staged =
                cluster.context()
                        .staging(tool, cluster.spec(), lock)
                        .atFirstStep(cluster.state().journal().hasSteps() ? List.of() : members);
        time.end(Part.INSTALL);

        var request =
                new Cluster.Request(
                        new Intent.Restore(cluster.record().incarnation(), members),
                        command,
                        user,
                        timeout);
        var report = cluster.run(request, lock, binaries, Optional.of(staged), steps);
        time.assign(Part.INSTALL, report.installTime());
        time.end(Part.START);

        RestoreVerification verification =
                verifier.apply(base.clusterId(), snapshot.rebuilt()).verify(cluster);
        time.end(Part.VERIFY);
        return verification;
    }

    /// Lets Quorate connect as `root` if the backup has authentication enabled. That user always
    /// exists (`server/auth/store.go`, AuthEnable), but the backup of an adopted cluster has no
    /// user for Quorate.
    public static void keepAccess(ManagedCluster cluster, Manifest base, InstantSource clock)
            throws IOException {
        if (base.auth().enabled()) {
            cluster.pki()
                    .issueClient(
                            ClusterPki.OWN_CLIENT,
                            "root",
                            cluster.spec().tls().leafValidity(),
                            clock.instant());
        }
    }
}
