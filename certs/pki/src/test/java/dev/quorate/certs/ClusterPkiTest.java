package dev.quorate.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

class ClusterPkiTest {
    private static final Instant NOW = Samples.NOW;
    private static final Duration LEAF_LIFE = Duration.ofDays(90);
    private static final ClusterPki.Validity VALIDITY =
            new ClusterPki.Validity(Duration.ofDays(3650), LEAF_LIFE);

    @TempDir Path root;

    @Test
    void usesSeparatePeerAndClientCas() throws Exception {
        var pki = create("pki");
        var files = pki.issueMember("m1", Samples.LOOPBACK, LEAF_LIFE, NOW);
        var peerCa = pki.peerCa().certificate();
        var clientCa = pki.clientCa().certificate();

        assertThat(peerCa.getSubjectX500Principal())
                .isNotEqualTo(clientCa.getSubjectX500Principal());
        assertIssued(files.peer().read(), peerCa);
        assertIssued(files.server().read(), clientCa);
        assertIssued(own(pki), clientCa);
    }

    @Test
    void clientCannotImpersonateMember() throws Exception {
        var pki = create("pki");

        var client = pki.issueClient("backup-reader", LEAF_LIFE, NOW).read();

        assertThat(client.certificate().getSubjectX500Principal().getName())
                .isEqualTo("CN=backup-reader");
        assertThat(CertificateStatus.alternativeNames(client.certificate())).isEmpty();
    }

    @Test
    void etcdFlagsAreStableAcrossRenewal() throws Exception {
        var pki = create("pki");
        var files = pki.issueMember("m1", Samples.LOOPBACK, LEAF_LIFE, NOW);
        var flags = files.etcdFlags();
        var stateRoot = root.resolve("pki/members/m1");

        pki.issueMember("m1", Samples.LOOPBACK, LEAF_LIFE, NOW.plus(Duration.ofDays(60)));

        assertThat(pki.member("m1").etcdFlags()).isEqualTo(flags);
        assertThat(flags)
                .containsExactly(
                        "--cert-file=" + stateRoot.resolve("server/current/cert.pem"),
                        "--key-file=" + stateRoot.resolve("server/current/key.pem"),
                        "--trusted-ca-file=" + stateRoot.resolve("server/current/ca.pem"),
                        "--client-cert-auth=true",
                        "--peer-cert-file=" + stateRoot.resolve("peer/current/cert.pem"),
                        "--peer-key-file=" + stateRoot.resolve("peer/current/key.pem"),
                        "--peer-trusted-ca-file=" + stateRoot.resolve("peer/current/ca.pem"),
                        "--peer-client-cert-auth=true");
    }

    @Test
    void createIsIdempotent() throws Exception {
        var first = create("pki");
        var own = own(first);

        var second = create("pki");

        assertSame(first, second);
        assertThat(own(second)).isEqualTo(own);
    }

    @ParameterizedTest
    @ValueSource(strings = {"client-ca", "signer", "clients"})
    void createCompletesInterruptedCreate(String missing) throws Exception {
        var first = create("pki");
        var peerCa = first.peerCa().certificate();
        var clientCa = first.clientCa().certificate();
        DurableWrite.apply(DurableWrite.delete(root.resolve("pki").resolve(missing)));

        var second = create("pki");

        assertThat(second.peerCa().certificate()).isEqualTo(peerCa);
        assertThat(own(second).trusted()).containsExactly(clientCa);
        assertThat(second.clientCa().certificate().equals(clientCa))
                .isEqualTo(!missing.equals("client-ca"));
    }

    @Test
    void createCompletesPartiallyWrittenCa() throws Exception {
        var half = Files.createDirectories(root.resolve("pki/peer-ca/000001"));
        Files.writeString(half.resolve("cert.pem"), "half");

        var pki = create("pki");

        assertIssued(
                pki.issueMember("m1", Samples.LOOPBACK, LEAF_LIFE, NOW).peer().read(),
                pki.peerCa().certificate());
        assertThat(root.resolve("pki/peer-ca/000001/cert.pem")).doesNotExist();
    }

    @Test
    void neverReplacesUnreadableCa() throws Exception {
        create("pki");
        var key = root.resolve("pki/peer-ca/current/key.pem");
        Files.writeString(key, "damaged");

        assertThatThrownBy(() -> create("pki"))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("peer-ca");

        assertThat(key).hasContent("damaged");
    }

    @Test
    void reportsMissingFilesAfterOpen() {
        assertThatThrownBy(() -> ClusterPki.open(root.resolve("nothing")))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        e -> assertThat(e.failure()).isEqualTo(Failure.NOT_FOUND))
                .hasMessageContaining("nothing");
        assertThat(root.resolve("nothing")).doesNotExist();
    }

    @Test
    void copiesCasButNotSigningKeyFromAnotherCluster() throws Exception {
        var source = create("source");

        var copy = createFrom("source", "copy");

        assertThat(copy.peerCa().certificate()).isEqualTo(source.peerCa().certificate());
        assertThat(copy.signer().verifyingKey()).isNotEqualTo(source.signer().verifyingKey());
        assertIssued(own(copy), source.clientCa().certificate());
        assertSame(copy, createFrom("source", "copy"));
    }

    @Test
    void importsCasFromPlainFiles() throws Exception {
        create("source");
        for (var name : List.of("peer-ca", "client-ca")) {
            var plain = Files.createDirectories(root.resolve("plain").resolve(name));
            var current = root.resolve("source").resolve(name).resolve("current");
            Files.copy(current.resolve("cert.pem"), plain.resolve("cert.pem"));
            Files.copy(
                    current.resolve("key.pem"),
                    plain.resolve("key.pem"),
                    StandardCopyOption.COPY_ATTRIBUTES);
        }

        var copy = createFrom("plain", "copy");

        assertThat(copy.clientCa().certificate())
                .isEqualTo(create("source").clientCa().certificate());
    }

    @Test
    void createsNothingFromUnusableCas() throws Exception {
        create("source");
        Files.delete(root.resolve("source/client-ca/current/key.pem"));

        assertThatThrownBy(() -> createFrom("source", "copy"))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("client-ca");

        assertThat(root.resolve("copy")).doesNotExist();
    }

    @Test
    void refusesToReplaceExistingCas() throws Exception {
        var own = create("pki");
        create("source");

        assertThatThrownBy(() -> createFrom("source", "pki"))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(ErrorCode.ALREADY_EXISTS);
                            assertThat(e.remedy().text())
                                    .endsWith("quorate cluster destroy -c prod");
                        });

        assertSame(ClusterPki.open(root.resolve("pki")), own);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".", "..", "a/b", "../m1", ".hidden", "-c", "a b", "ä"})
    void rejectsNamesThatAreNotSafeFileNames(String name) throws Exception {
        var pki = create("pki");

        assertThatThrownBy(() -> pki.issueClient(name, LEAF_LIFE, NOW))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.USAGE));
        assertThatThrownBy(() -> pki.issueMember(name, Samples.LOOPBACK, LEAF_LIFE, NOW))
                .isInstanceOf(OperatorException.class);
    }

    @Test
    void deletesOnlyRemovedMembersCertificates() throws Exception {
        var pki = create("pki");
        pki.issueMember("m1", Samples.LOOPBACK, LEAF_LIFE, NOW);
        pki.issueMember("m2", Samples.LOOPBACK, LEAF_LIFE, NOW);

        pki.deleteMember("m1");
        pki.deleteMember("m1");

        assertThat(root.resolve("pki/members/m1")).doesNotExist();
        assertThat(pki.member("m2").server().read()).isNotNull();
    }

    private ClusterPki create(String name) throws Exception {
        return ClusterPki.create(root.resolve(name), "prod", VALIDITY, NOW);
    }

    private ClusterPki createFrom(String authorities, String name) throws Exception {
        return ClusterPki.createFrom(
                root.resolve(authorities), root.resolve(name), "prod", LEAF_LIFE, NOW);
    }

    private static TlsCredentials own(ClusterPki pki) throws Exception {
        return pki.client(ClusterPki.OWN_CLIENT).read();
    }

    private static void assertIssued(TlsCredentials credentials, X509Certificate authority)
            throws Exception {
        credentials.certificate().verify(authority.getPublicKey());
        assertThat(credentials.trusted()).containsExactly(authority);
    }

    private static void assertSame(ClusterPki one, ClusterPki other) throws Exception {
        assertThat(one.peerCa().certificate()).isEqualTo(other.peerCa().certificate());
        assertThat(one.clientCa().certificate()).isEqualTo(other.clientCa().certificate());
        assertThat(one.signer().verifyingKey()).isEqualTo(other.signer().verifyingKey());
    }
}
