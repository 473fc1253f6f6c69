package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.app.adoption.ConnectionCheck;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.Login;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests that each kind of bad input gets an error that names its cause.
class ConnectionCheckIT {
    private static final String VERSIONS =
            "dev.quorate.tests.local.adoption.PasswordAndTlsIT#VERSIONS";
    private static final String VERSION = "3.6.18";
    private static final Instant LONG_AGO = Instant.now().minus(Duration.ofDays(400));

    private static UnmanagedEtcd mutual;
    private static UnmanagedEtcd plain;

    @TempDir Path directory;

    @BeforeAll
    static void start(@TempDir Path shared) throws Exception {
        mutual = UnmanagedEtcd.start(VERSION, shared.resolve("mutual"), 1, Transport.MUTUAL_TLS);
        plain = UnmanagedEtcd.start(VERSION, shared.resolve("plain"), 1, Transport.PLAIN);
    }

    @AfterAll
    static void stop() {
        mutual.close();
        plain.close();
    }

    private static ConnectionCheck.Result check(AdoptedAccess spec) throws InterruptedException {
        return ConnectionCheck.run(spec, InstantSource.system());
    }

    private static OperatorException assertRefused(
            AdoptedAccess spec, ErrorCode code, String... texts) {
        var error = catchThrowableOfType(OperatorException.class, () -> check(spec));
        assertThat(error)
                .hasMessageContainingAll(texts)
                .hasMessageNotContaining(UnmanagedEtcd.PASSWORD);
        assertThat(error.code()).as(error.problem()).isEqualTo(code);
        assertThat(error.failure().exitCode())
                .isEqualTo(code == ErrorCode.CLUSTER_UNREACHABLE ? 10 : 2);
        assertThat(error.unchanged()).isEqualTo("Nothing was registered.");
        return error;
    }

    private static AdoptedAccess at(AdoptedAccess spec, Object... urls) {
        var endpoints = Stream.of(urls).map(url -> URI.create(url.toString())).toList();
        return new AdoptedAccess(
                endpoints, spec.caFile(), spec.client(), spec.login(), spec.installation());
    }

    private static AdoptedAccess with(
            AdoptedAccess spec, @Nullable Path ca, @Nullable ClientCertificate client) {
        return new AdoptedAccess(
                spec.endpoints(),
                Optional.ofNullable(ca),
                Optional.ofNullable(client),
                spec.login(),
                spec.installation());
    }

    private static AdoptedAccess as(AdoptedAccess spec, @Nullable Login login) {
        return new AdoptedAccess(
                spec.endpoints(),
                spec.caFile(),
                spec.client(),
                Optional.ofNullable(login),
                spec.installation());
    }

    private static AdoptedAccess withKey(Path key) {
        return with(mutual.spec(), mutual.caFile(), new ClientCertificate(mutual.certFile(), key));
    }

    private static URI url(UnmanagedEtcd etcd) {
        return etcd.urls().getFirst();
    }

    @Test
    void describesClusterWithoutChangingIt() throws Exception {
        mutual.etcdctl("put", "key", "value");
        var before = mutual.etcdctl("endpoint", "status", "-w", "fields");

        var result = check(mutual.spec());

        assertThat(before)
                .contains(
                        "\"ClusterID\" : " + Long.toUnsignedString(result.clusterId()),
                        "\"Revision\" : " + result.revision());
        assertThat(result.version()).hasToString(VERSION);
        assertThat(result.members()).isEqualTo(1);
        assertThat(result.dbSize()).isPositive();
        assertThat(result.warnings()).isEmpty();
        assertThat(
                        mutual.etcdctl("endpoint", "status", "-w", "fields")
                                .lines()
                                .filter(line -> !line.contains("DBSize")))
                .isSubsetOf(before.lines().toList());
    }

    @Test
    void warnsAboutPlainHttpAndDoesNotRequestAHash() throws Exception {
        assertThat(check(plain.spec()).warnings())
                .singleElement()
                .asString()
                .contains("plain HTTP");
        try (var metrics = url(plain).resolve("/metrics").toURL().openStream()) {
            assertThat(metrics)
                    .asString(StandardCharsets.UTF_8)
                    .contains("etcd_mvcc_hash_rev_duration_seconds_count 0");
        }
    }

    @Test
    void reportsLowestVersionDefectsUnreachableMembersAndLostQuorum() throws Exception {
        try (var etcd = UnmanagedEtcd.start("3.4.23", directory, 3, Transport.SERVER_TLS)) {
            etcd.restart(etcd.member(1), "3.5.37");
            var mixed = check(etcd.spec());
            assertThat(mixed.version()).hasToString("3.4.23");
            assertThat(mixed.members()).isEqualTo(3);
            assertThat(mixed.warnings())
                    .allMatch(text -> text.startsWith("etcd 3.4.23 has a known defect"))
                    .satisfiesExactly(
                            text -> assertThat(text).contains("fixed in 3.4.34"),
                            text -> assertThat(text).contains("fixed in 3.4.38"),
                            text -> assertThat(text).contains("fixed in 3.4.44"));

            etcd.member(2).kill();
            etcd.member(3).kill();
            assertThat(check(etcd.spec()).warnings())
                    .satisfiesExactly(
                            text ->
                                    assertThat(text)
                                            .contains("cannot reach " + etcd.member(2).endpoint()),
                            text ->
                                    assertThat(text)
                                            .contains("cannot reach " + etcd.member(3).endpoint()),
                            text -> assertThat(text).contains("no quorum"));
        }
    }

    @Test
    void refusesWrongCa() throws Exception {
        var ca = OpenSsl.ca(directory, "other");
        var client = mutual.spec().client().orElseThrow();
        assertRefused(
                with(mutual.spec(), ca, client),
                ErrorCode.TLS_FAILED,
                "not signed by a CA in " + ca,
                "CN=etcd-ca");
        assertRefused(
                with(mutual.spec(), null, client), ErrorCode.TLS_FAILED, "this machine trusts");
    }

    @Test
    void usesTheCasOfTheMachineWithoutCaFile() throws Exception {

        var flags =
                mutual.adoptFlags().stream().filter(flag -> !flag.startsWith("--cacert")).toList();

        assertThat(AdoptionProgram.run(List.of("env", "SSL_CERT_FILE=" + mutual.caFile()), flags))
                .contains("version=3.6.18, members=1");
    }

    @Test
    void refusesHostNameThatIsNotInServerCertificate() throws Exception {
        try (var etcd = UnmanagedEtcd.start(VERSION, directory, 1, Transport.SERVER_TLS)) {
            var other = "https://127.0.0.2:" + TestPorts.free();
            etcd.restartWith("--listen-client-urls=" + url(etcd) + "," + other);
            assertRefused(
                    at(etcd.spec(), other),
                    ErrorCode.TLS_FAILED,
                    "not valid for 127.0.0.2",
                    "localhost");
        }
    }

    @Test
    void refusesExpiredServerCertificate() throws Exception {
        try (var etcd = UnmanagedEtcd.start(VERSION, directory, 1, Transport.SERVER_TLS)) {
            etcd.issue("server", "etcd", LONG_AGO);
            assertRefused(
                    etcd.spec(), ErrorCode.CERT_EXPIRED, "the server certificate of", "expired at");
        }
    }

    @ParameterizedTest
    @FieldSource(VERSIONS)
    void refusesMissingOrUntrustedClientCertificate(String version) throws Exception {
        var foreign = mutual.spec().client().orElseThrow();
        try (var etcd = UnmanagedEtcd.start(version, directory, 1, Transport.MUTUAL_TLS)) {
            assertRefused(
                    with(etcd.spec(), etcd.caFile(), null),
                    ErrorCode.TLS_FAILED,
                    "requires a client certificate");
            assertRefused(
                    with(etcd.spec(), etcd.caFile(), foreign),
                    ErrorCode.TLS_FAILED,
                    "rejected the client certificate " + foreign.certFile());
        }
    }

    @Test
    void refusesEncryptedKey() throws Exception {
        OpenSsl.run(
                directory,
                "pkcs8 -topk8 -passout pass:secret -out pkcs8.key -in " + mutual.keyFile());
        OpenSsl.run(
                directory, "ec -aes128 -passout pass:secret -out sec1.key -in " + mutual.keyFile());
        assertRefused(
                withKey(directory.resolve("pkcs8.key")),
                ErrorCode.CREDENTIALS_INVALID,
                "is encrypted");
        assertRefused(
                withKey(directory.resolve("sec1.key")),
                ErrorCode.CREDENTIALS_INVALID,
                "is encrypted");
    }

    @Test
    void namesOwnerOfUnreadableKey() throws Exception {
        var closed = Files.createDirectory(directory.resolve("closed"));
        var key = Files.copy(mutual.keyFile(), closed.resolve("client.key"));
        var flags =
                List.of(
                        "--endpoints=" + url(mutual),
                        "--cert=" + mutual.certFile(),
                        "--key=" + key);
        try {
            for (var file : List.of(key, closed)) {
                var owner = AdoptionProgram.close(file);
                assertThat(AdoptionProgram.runUnprivileged(flags))
                        .contains(
                                "exit 2: cannot read the key file %s: permission denied"
                                        .formatted(key),
                                "(%s is owned by %s)".formatted(file, owner),
                                "next: run the same command with sudo");
            }
        } finally {
            Files.setPosixFilePermissions(closed, PosixFilePermissions.fromString("rwx------"));
        }
    }

    @Test
    void refusesHttpForTlsPort() {
        var http = url(mutual).toString().replace("https", "http");
        var error = assertRefused(at(plain.spec(), http), ErrorCode.TLS_FAILED, "expects TLS");
        assertThat(error.remedy().text()).contains(url(mutual).toString());
    }

    @Test
    void refusesHttpsForPlainPort() {
        var https = url(plain).toString().replace("http", "https");
        var error =
                assertRefused(at(mutual.spec(), https), ErrorCode.TLS_FAILED, "does not use TLS");
        assertThat(error.remedy().text()).contains(url(plain).toString());
    }

    @ParameterizedTest
    @FieldSource(VERSIONS)
    void refusesWrongPasswordMissingUserAndUserWithoutRootRole(String version) throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(version, directory, 1, Transport.SERVER_TLS).enableAuth()) {
            etcd.etcdctl("user", "add", "reader:" + UnmanagedEtcd.PASSWORD);
            etcd.etcdctl("role", "add", "all");
            etcd.etcdctl("role", "grant-permission", "all", "readwrite", "", "--prefix");
            etcd.etcdctl("user", "grant-role", "reader", "all");
            var wrong = Files.writeString(directory.resolve("wrong"), UnmanagedEtcd.PASSWORD + "x");
            var reader = as(etcd.spec(), new Login("reader", etcd.passwordFile()));

            assertRefused(
                    as(etcd.spec(), new Login("root", wrong)),
                    ErrorCode.LOGIN_FAILED,
                    "wrong user name or password",
                    "user root");
            assertRefused(as(etcd.spec(), null), ErrorCode.LOGIN_FAILED, "no user was given");
            assertRefused(reader, ErrorCode.ETCD_DENIED, "user reader does not have the root role");

            etcd.etcdctl("user", "grant-role", "reader", "root");
            assertThat(check(reader).members()).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @FieldSource(VERSIONS)
    void usesCommonNameAsUserButStillChecksAGivenPassword(String version) throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(version, directory, 1, Transport.MUTUAL_TLS).enableAuth()) {
            var byCertificate = as(etcd.spec(), null);
            assertThat(check(byCertificate).members()).isEqualTo(1);

            var other = etcd.issue("other", "backup", Instant.now());
            assertRefused(
                    with(byCertificate, etcd.caFile(), other),
                    ErrorCode.ETCD_DENIED,
                    "user backup (the common name of the client certificate)");
            var wrong = Files.writeString(directory.resolve("wrong"), "wrong");
            assertRefused(
                    as(etcd.spec(), new Login("root", wrong)),
                    ErrorCode.LOGIN_FAILED,
                    "wrong user name or password");
        }
    }

    @Test
    void refusesEndpointsOfTwoClusters() throws Exception {
        try (var other = UnmanagedEtcd.start(VERSION, directory, 1, Transport.PLAIN)) {
            assertRefused(
                    at(plain.spec(), url(plain), url(other)),
                    ErrorCode.ENDPOINTS_DIFFER,
                    "their cluster IDs are");
        }
    }

    @Test
    void refusesTwoClustersWithTheSameId() throws Exception {
        String[] flags = {
            "--initial-cluster-token=same",
            "--initial-advertise-peer-urls=http://127.0.0.1:1",
            "--initial-cluster=m1=http://127.0.0.1:1"
        };
        try (var first =
                        UnmanagedEtcd.start(
                                VERSION, directory.resolve("a"), 1, Transport.PLAIN, flags);
                var second =
                        UnmanagedEtcd.start(
                                VERSION, directory.resolve("b"), 1, Transport.PLAIN, flags)) {
            var both = at(first.spec(), url(first), url(second));
            assertRefused(
                    both, ErrorCode.ENDPOINTS_DIFFER, "same cluster ID, but different members");

            second.advertise(second.member(1), url(first).toString());
            assertRefused(both, ErrorCode.ENDPOINTS_DIFFER, "different Raft logs");
        }
    }

    @Test
    void acceptsTwoAddressesOfOneMember() throws Exception {
        var byName = url(mutual).toString().replace("127.0.0.1", "localhost");
        assertThat(check(at(mutual.spec(), url(mutual), byName)).members()).isEqualTo(1);
    }
}
