package dev.quorate.tests.adoption;

import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.DataTarget;
import dev.quorate.restore.kubeadm.ControlPlane;
import dev.quorate.restore.kubeadm.KubeadmTarget;
import dev.quorate.tests.hosts.KubeadmCluster;
import dev.quorate.tests.restores.DataTargetContract;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

import java.time.InstantSource;

/// Runs the contract on a kubeadm control plane.
@Tag("full")
class KubeadmTargetIT extends DataTargetContract {
    private @Nullable KubeadmCluster kubernetes;

    @Override
    protected void start() throws Exception {
        kubernetes = KubeadmCluster.start(1);
        KubeadmRestoreIT.adopt(quorate, kubernetes.hosts());
    }

    @AfterEach
    void stop() throws Exception {
        if (kubernetes != null) {
            kubernetes.close();
        }
    }

    @Override
    protected DataTarget open(Cluster cluster) throws Exception {
        return new KubeadmTarget(
                cluster,
                ControlPlane.read(cluster, quorate.home()),
                OPTIONS,
                InstantSource.system(),
                _ -> {});
    }
}
