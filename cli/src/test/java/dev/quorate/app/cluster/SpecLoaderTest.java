package dev.quorate.app.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Failure;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class SpecLoaderTest {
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
            String endpoint, String recipient, boolean warns) throws IOException {
        var file = directory.resolve("dev.yaml");
        Files.writeString(
                file,
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: dev}
                spec:
                  version: 3.6.16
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

        var read =
                new Shell(directory.resolve("home"))
                        .run("cluster", "create", "dev", "-f", file.toString(), "--dry-run");

        assertThat(read.err())
                .doesNotContain("error")
                .satisfies(
                        err -> assertThat(err.contains("unencrypted over HTTP")).isEqualTo(warns));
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
