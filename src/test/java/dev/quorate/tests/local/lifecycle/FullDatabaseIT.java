package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tests a database that has reached its quota.
class FullDatabaseIT {
    private static final int VALUE_BYTES = 1 << 20;

    /// Enough to exceed the smallest quota that a spec allows.
    private static final int VALUES_MAX = 20;

    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static CreatedCluster cluster;

    @BeforeAll
    static void create(@TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("full.yaml"), specification());
        QUORATE.succeed("cluster", "create", "full", "-f", file.toString());
        cluster = QUORATE.cluster("full", "3.6.18");
        QUORATE.succeed("etcdctl", "-c", "full", "--", "put", "kept", "1");
    }

    @Test
    void statusReportsSameAlarmAsEtcdctl() throws Exception {
        fill();

        var run = QUORATE.run("cluster", "status", "full", "-o", "json");

        var status = run.expect(4).json();
        assertThat(status.path("health").asString()).isEqualTo("critical");
        var member = status.path("members").path(0);
        assertThat(member.path("alarms").path(0).asString()).isEqualTo("NOSPACE");
        var id = Long.parseUnsignedLong(member.path("id").asString(), 16);
        assertThat(cluster.etcdctl(CreatedCluster.endpoint(member), "alarm", "list"))
                .contains("memberID:%s alarm:NOSPACE".formatted(Long.toUnsignedString(id)));
    }

    @Test
    void defragRecoversFromFullQuotaOnceKeysAreDeleted() throws Exception {
        fill();
        assertThat(QUORATE.run("cluster", "status", "full").expect(4).err())
                .containsSubsequence(
                        "Next: quorate cluster top -c full", "quorate cluster defrag -c full\n");
        assertThat(QUORATE.succeed("cluster", "top", "-c", "full").out())
                .contains("snapshot of one member")
                .containsPattern("KEY\n.* key-\\d+\n")
                .doesNotContain("xxx");

        etcdctl("del", "--prefix", "key-");
        QUORATE.run("cluster", "defrag", "-c", "full", "--yes")
                .expectRefusal(6, "no backup has", "quorate backup now -c full", "--compact");
        long saved =
                QUORATE.succeed("backup", "now", "-c", "full", "-o", "json")
                        .json()
                        .findValue("revision")
                        .asLong();
        etcdctl("del", "kept");
        assertThat(QUORATE.run("cluster", "defrag", "-c", "full").expect(7).err())
                .contains(
                        "no backup has the later history",
                        "Compact the history to revision " + saved + ":",
                        "ALL REQUESTS");
        QUORATE.succeed("cluster", "defrag", "-c", "full", "--yes");
        assertThat(fill()).isGreaterThan(VALUES_MAX / 4);
    }

    private void etcdctl(String... arguments) throws Exception {
        var all = new ArrayList<>(List.of("etcdctl", "-c", "full", "--"));
        all.addAll(List.of(arguments));
        QUORATE.succeed(all.toArray(String[]::new));
    }

    private static String specification() {
        return """
        apiVersion: quorate.dev/v1
        kind: EtcdCluster
        metadata: {name: full}
        spec:
          version: 3.6.18
          members: 1
          hosts:
            - {name: local-1, local: true, address: 127.0.0.1, clientPort: %d, peerPort: %d, dataDir: %s}
          etcd: {quota: 16MiB}
          backup: {archive: {enabled: false}}
        """
                .formatted(
                        TestPorts.free(),
                        TestPorts.free(),
                        QUORATE.stateRoot().resolve("data").resolve("full").resolve("local-1"));
    }

    /// Writes until the quota is reached and returns the number of values written.
    private static int fill() throws Exception {
        var etcdctl = new Etcdctl(cluster.programs(), cluster.tls());
        var endpoint = cluster.endpoints().getFirst();
        for (var written = 0; written < VALUES_MAX; written++) {
            try {
                etcdctl.run(
                        endpoint,
                        "x".repeat(VALUE_BYTES),
                        "--command-timeout=50s",
                        "put",
                        "key-" + written);
            } catch (IllegalStateException full) {
                assertThat(full).hasMessageContaining("database space exceeded");
                return written;
            }
        }
        throw new AssertionError("the quota was never reached");
    }
}
