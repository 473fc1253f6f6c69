package dev.quorate.tests.hosts.members;

import static dev.quorate.tests.hosts.members.AdoptedCommands.until;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.tests.hosts.kubeadm.KubeadmRestoreIT;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.hosts.KubeadmCluster;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import java.nio.file.Path;
import java.util.List;

/// Repairs the first of three kubeadm nodes. Its manifest names no other member, so it bootstraps a
/// cluster of its own whenever it starts without data.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Execution(ExecutionMode.SAME_THREAD)
class KubeadmMembersIT {
    @RegisterExtension
    private static final Quorate QUORATE = Quorate.forTheClass(AdoptedRelease.OFFLINE);

    private static final AdoptedCommands PROD = new AdoptedCommands(QUORATE);

    @AutoClose private static KubeadmCluster kubernetes;

    @BeforeAll
    static void startNodes() throws Exception {
        kubernetes = KubeadmCluster.start(3);
        kubernetes.kubectl(node(1), "create", "configmap", "kept");
        KubeadmRestoreIT.adopt(QUORATE, kubernetes.hosts());
    }

    @Test
    @Order(1)
    void commandRepairsTheEmptiedFirstNode() throws Throwable {
        repairEmptiedNode(() -> {
            until("the crash loop")
                    .until(() ->
                            PROD.run("member logs h1 -n 40")
                                    .out()
                                    .contains("Was the raft log corrupted, truncated, or lost?"));
            assertThat(PROD.run("cluster status").err())
                    .contains("quorate member replace h1 -c prod");
            assertThat(PROD.run("member replace h1 --yes").expect(0).err())
                    .containsIgnoringWhitespaces("restarts the kubelet");
        });
    }

    @Test
    @Order(2)
    void daemonRepairsTheEmptiedFirstNode() throws Throwable {
        PROD.run("cluster adopt --repair --yes").expect(0);
        RunningCommand daemon = PROD.startDaemon();
        try {
            repairEmptiedNode(() -> PROD.awaitRepairs(daemon, 1));
        } finally {
            daemon.kill();
        }
    }

    @Test
    @Order(3)
    void rejoinsANodeThatServesAnEmptyClusterAfterItsOwnerRemovedTheMember() throws Throwable {
        repairEmptiedNode(() -> {
            String id =
                    kubernetes
                            .etcdctl(node(2), "member", "list")
                            .lines()
                            .filter(line -> line.contains(" h1,"))
                            .findFirst()
                            .orElseThrow()
                            .split(",", 2)[0];
            kubernetes.etcdctl(node(2), "member", "remove", id);
            until("the separate cluster")
                    .until(() -> PROD.run("cluster status").out().contains("separate cluster"));
            assertThat(PROD.run("member replace h1 --yes").expect(0).err())
                    .containsIgnoringWhitespaces("only in the quarantine");
        });
    }

    /// The kubelet of a joined node uses only its own API server, which does not answer without
    /// etcd.
    @Test
    @Order(4)
    void restartsTheMemberOfAJoinedNode() {
        String before = node(2).succeed("pidof etcd");

        PROD.run("member restart h2 --yes").expect(0);

        assertThat(node(2).succeed("pidof etcd")).isNotEqualTo(before);
        until("the API server")
                .untilAsserted(() ->
                        assertThat(kubernetes.kubectl(node(2), "get", "configmaps"))
                                .contains("kept"));
    }

    @Test
    @Order(5)
    void keepsEtcdRunningIfTheKubeletDoesNotComeBack() {
        String etcd = node(3).succeed("pidof etcd");
        node(3).succeed("mv /var/lib/kubelet/config.yaml /root/");

        CommandRun refused = PROD.run("member replace h3 --yes");

        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.err()).contains("kubelet.service exits after a restart");
        assertThat(node(3).succeed("test -e /etc/kubernetes/manifests/etcd.yaml && pidof etcd"))
                .isEqualTo(etcd);
    }

    private static void repairEmptiedNode(Executable repair) throws Throwable {
        PROD.run("cluster leader move h2").expect(0);
        String files = ownersFiles();
        String apiServer = node(1).succeed("pidof kube-apiserver");
        Path root = QUORATE.stateRoot();
        var tls =
                ClientCredentials.mutualTls(
                        root.resolve("ca.crt"),
                        root.resolve("healthcheck-client.crt"),
                        root.resolve("healthcheck-client.key"));
        // A write to the emptied node itself would go to its own cluster.
        try (var writer = AdoptedCommands.writeTo(List.of(node(2), node(3)), tls)) {
            node(1).succeed(
                            "pid=$(pidof etcd); kill -STOP $pid; rm -r /var/lib/etcd/member; kill"
                                    + " -KILL $pid");

            repair.execute();

            writer.awaitProgress();
            writer.stop();
            for (TestHost node : kubernetes.hosts().all()) {
                assertThat(
                                writer.losses(
                                        kubernetes.etcdctl(
                                                node, "get", "--prefix", "writer/", "-w", "json")))
                        .isEmpty();
            }
            System.out.printf(
                    "%d acknowledged writes, longest gap %s%n",
                    writer.acknowledged(), writer.longestGap());
        }
        assertThat(PROD.run("cluster status").out()).contains("3/3 healthy");
        assertThat(ownersFiles()).isEqualTo(files);
        until("the API server")
                .untilAsserted(() ->
                        assertThat(kubernetes.kubectl(node(1), "get", "configmaps"))
                                .contains("kept"));
        assertThat(node(1).succeed("pidof kube-apiserver")).isNotEqualTo(apiServer);
    }

    private static TestHost node(int number) {
        return kubernetes.hosts().host(number);
    }

    private static String ownersFiles() {
        return node(1).succeed(
                        "find /etc/kubernetes -printf '%p %m %u\\n' -type f -exec sha256sum {} + |"
                                + " sort");
    }
}
