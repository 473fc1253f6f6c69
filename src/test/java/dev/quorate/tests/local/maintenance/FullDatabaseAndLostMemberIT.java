package dev.quorate.tests.local.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// Tests that real etcd accepts the steps that status prints for these two faults. The model does
/// not know what etcd allows during a NOSPACE alarm.
class FullDatabaseAndLostMemberIT {
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              version: 3.6.18
              members: 3
              hosts:
                - {name: local-1, local: true}
                - {name: local-2, local: true}
                - {name: local-3, local: true}
              etcd: {quota: 16MiB}
              backup: {archive: {enabled: false}}
            """;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void replacesTheMemberAndThenDefragments(@TempDir Path directory) throws Exception {
        Path spec = Files.writeString(directory.resolve("prod.yaml"), SPEC);
        quorate.succeed("cluster", "create", "prod", "-f", spec.toString());
        CreatedCluster cluster = quorate.cluster("prod", "3.6.18");
        try (var client =
                KeyValueClient.of(cluster.endpoints(), cluster.tls(), Duration.ofSeconds(30))) {
            assertThatThrownBy(() -> Databases.fill(client, "/large/", 40))
                    .hasMessageContaining("database space exceeded");
            cluster.etcdctl(cluster.endpoints().getFirst(), "del", "--prefix", "/large/");

            cluster.wipe("local-3");

            followFirstStep("quorate member replace prod-3 -c prod");
            quorate.run("cluster", "defrag", "-c", "prod", "--yes")
                    .expectRefusal(6, "quorate backup now -c prod");
            quorate.succeed("backup", "now", "-c", "prod");
            followFirstStep("quorate cluster defrag -c prod");

            assertThat(client.put("/small", new byte[1])).isPositive();
        }
    }

    /// Takes the first step that changes something.
    private void followFirstStep(String expected) {
        CommandRun status = quorate.run("cluster", "status", "prod", "-o", "json");
        assertThat(RemedyJson.text(status.json().path("next")).lines())
                .filteredOn(line -> !line.startsWith("quorate cluster top "))
                .first()
                .isEqualTo(expected);
        quorate.succeed((expected.substring("quorate ".length()) + " --yes").split(" "));
    }
}
