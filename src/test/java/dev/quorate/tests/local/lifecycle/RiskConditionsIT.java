package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.Volume;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Files;
import java.time.Duration;

/// Tests states in which every member responds, but the cluster is not healthy.
class RiskConditionsIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void reportsTwoVotersAndAnUnfinishedCaRotation() throws Exception {
        quorate.create("dev", 1, "3.6.18");
        quorate.run("member", "add", "-c", "dev", "--yes").expect(3);
        var rotation =
                Files.createDirectories(quorate.stateRoot().resolve("clusters/dev/pki/rotation"));
        var two = quorate.run("cluster", "status", "dev", "-o", "json").expect(3).out();
        assertThat(two).contains("any failure loses quorum").doesNotContain("CaRotation");

        Files.writeString(rotation.resolve("phase"), "ROLLING_BACK");
        assertThat(quorate.run("cluster", "status", "dev", "-o", "json").out())
                .contains("CaRotationIncomplete", "rotate-ca rollback -c dev");
    }

    @Test
    void drillAndStatusReportAFullDisk() throws Exception {
        try (var _ = Volume.empty(quorate.stateRoot().resolve("data"), 600 << 20)) {
            var cluster = quorate.create("dev", 1, "3.6.18");
            try {
                quorate.succeed("backup", "now", "-c", "dev");
                assertThat(quorate.succeed("dr", "drill", "-c", "dev").err())
                        .contains("Restore in place: ready");
                assertThat(quorate.succeed("dr", "status").out()).startsWith("Local record");
                assertThat(cluster.status().toString()).contains("DiskLow");
                var filler = "of=" + quorate.stateRoot().resolve("data/filler");
                new ProcessBuilder("dd", "if=/dev/zero", filler, "bs=1M").start().waitFor();
                var status = quorate.run("cluster", "status", "dev").expect(3);
                assertThat(status.out()).contains("the disk of dev-1 is full");
                var drill = quorate.run("dr", "drill", "-c", "dev").expect(3);

                assertThat(drill.err()).contains("Restore in place: not ready: not enough space");

                try (var client =
                        KeyValueClient.of(
                                cluster.endpoints(), cluster.tls(), Duration.ofSeconds(10))) {
                    assertThatThrownBy(
                                    () -> {
                                        for (var i = 0; i < 200; i++) {
                                            client.put("key" + i, new byte[1 << 20]);
                                        }
                                    })
                            .isInstanceOf(EtcdException.class);
                }
                await("etcd to exit")
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> cluster.memberProcesses().isEmpty());
                var dead = quorate.run("cluster", "status", "dev");

                assertThat(dead.out().replaceAll("\\s+", " "))
                        .contains(
                                "dev-1 cannot run because its disk is full",
                                "reads and writes fail");
                assertThat(dead.err())
                        .contains("Next: free disk space on host local-1")
                        .doesNotContain("quorate dr ", "quorate restore ");
            } finally {
                cluster.memberProcesses().forEach(MemberProcess::kill);
            }
        }
    }
}
