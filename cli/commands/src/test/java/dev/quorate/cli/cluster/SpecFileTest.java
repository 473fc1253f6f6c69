package dev.quorate.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Failure;
import dev.quorate.app.ProgressListener;
import dev.quorate.cli.Shell;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

class SpecFileTest {
    @TempDir Path directory;

    @ParameterizedTest(name = "{0}, for {1}: {2}")
    @CsvSource(
            value = {
                "http://minio.example.com:9000, none, true",
                "https://minio.example.com:9000, none, false",
                "http://127.0.0.1:9000, none, false",
                "http://minio.example.com:9000,"
                        + " age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj, false"
            })
    void warnsAboutUnencryptedUploadsToARemoteStore(
            String endpoint, String recipient, boolean warns) throws Exception {
        var file = directory.resolve("dev.yaml");
        Files.writeString(
                file,
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: dev}
                spec:
                  version: 3.6.18
                  members: 1
                  hosts:
                    - {name: local-1, local: true, address: 127.0.0.1, clientPort: 2379, peerPort: 2380, dataDir: /srv/etcd}
                  backup:
                    store: s3://backups/dev
                    s3: {endpoint: "%s", region: eu-1}
                """
                                .formatted(endpoint)
                        + (recipient.equals("none")
                                ? ""
                                : "    encryption: {recipients: [%s]}%n".formatted(recipient)));

        var warnings = new StringBuilder();
        // A command would also contact the store.
        new Shell(directory.resolve("home"))
                .environment()
                .services()
                .specs()
                .readAny(
                        file,
                        new ProgressListener() {
                            @Override
                            public void warning(String text) {
                                warnings.append(text);
                            }
                        });

        assertThat(warnings.toString().contains("unencrypted over HTTP")).isEqualTo(warns);
    }

    /// Commands store even member counts, draining hosts and generated ports, and a restore stores
    /// the version of its backup.
    @ParameterizedTest
    @CsvSource({
        "1, 1, 3.6.18",
        "2, 2, 3.6.18",
        "2, 3, 3.6.18",
        "4, 5, 3.7.5",
        "6, 7, 3.6.18",
        "3, 2, 3.6.18",
        "3, 3, 3.5.1"
    })
    void acceptsTheStoredSpec(int members, int hosts, String version) throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        var services = shell.environment().services();
        try (var cluster = services.clusters().openManaged("dev")) {
            var grown =
                    new LocalClusterSpec(
                                    TestPorts.of(shell.stateRoot()),
                                    LocalClusterSpec.portsOf(List.of(cluster.spec())))
                            .withMoreLocalHosts(
                                    cluster.spec(), hosts - 1, shell.stateRoot().resolve("data"));
            var all = new ArrayList<>(grown.hosts());
            if (hosts > members) {
                all.add(all.removeLast().asDraining());
            }
            // Validating flags would require the etcd binary.
            cluster.write(
                    grown.withHosts(all)
                            .withMembers(members)
                            .withFlags(Map.of())
                            .withVersion(EtcdVersion.reported(version).orElseThrow()));
            var file = cluster.state().specFile();

            assertThat(services.specs().readChange(file, cluster, ProgressListener.NONE))
                    .isEqualTo(cluster.spec());
            assertThat(shell.run("doctor", "-f", file.toString()).err())
                    .contains("has no hosts that are reached over SSH");
        }
    }

    @Test
    void refusesLocalHostWithForeignAddress() throws IOException {
        var file = directory.resolve("dev.yaml");
        Files.writeString(
                file,
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: dev}
                spec:
                  members: 1
                  hosts: [{name: h1, local: true, address: 192.0.2.1, dataDir: /srv/etcd}]
                """);

        var refused =
                new Shell(directory.resolve("home"))
                        .run("cluster", "create", "dev", "-f", file.toString());

        assertThat(refused.exit()).isEqualTo(Failure.BAD_INPUT.exitCode());
        assertThat(refused.err()).contains(file + ": spec.hosts[0].address: 192.0.2.1 ");
    }
}
