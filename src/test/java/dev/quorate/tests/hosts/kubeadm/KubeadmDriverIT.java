package dev.quorate.tests.hosts.kubeadm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.nodes.NodeDriver;
import dev.quorate.nodes.Nodes;
import dev.quorate.nodes.kubeadm.KubeadmNode;
import dev.quorate.tests.local.restores.InPlaceDriverContract;
import dev.quorate.tests.local.restores.Obstacle;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.hosts.KubeadmCluster;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/// Runs the contract on a kubeadm control plane with the newest etcd. The contract runs first, on
/// data that was never restored.
@TestMethodOrder(MethodOrderer.MethodName.class)
class KubeadmDriverIT extends InPlaceDriverContract {
    @AutoClose private static KubeadmCluster kubernetes;

    @BeforeAll
    static void startNode() throws Exception {
        kubernetes = KubeadmCluster.start(1, EtcdTestBinaries.NEWEST);
    }

    @Override
    protected String etcdVersion() {
        return EtcdTestBinaries.NEWEST;
    }

    @Override
    protected void start() throws Exception {
        KubeadmRestoreIT.adopt(quorate, kubernetes.hosts());
    }

    @Override
    protected InPlaceDriver open(Cluster cluster) throws Exception {
        return new NodeDriver(
                Nodes.read((AdoptedCluster) cluster),
                OPTIONS,
                InstantSource.system(),
                ProgressListener.NONE);
    }

    /// A manual restore without `--initial-advertise-peer-urls` leaves this URL in the member list.
    @Test
    void restoresAMemberWithTheDefaultPeerUrlInPlace() throws Exception {
        start();
        var node = kubernetes.hosts().host(1);
        var id = kubernetes.etcdctl(node, "member", "list").split(",", 2)[0];
        kubernetes.etcdctl(node, "member", "update", id, "--peer-urls=http://localhost:2380");
        kubernetes.etcdctl(node, "put", "config", "good");
        quorate.succeed("backup", "now", "-c", "prod");
        kubernetes.etcdctl(node, "put", "config", "bad");

        assertThat(quorate.succeed("dr", "drill", "-c", "prod").err())
                .contains("Restore in place: ready");
        quorate.start("restore run -c prod --latest --in-place --confirm prod".split(" "))
                .await(Duration.ofMinutes(15))
                .expect(0);

        assertThat(kubernetes.etcdctl(node, "get", "config")).contains("good");
        assertThat(kubernetes.etcdctl(node, "member", "list"))
                .contains("https://" + node.address() + ":2380");
    }

    @Override
    protected List<Obstacle> obstacles() {
        TestHost node = kubernetes.hosts().host(1);
        return List.of(
                Obstacle.withoutSudo(node),
                Obstacle.unwritable(node, KubeadmNode.MANIFESTS),
                Obstacle.unwritable(node, "/var/lib/etcd"),
                Obstacle.missing(
                        node, "/etc/kubernetes/pki/etcd/peer.key", "etcd would not start again"),
                Obstacle.on(
                        node,
                        "kubelet.service is not active",
                        "systemctl stop kubelet",
                        "systemctl start kubelet"));
    }

    /// The kubelet would restart an etcd that was only killed.
    @Override
    protected List<Obstacle> stopEtcd() {
        TestHost node = kubernetes.hosts().host(1);
        node.succeed(
                "cd /var/lib/etcd/member/snap && yes | head -c 65536 >damaged; mv damaged db &&"
                        + " pkill -9 -x etcd");
        return List.of(Obstacle.nearlyFull(node, "/var/lib/etcd"));
    }
}
