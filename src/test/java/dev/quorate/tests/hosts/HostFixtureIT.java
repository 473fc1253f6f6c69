package dev.quorate.tests.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Files;
import java.nio.file.Path;

/// Tests that the faults of [TestHosts] and the setup of [KubeadmCluster] have their intended
/// effect.
@Tag("full")
class HostFixtureIT {
    @Test
    void hostsCanBeDisconnectedRestartedAndReplaced() throws Exception {
        Path key;
        try (var hosts = TestHosts.start(2)) {
            key = hosts.identityFile();
            var host = hosts.host(2);
            var connect = "timeout 2 bash -c 'exec 3<>/dev/tcp/%s/22'".formatted(host.address());
            host.ssh("sudo touch /var/lib/marker").expect(0);
            assertThat(hosts.host(1).succeed("ip route")).doesNotContain("default");

            host.disconnect();
            assertThat(hosts.host(1).run(connect).exitCode()).isNotZero();
            host.connect();
            hosts.host(1).succeed("ip neighbour flush all; " + connect);

            host.kill();
            assertThat(host.run("true").err()).contains("not running");
            host.start();
            assertThat(host.varLib("marker")).exists();

            var knownHosts = Files.readString(hosts.knownHosts());
            host.wipe();
            assertThat(host.varLib("marker")).doesNotExist();
            assertThat(hosts.knownHosts()).content().isNotEqualTo(knownHosts);
        }
        assertThat(key).doesNotExist();
    }

    @Test
    void secondKubeadmNodeJoinsEtcdAndSharesTheRotatedKey() throws Exception {
        try (var cluster = KubeadmCluster.startEncrypted(2)) {
            assertThat(cluster.etcdctl(cluster.hosts().host(2), "member", "list").lines())
                    .hasSize(2)
                    .allMatch(member -> member.contains("started"));
            var first = cluster.hosts().host(1);
            var second = cluster.hosts().host(2);
            cluster.kubectl(second, "create", "secret", "generic", "db", "--from-literal=a=b");
            var key = "/registry/secrets/default/db";
            assertThat(cluster.etcdctl(first, "get", key, "-w", "fields"))
                    .contains("k8s:enc:aescbc:v1:key1:");

            assertThat(cluster.rotateEncryptionKey()).isEqualTo("key2");

            assertThat(cluster.etcdctl(first, "get", key, "-w", "fields"))
                    .contains("k8s:enc:aescbc:v1:key2:");
            assertThat(second.succeed("cat " + KubeadmCluster.ENCRYPTION_CONFIG))
                    .doesNotContain("key1");
            assertThat(cluster.kubectl(second, "get", "secret", "db", "-o", "jsonpath={.data.a}"))
                    .isEqualTo("Yg==");
        }
    }
}
