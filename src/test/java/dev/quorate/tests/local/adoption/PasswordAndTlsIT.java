package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.etcd.grpc.GrpcWatchClient;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import java.io.OutputStream;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests each form of authentication with each kind of call.
@Tag("sampled")
class PasswordAndTlsIT {
    /// etcd 3.4 checks credentials on other calls than later versions do.
    static final List<String> VERSIONS =
            TestTier.sampleOr(List.of("3.4.23", "3.6.18"), EtcdTestBinaries.SUPPORTED);

    private static final Duration DEADLINE = Duration.ofSeconds(20);
    private static final String LEAF = "basicConstraints=CA:FALSE";

    @TempDir Path directory;

    /// One long-lived client of each kind. The snapshot has its own, so that it has its own token.
    private static final class Clients implements AutoCloseable {
        final Endpoint endpoint;
        final GrpcEtcd unary;
        final GrpcEtcd snapshots;
        final GrpcWatchClient watches;
        final KeyValueClient keys;

        Clients(Endpoint endpoint, ClientCredentials credentials) throws EtcdException {
            this.endpoint = endpoint;
            keys = KeyValueClient.of(List.of(endpoint), credentials, DEADLINE);
            unary = new GrpcEtcd(credentials);
            snapshots = new GrpcEtcd(credentials);
            watches = new GrpcWatchClient(credentials);
        }

        void assertAllWork() throws Exception {
            var revision = keys.put("key", "value".getBytes(UTF_8));
            assertThat(TestKeys.count(keys, "key")).isEqualTo(1);
            assertStreamsAndUnaryCallsWork(revision);
        }

        void assertStreamsAndUnaryCallsWork(long revision) throws Exception {
            assertThat(unary.hash(endpoint, 0, DEADLINE).revision()).isEqualTo(revision);
            assertThat(unary.probe(endpoint, DEADLINE).problem()).isEmpty();
            assertThat(snapshots.snapshot(endpoint, OutputStream.nullOutputStream(), DEADLINE))
                    .isPositive();
            try (var watch = watches.watch(endpoint, revision, DEADLINE)) {
                assertChange(watch, revision);
            }
        }

        @Override
        public void close() {
            keys.close();
            unary.close();
            snapshots.close();
            watches.close();
        }
    }

    private static void assertChange(WatchStream watch, long revision) throws Exception {
        assertThat(watch.next(DEADLINE).orElseThrow())
                .isInstanceOfSatisfying(
                        WatchStream.Message.Changed.class,
                        changed ->
                                assertThat(changed.changes().getFirst().revision())
                                        .isEqualTo(revision));
    }

    private static void assertAllWork(Endpoint endpoint, ClientCredentials credentials)
            throws Exception {
        try (var clients = new Clients(endpoint, credentials)) {
            clients.assertAllWork();
        }
    }

    private static Clients clients(UnmanagedEtcd etcd) throws EtcdException {
        return new Clients(etcd.endpoints().getFirst(), etcd.credentials());
    }

    @ParameterizedTest
    @FieldSource("VERSIONS")
    void connectsOverEachTransportWithAndWithoutPassword(String version) throws Exception {
        for (var transport : Transport.values()) {
            try (var etcd =
                    UnmanagedEtcd.start(
                            version, directory.resolve(transport.name()), 1, transport)) {
                assertAllWork(etcd.endpoints().getFirst(), etcd.credentials());
                etcd.enableAuth();
                // The certificate names no user, so only the password can grant access.
                etcd.issue("client", "unknown", Instant.now());
                assertAllWork(etcd.endpoints().getFirst(), etcd.credentials());
            }
        }
    }

    /// Without its status, a learner would never be promoted.
    @ParameterizedTest
    @FieldSource("VERSIONS")
    void readsTheStatusOfALearnerWithAPassword(String version) throws Exception {
        try (var etcd = UnmanagedEtcd.start(version, directory, 1, Transport.PLAIN).enableAuth();
                var client = new GrpcEtcd(etcd.credentials())) {
            Endpoint voter = etcd.endpoints().getFirst();
            Endpoint learner = etcd.addLearner().endpoint();
            assertThat(client.probe(voter, DEADLINE).linearizable()).isTrue();

            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> {
                        EndpointProbe probe = client.probe(learner, DEADLINE);
                        assertThat(probe.status())
                                .as(probe.problem())
                                .hasValueSatisfying(
                                        status -> assertThat(status.learner()).isTrue());
                        assertThat(probe.linearizable()).isFalse();
                    });
        }
    }

    @ParameterizedTest
    @FieldSource("VERSIONS")
    void acceptsEveryUsualPemForm(String version) throws Exception {
        OpenSsl.ca(directory, "clients");
        OpenSsl.run(directory, "genrsa -traditional -out pkcs1.key 2048");
        OpenSsl.run(directory, "pkcs8 -topk8 -nocrypt -in pkcs1.key -out pkcs8.key");
        OpenSsl.run(directory, "ecparam -genkey -name prime256v1 -noout -out sec1.key");
        OpenSsl.run(directory, "ecparam -genkey -name secp384r1 -out parameters.key");
        OpenSsl.run(directory, "ecparam -genkey -name prime256v1 -out intermediate.key");
        OpenSsl.sign(directory, "intermediate", "clients", "basicConstraints=critical,CA:TRUE");
        assertThat(directory.resolve("pkcs1.key")).content().contains("BEGIN RSA PRIVATE KEY");
        assertThat(directory.resolve("parameters.key")).content().contains("BEGIN EC PARAMETERS");

        try (var etcd =
                UnmanagedEtcd.start(version, directory.resolve("etcd"), 1, Transport.MUTUAL_TLS)) {
            etcd.restartWith("--trusted-ca-file=" + join("both.crt", "clients.crt", "etcd/ca.crt"));
            var endpoint = etcd.endpoints().getFirst();
            for (var name : List.of("pkcs1", "pkcs8", "sec1", "parameters")) {
                var certificate = OpenSsl.sign(directory, name, "clients", LEAF);
                assertAllWork(
                        endpoint,
                        ClientCredentials.mutualTls(
                                etcd.caFile(), certificate, directory.resolve(name + ".key")));
            }
            OpenSsl.sign(directory, "sec1", "intermediate", LEAF);
            var combined = join("combined.pem", "sec1.key", "sec1.crt", "intermediate.crt");
            assertAllWork(endpoint, ClientCredentials.mutualTls(etcd.caFile(), combined, combined));
        }
    }

    private Path join(String name, String... parts) throws Exception {
        var text = new StringBuilder();
        for (var part : parts) {
            text.append(Files.readString(directory.resolve(part)));
        }
        return Files.writeString(directory.resolve(name), text);
    }

    @Test
    void trustsEachCaOfABundleWithEqualSerialNumbers() throws Exception {
        OpenSsl.ca(directory, "first");
        OpenSsl.ca(directory, "second");
        OpenSsl.run(directory, "genrsa -out rsa.key 2048");
        var server = OpenSsl.sign(directory, "rsa", "first", "subjectAltName=IP:127.0.0.1");
        try (var etcd =
                UnmanagedEtcd.start("3.6.18", directory.resolve("etcd"), 1, Transport.SERVER_TLS)) {
            Files.write(directory.resolve("etcd/server.crt"), Files.readAllBytes(server));
            Files.write(
                    directory.resolve("etcd/server.key"),
                    Files.readAllBytes(directory.resolve("rsa.key")));
            var bundle = join("bundle.crt", "first.crt", "second.crt");
            assertAllWork(
                    etcd.endpoints().getFirst(),
                    new ClientCredentials(
                            true, Optional.of(bundle), Optional.empty(), Optional.empty()));
        }
    }

    @Test
    void connectsByDnsNameAndIpv6() throws Exception {
        var port = TestPorts.free();
        var hasIpv6 = NetworkInterface.getByInetAddress(InetAddress.ofLiteral("::1")) != null;
        Assumptions.assumeTrue(hasIpv6, "this machine has no IPv6 loopback address");
        try (var etcd =
                UnmanagedEtcd.start("3.6.18", directory, 1, Transport.MUTUAL_TLS).enableAuth()) {
            assertAllWork(
                    new Endpoint("localhost", etcd.endpoints().getFirst().port()),
                    etcd.credentials());
            var url = "https://[::1]:" + port;
            etcd.restartWith("--listen-client-urls=" + etcd.urls().getFirst() + "," + url);
            assertAllWork(Endpoint.of(URI.create(url)), etcd.credentials());
        }
    }

    @ParameterizedTest
    @FieldSource("VERSIONS")
    void logsInAgainAfterSimpleTokenExpires(String version) throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(version, directory, 1, Transport.PLAIN, "--auth-token-ttl=2")) {
            assertSurvivesExpiry(etcd.enableAuth());
        }
    }

    @ParameterizedTest
    @FieldSource("VERSIONS")
    void logsInAgainAfterJwtExpires(String version) throws Exception {
        try (var etcd = UnmanagedEtcd.start(version, directory, 1, Transport.PLAIN, jwt("3s"))) {
            assertSurvivesExpiry(etcd.enableAuth());
        }
    }

    private String jwt(String ttl) throws Exception {
        OpenSsl.run(directory, "ecparam -genkey -name prime256v1 -noout -out jwt.key");
        return "--auth-token=jwt,priv-key=%s,sign-method=ES256,ttl=%s"
                .formatted(directory.resolve("jwt.key"), ttl);
    }

    private static void assertSurvivesExpiry(UnmanagedEtcd etcd) throws Exception {
        try (var clients = clients(etcd)) {
            clients.assertAllWork();
            var next = clients.watches.revision(clients.endpoint, DEADLINE).revision() + 1;
            try (var watch = clients.watches.watch(clients.endpoint, next, DEADLINE)) {
                // Using a token would extend it, so only the idle watch can show that time passes.
                assertThat(watch.next(Duration.ofSeconds(4))).isEmpty();
                var before = rejectedTokens(etcd);
                clients.assertAllWork();
                assertChange(watch, next);
                assertThat(rejectedTokens(etcd) - before)
                        .as("expired tokens")
                        .isGreaterThanOrEqualTo(4);
            }
        }
    }

    private static long rejectedTokens(UnmanagedEtcd etcd) throws Exception {
        return Files.readAllLines(etcd.member(1).log()).stream()
                .filter(line -> line.contains("\"msg\":\"invalid auth token\""))
                .count();
    }

    @ParameterizedTest
    @FieldSource("VERSIONS")
    void followsChangesToUsersAndPassword(String version) throws Exception {
        try (var etcd =
                        UnmanagedEtcd.start(version, directory, 1, Transport.PLAIN, jwt("1h"))
                                .enableAuth();
                var clients = clients(etcd)) {
            clients.assertAllWork();
            etcd.etcdctl("role", "add", "raises-the-auth-revision");
            clients.assertAllWork();

            new Etcdctl(etcd.programs(), etcd.credentials())
                    .run(
                            clients.endpoint,
                            "renewed-secret\n",
                            "user",
                            "passwd",
                            "root",
                            "--interactive=false");
            assertThatThrownBy(() -> clients.watches.revision(clients.endpoint, DEADLINE))
                    .isInstanceOfSatisfying(
                            EtcdException.class,
                            e -> assertThat(e.kind()).isEqualTo(EtcdException.Kind.DENIED))
                    .hasMessageContaining("cannot log in as user root")
                    .hasMessageNotContaining(UnmanagedEtcd.PASSWORD);
            Files.writeString(etcd.passwordFile(), "renewed-secret\r\n");
            clients.assertAllWork();

            etcd.etcdctl("auth", "disable");
            clients.assertAllWork();
        }
    }

    @Test
    void logsInOnceForManyCalls() throws Exception {
        try (var etcd = UnmanagedEtcd.start("3.6.18", directory, 1, Transport.PLAIN).enableAuth();
                var client = new GrpcEtcd(etcd.credentials())) {
            var endpoint = etcd.endpoints().getFirst();
            var before = logins(etcd);
            for (var i = 0; i < 5; i++) {
                assertThat(client.probe(endpoint, DEADLINE).problem()).isEmpty();
            }
            assertThat(logins(etcd) - before).isEqualTo(1);

            Files.writeString(etcd.passwordFile(), "wrong");
            try (var rejected = new GrpcEtcd(etcd.credentials())) {
                assertThat(rejected.probe(endpoint, DEADLINE).problem())
                        .contains("authentication failed");
            }
            assertThat(logins(etcd) - before).isEqualTo(2);
        }
    }

    private static long logins(UnmanagedEtcd etcd) throws Exception {
        try (var metrics = etcd.urls().getFirst().resolve("/metrics").toURL().openStream()) {
            return new String(metrics.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line ->
                            line.startsWith(
                                    "grpc_server_started_total{grpc_method=\"Authenticate\""))
                    .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
                    .sum();
        }
    }

    /// The restored member has a lower Raft index than the one in the old tokens.
    @ParameterizedTest
    @FieldSource("VERSIONS")
    void followsRestartRestoreAndNewCa(String version) throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(version, directory, 1, Transport.MUTUAL_TLS).enableAuth()) {
            etcd.issue("client", "unknown", Instant.now());
            try (var clients = clients(etcd)) {
                clients.assertAllWork();
                var revision = clients.watches.revision(clients.endpoint, DEADLINE).revision();
                var snapshot = directory.resolve("snapshot.db");
                etcd.etcdctl("snapshot", "save", snapshot.toString());

                etcd.restore(snapshot);
                clients.assertStreamsAndUnaryCallsWork(revision);

                etcd.replaceCa();
                clients.assertStreamsAndUnaryCallsWork(revision);
            }
        }
    }

    @ParameterizedTest
    @FieldSource("VERSIONS")
    void reportsStatusWithoutQuorumIfEtcdAllowsIt(String version) throws Exception {
        try (var etcd = UnmanagedEtcd.start(version, directory, 2, Transport.PLAIN).enableAuth();
                var loggedIn = new GrpcEtcd(etcd.credentials());
                var fresh = new GrpcEtcd(etcd.credentials())) {
            var endpoint = etcd.member(1).endpoint();
            assertThat(loggedIn.probe(endpoint, DEADLINE).problem()).isEmpty();
            etcd.member(2).kill();

            var known = loggedIn.probe(endpoint, Duration.ofSeconds(2));
            assertThat(known.status()).isPresent();
            assertThat(known.linearizable()).isFalse();

            var first = fresh.probe(endpoint, Duration.ofSeconds(2));
            assertThat(first.serializable()).as(first.problem()).isTrue();
            assertThat(first.linearizable()).isFalse();
            if (version.startsWith("3.4")) {
                assertThat(first.status()).isPresent();
            } else {
                assertThat(first.problem()).contains("etcd checks passwords only with quorum");
            }
        }
    }
}
