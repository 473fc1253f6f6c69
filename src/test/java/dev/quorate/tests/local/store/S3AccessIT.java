package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.StoreProcess;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.TestStoreSettings;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.CertificateAuthority;
import dev.quorate.certs.CertificateRequest;
import dev.quorate.certs.Tls;
import dev.quorate.manager.spec.value.S3Address;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.tests.support.FaultyProxy;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.ServerCertificate;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/// Checks that each S3 address, credential and TLS problem has its own error message.
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class S3AccessIT {
    private static final S3Keys VALID_KEYS =
            new S3Keys(S3Server.ACCESS_KEY_ID, S3Server.SECRET_ACCESS_KEY);

    private final Path directory;
    private final S3Server server;
    private final ServerCertificate certificate;
    private final FaultyProxy tls;

    S3AccessIT(@TempDir Path directory) throws Exception {
        this.directory = directory;
        server = S3Server.shared();
        server.createBucket("backups");
        certificate = ServerCertificate.selfSigned(directory, "ip:127.0.0.1");
        tls = FaultyProxy.inFrontOf(server.endpoint(), certificate.context());
    }

    @AfterAll
    void stop() throws IOException {
        tls.close();
    }

    private static BackupStore open(
            URI endpoint, String bucket, S3Keys keys, Optional<Path> caFile, boolean pathStyle) {
        var options = new S3Options(Optional.of(endpoint), Optional.empty(), pathStyle, caFile);
        return Stores.open(
                new S3Address(bucket, "access", options),
                TestStoreSettings.withKeys(StoreSettings.DEFAULT, keys)
                        .withRetries(2, Duration.ofSeconds(20)));
    }

    private static BackupStore open(URI endpoint, Optional<Path> caFile) {
        return open(endpoint, "backups", VALID_KEYS, caFile, true);
    }

    private static void assertFails(ThrowingCallable call, ErrorCode code, String... words) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        failure -> {
                            assertThat(failure.code()).isEqualTo(code);
                            assertThat(failure.failure()).isEqualTo(Failure.STORE_UNREACHABLE);
                            assertThat(failure.problem() + " " + failure.remedy().text())
                                    .contains(words)
                                    .doesNotContain(S3Server.SECRET_ACCESS_KEY);
                        });
    }

    @Test
    void distinguishesWrongAccessKeyFromWrongSecret() throws Exception {
        var unknown = new S3Keys("unknown", S3Server.SECRET_ACCESS_KEY);
        var wrong = new S3Keys(S3Server.ACCESS_KEY_ID, "wrong");

        try (var store = open(server.endpoint(), "backups", unknown, Optional.empty(), true)) {
            assertFails(
                    () -> store.find(new ObjectKey("a")),
                    ErrorCode.STORE_LOGIN_FAILED,
                    "AWS_ACCESS_KEY_ID");
        }
        try (var store = open(server.endpoint(), "backups", wrong, Optional.empty(), true)) {
            assertFails(
                    () ->
                            store.put(
                                    new ObjectKey("a"),
                                    ObjectSource.of(new byte[] {1}),
                                    PutCondition.IF_ABSENT),
                    ErrorCode.STORE_LOGIN_FAILED,
                    "AWS_SECRET_ACCESS_KEY");
        }
    }

    @Test
    void reportsMissingBucket() throws Exception {
        try (var store = open(server.endpoint(), "absent", VALID_KEYS, Optional.empty(), true)) {
            assertFails(() -> store.list(""), ErrorCode.STORE_MISSING, "no bucket absent");
            assertFails(() -> store.find(new ObjectKey("a")), ErrorCode.STORE_MISSING, "absent");
            assertFails(() -> store.delete(new ObjectKey("a")), ErrorCode.STORE_MISSING, "absent");
        }
    }

    @Test
    void reportsMissingCredentials() throws Exception {
        var options =
                new S3Options(
                        Optional.of(server.endpoint()), Optional.empty(), true, Optional.empty());
        var process =
                StoreProcess.start(
                        new S3Address("backups", "access", options),
                        StoreSettings.DEFAULT,
                        List.of(
                                "-Daws.disableEc2Metadata=true",
                                "-Daws.sharedCredentialsFile=" + directory.resolve("none"),
                                "-Daws.configFile=" + directory.resolve("none")),
                        List.of("put", "a", "1"));

        try (var output = process.inputReader()) {
            assertThat(StoreProcess.line(output, "REFUSED").orElse("no refusal"))
                    .contains(
                            "STORE_LOGIN_FAILED",
                            "no credentials found for S3 at",
                            "Instance role: ",
                            "disabled");
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void distinguishesRefusedConnectionFromUnknownHost() throws Exception {
        var closedPort = URI.create("http://127.0.0.1:" + unusedPort());
        try (var store = open(closedPort, Optional.empty())) {
            assertFails(() -> store.list(""), ErrorCode.STORE_UNREACHABLE, closedPort.toString());
        }
        var unknown = URI.create("http://store.invalid:9000");
        try (var store = open(unknown, Optional.empty())) {
            assertFails(() -> store.list(""), ErrorCode.STORE_UNREACHABLE, "store.invalid");
        }
        try (var store = open(unknown, "backups", VALID_KEYS, Optional.empty(), false)) {
            assertFails(() -> store.list(""), ErrorCode.STORE_UNREACHABLE, "--s3-path-style");
        }
    }

    private static int unusedPort() throws IOException {
        try (var socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }

    @Test
    void storesOverTlsWithCustomCa() throws Exception {
        try (var store = open(tls.endpoint(), Optional.of(certificate.pemFile()))) {
            var key = new ObjectKey("over/tls");
            store.put(key, ObjectSource.of(new byte[] {1, 2}), PutCondition.IF_ABSENT);

            try (var in = store.open(key, 0)) {
                assertThat(in.readAllBytes()).containsExactly(1, 2);
            }
        }
    }

    @Test
    void rejectsUntrustedCertificateAndWrongHostName() throws Exception {
        try (var store = open(tls.endpoint(), Optional.empty())) {
            assertFails(() -> store.list(""), ErrorCode.STORE_TLS_FAILED, "--s3-ca");
        }
        try (var store = open(tls.endpoint("localhost"), Optional.of(certificate.pemFile()))) {
            assertFails(() -> store.list(""), ErrorCode.STORE_TLS_FAILED, "localhost");
        }
    }

    @Test
    void doesNotBlameTheCaForAnExpiredCertificate() throws Exception {
        var past = Instant.now().minus(Duration.ofDays(9));
        var ca = CertificateAuthority.create("owner", "store-ca", Duration.ofDays(99), past);
        var names = List.of(AlternativeName.parse("127.0.0.1"));
        var expired = ca.issue(new CertificateRequest("store", names, Duration.ofDays(1)), past);
        Path caFile = pem("ca.crt", "CERTIFICATE", ca.certificate().getEncoded());
        var context =
                Tls.serverContext(
                        pem("expired.crt", "CERTIFICATE", expired.certificate().getEncoded()),
                        pem("expired.key", "PRIVATE KEY", expired.key().getEncoded()));
        var https =
                HttpsServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
        https.setHttpsConfigurator(new HttpsConfigurator(context));
        https.start();
        var endpoint = URI.create("https://127.0.0.1:" + https.getAddress().getPort());

        try (var store = open(endpoint, Optional.of(caFile))) {
            assertThatThrownBy(() -> store.list(""))
                    .hasMessageContainingAll("validity check failed", "NotAfter")
                    .hasMessageNotContaining("trusted CA");
        } finally {
            https.stop(0);
        }
    }

    private Path pem(String file, String label, byte[] der) throws IOException {
        String body = Base64.getMimeEncoder().encodeToString(der);
        return Files.writeString(
                directory.resolve(file),
                "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(label, body, label));
    }

    @Test
    void reportsTlsMismatchBetweenSchemeAndPort() throws Exception {
        var plainPort = URI.create("https://127.0.0.1:" + server.endpoint().getPort());
        try (var store = open(plainPort, Optional.empty())) {
            assertFails(() -> store.list(""), ErrorCode.STORE_TLS_FAILED, "does not use TLS");
        }
        var tlsPort = URI.create("http://127.0.0.1:" + tls.endpoint().getPort());
        try (var store = open(tlsPort, Optional.empty())) {
            assertThatThrownBy(() -> store.list(""))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            failure ->
                                    assertThat(failure.remedy().text()).contains("use https://"));
        }
    }

    @Test
    void rejectsMissingOrInvalidCaFile() throws IOException {
        var notPem = Files.writeString(directory.resolve("not.pem"), "hello");
        var empty = Files.writeString(directory.resolve("empty.pem"), "");

        for (var file : List.of(directory.resolve("absent.pem"), notPem, empty)) {
            assertThatThrownBy(() -> open(tls.endpoint(), Optional.of(file)))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            failure -> {
                                assertThat(failure.code()).isEqualTo(ErrorCode.CONFIG_INVALID);
                                assertThat(failure.failure()).isEqualTo(Failure.BAD_INPUT);
                                assertThat(failure.problem()).contains(file.toString());
                            });
        }
    }
}
