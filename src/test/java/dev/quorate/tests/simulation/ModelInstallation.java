package dev.quorate.tests.simulation;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.Remedy;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.app.recovery.InPlaceContext;
import dev.quorate.app.recovery.InPlaceTarget;
import dev.quorate.app.recovery.Installation;
import dev.quorate.app.recovery.MemberBlocks;
import dev.quorate.app.recovery.MemberRestarts;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.simulation.ModelOwner;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.ModelRestoreScripts;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.statefulset.RestoreAnnotation;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// The [Installation] of a [ModelOwner], for one process. It behaves like systemd units, or like a
/// StatefulSet if the owner has pods. Recovery, [MarkedData], [AdoptedSteps] and
/// [RestoreAnnotation] are the product's.
///
/// It cannot leave out an unreachable member, and has no control plane files.
record ModelInstallation(Deployment deployment, ModelProgram program, ModelProgram.DataWriter files)
        implements Installation {
    private ModelOwner owner() {
        return deployment.owner.orElseThrow();
    }

    @Override
    public boolean handles(AdoptedAccess access) {
        return true;
    }

    @Override
    public NodeHosts hosts(
            SshHost.Owner manager,
            AdoptedAccess access,
            Map<String, String> variables,
            InstantSource clock) {
        return program.nodes(owner(), manager, files);
    }

    @Override
    public NodeFiles collect(AdoptedCluster cluster, HostSpec host) {
        throw ErrorCode.NOT_APPLICABLE.error("the model has no control plane", Remedy.NONE);
    }

    @Override
    public void catchUp(AdoptedCluster cluster, Map<String, String> variables)
            throws IOException, InterruptedException {
        if (deployment.owner.isEmpty()) {
            return;
        }
        if (owner().hasPods()) {
            ModelPodDriver.catchUp(deployment, cluster);
        } else {
            var options =
                    new ManagedDriver.Options(
                            "status", "model", Duration.ZERO, false, OperationListener.none());
            new ModelNodeDriver(deployment, scripts(), cluster, options, ProgressListener.NONE)
                    .endFinishedRestore();
        }
    }

    private ModelRestoreScripts scripts() {
        return program.restoreScripts(owner(), files);
    }

    @Override
    public InPlaceTarget open(AdoptedCluster cluster, InPlaceContext context)
            throws IOException, InterruptedException {
        cluster.require(Capability.REPLACE_DATA);
        ClusterView view = context.observe(cluster, /* renewing= */ false);
        ModelDriver driver = driver(cluster, context.driverOptions(), context.progress());
        Optional<MemberRestarts> restarts =
                driver instanceof MemberRestarts units ? Optional.of(units) : Optional.empty();
        Optional<MemberBlocks> blocks =
                driver instanceof MemberBlocks pods ? Optional.of(pods) : Optional.empty();
        return new InPlaceTarget(
                driver,
                cluster.spec(),
                view,
                /* renewing= */ false,
                FileRebuild.NONE,
                restarts,
                blocks);
    }

    ModelDriver driver(
            AdoptedCluster cluster, ManagedDriver.Options options, NoticeListener notes) {
        if (owner().hasPods()) {
            return new ModelPodDriver(deployment, scripts(), cluster, options, notes);
        }
        return new ModelNodeDriver(deployment, scripts(), cluster, options, notes);
    }
}
