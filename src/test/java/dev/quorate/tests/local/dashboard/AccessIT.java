package dev.quorate.tests.local.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/// Tests `quorate ui` and the daemon's TLS options.
class AccessIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    @Test
    void findsTheDaemonsPortAndRevokesAToken() throws Exception {
        quorate.run("ui").expectRefusal(1, "no daemon is running", "quorate daemon install");
        var token = quorate.succeed("ui", "--token", "--expires", "1h", "-o", "json").json();
        var daemon = start("--listen", "127.0.0.1:0");
        var link = URI.create(quorate.succeed("ui").out().strip());
        var api = new ApiClient(link.getPort(), token.path("token").asString(), "");
        assertThat(api.get("/daemon", 200).path("pid").asLong()).isEqualTo(daemon.pid());

        var id = token.path("id").asString();
        assertThat(quorate.succeed("ui", "--list").out()).contains(id).doesNotContain(api.token());
        quorate.succeed("ui", "--revoke", id);
        var refusal = api.send("/daemon");
        assertThat(refusal.statusCode()).isEqualTo(401);
        assertThat(refusal.body())
                .contains("quorate ui")
                .doesNotContain(quorate.stateRoot().toString());
        quorate.run("ui", "--revoke", id).expectRefusal(5, "quorate ui --list");
        assertThat(daemon.errors()).doesNotContain(api.token(), link.getQuery());
    }

    @Test
    void doesNotPrintTheAddressOfAnEarlierDaemon() throws Exception {
        var first = start("--listen", "127.0.0.1:0");
        quorate.succeed("ui");
        first.kill();
        start("--listen", "off");

        quorate.run("ui").expectRefusal(1, "--listen off");
    }

    @Test
    void checksTheTlsOptionsAndPlansToSaveThem() throws IOException {
        var pair = certificate("127.0.0.1");
        var certificate = pair.certificateFile().toString();
        var key = pair.keyFile().toString();

        quorate.run("daemon", "run", "--tls-cert", certificate).expectRefusal(2, "--tls-key");
        quorate.run("daemon", "install", "--tls-cert", certificate, "--tls-key", "/missing.key")
                .expectRefusal(2, "/missing.key");
        assertThat(
                        quorate.succeed(
                                        "daemon",
                                        "install",
                                        "--dry-run",
                                        "--tls-cert",
                                        certificate,
                                        "--tls-key",
                                        key)
                                .err())
                .contains("+ tls: ", certificate, key);
    }

    @Test
    void anotherMachineNeedsTlsExceptForMetrics() throws Exception {
        try (var hosts = TestHosts.start(1)) {
            var client = hosts.host(1);
            var pair = certificate(hosts.bridgeAddress());
            client.upload(pair.trustedFile(), "/root/ca.crt");
            var address = hosts.bridgeAddress() + ":7380";
            var token = quorate.succeed("ui", "--token").out().strip();
            var plainApi =
                    "curl -s -H 'Host: localhost' -H 'Authorization: Bearer %s' http://%s/api/v1/clusters"
                            .formatted(token, address);
            var metrics = "curl -fs -H 'Host: any.test' http://%s/metrics".formatted(address);

            var plain = start("--listen", address);
            quorate.run("ui").expectRefusal(1, "no TLS certificate");
            assertThat(client.succeed(plainApi)).contains("require TLS", "--tls-cert");
            assertThat(client.succeed(metrics)).contains("quorate_daemon_active");
            plain.kill();

            start(
                    "--listen",
                    address,
                    "--tls-cert",
                    pair.certificateFile().toString(),
                    "--tls-key",
                    pair.keyFile().toString());
            var link = quorate.succeed("ui").out().strip();
            assertThat(client.succeed(plainApi)).contains("require TLS", "https://");
            assertThat(client.succeed(metrics)).contains("quorate_daemon_active");
            assertThat(link).startsWith("https://" + address + "/");
            assertThat(
                            client.succeed(
                                    "curl -fs --cacert /root/ca.crt -H 'Authorization: Bearer %s' https://%s/"
                                            .formatted(token, address)))
                    .contains("No clusters yet");
        }
    }

    private RunningCommand start(String... options) throws IOException {
        var daemon =
                quorate.start(
                        Stream.concat(Stream.of("daemon", "run"), Stream.of(options))
                                .toArray(String[]::new));
        await("an active daemon")
                .atMost(Duration.ofMinutes(2))
                .until(() -> daemon.errors().contains("daemon is active"));
        assertThat(daemon.errors()).containsPattern("(?m)^\\S+Z INFO  daemon started");
        return daemon;
    }

    private KeyPairDirectory certificate(String address) throws IOException {
        var day = Duration.ofDays(1);
        var now = Instant.now();
        return ClusterPki.create(
                        directory.resolve("pki"),
                        "web",
                        new ClusterPki.Validity(day.multipliedBy(30), day),
                        now)
                .issueMember(
                        "web",
                        List.of(new AlternativeName.Ip(InetAddress.ofLiteral(address))),
                        day,
                        now)
                .server();
    }
}
