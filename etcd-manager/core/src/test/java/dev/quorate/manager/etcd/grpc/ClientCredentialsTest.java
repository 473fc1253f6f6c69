package dev.quorate.manager.etcd.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.Etcd.Refusal;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.AdoptedAccess.Login;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

class ClientCredentialsTest {
    private static final Endpoint ENDPOINT = new Endpoint("127.0.0.1", 1);
    private static final Duration DEADLINE = Duration.ofSeconds(5);

    @Test
    void passwordIsTheFirstLineInEveryEncoding(@TempDir Path directory) throws IOException {
        var login = new Login("root", directory.resolve("password"));
        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE)) {
            Files.writeString(login.passwordFile(), "\uFEFF\"p\u00e4ss\" \r\nnote\r\n", charset);

            assertThat(ClientCredentials.readPassword(login)).isEqualTo("\"p\u00e4ss\" ");
        }
    }

    @Test
    void hugePasswordFileIsRefusedWithTheLimit(@TempDir Path directory) throws IOException {
        var login = new Login("root", directory.resolve("snapshot.db"));
        try (var sparse = new RandomAccessFile(login.passwordFile().toFile(), "rw")) {
            sparse.setLength(1 << 30);
        }

        assertThatThrownBy(() -> ClientCredentials.readPassword(login))
                .isInstanceOfSatisfying(
                        IOException.class,
                        failure ->
                                assertThat(ClientCredentials.whyUnreadable(login, failure))
                                        .contains("snapshot.db: it is larger than 4"));
    }

    @Test
    void namesInvisibleCausesOfARejectedPassword() {
        var login = new Login("root", Path.of("/etc/password"));

        assertThat(ClientCredentials.hintAfterRejection(login, "open sesame")).isEmpty();
        assertThat(ClientCredentials.hintAfterRejection(login, ""))
                .contains("line 1 of /etc/password is empty");
        assertThat(ClientCredentials.hintAfterRejection(login, "sesame "))
                .contains("line 1 of /etc/password begins or ends with a space")
                .doesNotContain("sesame");
    }

    @Test
    void reportsMissingFile(@TempDir Path directory) {
        var tls = ClientCredentials.mutualTls(directory.resolve("ca.pem"), directory, directory);

        assertThatThrownBy(tls::context)
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        e -> assertThat(e.kind()).isEqualTo(EtcdException.Kind.TLS_FILES))
                .hasMessageContaining("%s is missing".formatted(directory.resolve("ca.pem")));
    }

    @Test
    void reportsInvalidCertificateFile(@TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("cert.pem"), "not a certificate");

        assertThatThrownBy(ClientCredentials.mutualTls(file, file, file)::context)
                .isInstanceOf(EtcdException.class)
                .hasMessageContaining("%s has no complete 'CERTIFICATE' block".formatted(file));
    }

    @Test
    void failsProbeAndDoesNotSendChangeWithoutCertificates(@TempDir Path directory)
            throws Exception {
        var missing = directory.resolve("missing.pem");
        try (var etcd = new GrpcEtcd(ClientCredentials.mutualTls(missing, missing, missing))) {
            assertThat(etcd.probe(ENDPOINT, DEADLINE).problem()).contains(missing.toString());
            assertThat(etcd.change(ENDPOINT, new MembershipChange.AddLearner("x"), DEADLINE))
                    .isInstanceOfSatisfying(
                            ChangeOutcome.Refused.class,
                            refused -> assertThat(refused.kind()).isEqualTo(Refusal.NOT_SENT));
        }
    }
}
