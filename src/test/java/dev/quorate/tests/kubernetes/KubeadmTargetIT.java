package dev.quorate.tests.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.DataTarget;
import dev.quorate.restore.node.NodeTarget;
import dev.quorate.restore.node.Nodes;
import dev.quorate.tests.hosts.KubeadmCluster;
import dev.quorate.tests.restores.DataTargetContract;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;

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
        return new NodeTarget(
                Nodes.read(cluster, quorate.stateRoot(), Optional.empty()),
                OPTIONS,
                InstantSource.system(),
                ProgressListener.NONE);
    }

    /// A manual restore without `--initial-advertise-peer-urls` leaves this URL in the member list.
    @Test
    void restoresAMemberWithTheDefaultPeerUrlInPlace() throws Exception {
        start();
        var cluster = Objects.requireNonNull(kubernetes);
        var node = cluster.hosts().host(1);
        var id = cluster.etcdctl(node, "member", "list").split(",", 2)[0];
        cluster.etcdctl(node, "member", "update", id, "--peer-urls=http://localhost:2380");
        cluster.etcdctl(node, "put", "config", "good");
        quorate.succeed("backup", "now", "-c", "prod");
        cluster.etcdctl(node, "put", "config", "bad");

        assertThat(quorate.succeed("dr", "drill", "-c", "prod").err())
                .contains("meet the preconditions");
        quorate.start("restore run -c prod --latest --in-place --confirm prod".split(" "))
                .await(Duration.ofMinutes(15))
                .expect(0);

        assertThat(cluster.etcdctl(node, "get", "config")).contains("good");
        assertThat(cluster.etcdctl(node, "member", "list"))
                .contains("https://" + node.address() + ":2380");
    }
}
