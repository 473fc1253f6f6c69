package dev.quorate.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.certs.CaRotation.Phase;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests intermediate CAs that OpenSSL has issued.
class CompanyCaTest {
    private static final Duration LEAF_LIFE = Duration.ofDays(30);
    private static final ClusterPki.Validity VALIDITY =
            new ClusterPki.Validity(Duration.ofDays(3650), LEAF_LIFE);
    private static final String CA = "basicConstraints=critical,CA:TRUE";
    private static final String CONSTRAINED =
            "nameConstraints=critical,permitted;DNS:corp.test,permitted;IP:127.0.0.0/255.0.0.0";

    @TempDir private Path directory;

    @BeforeEach
    void requireOpenSsl() throws Exception {
        OpenSsl.assumeAvailable();
    }

    @Test
    void sendsTheIntermediatesAndGivesTheRootOnlyToApplications() throws Exception {
        X509Certificate root = ca("root", "", 999, CA);
        X509Certificate policy = ca("policy", "root", 999, CA);
        X509Certificate peer = ca("cas/peer-ca", "policy", 365, CA);
        X509Certificate client = ca("cas/client-ca", "policy", 365, CA);
        ClusterPki pki = create();

        MemberFiles member = pki.issueMember("m1", Samples.LOOPBACK, LEAF_LIFE, Instant.now());

        assertThat(member.peer().read().chain()).hasSize(3).endsWith(peer, policy);
        assertThat(member.server().read().chain()).hasSize(3).endsWith(client, policy);
        assertThat(member.peer().read().trusted()).containsExactly(peer);
        assertThat(member.server().read().trusted()).containsExactly(client);
        assertThat(pki.client(ClusterPki.OWN_CLIENT).read().trusted()).containsExactly(client);
        assertThat(pki.issueClient("app", LEAF_LIFE, Instant.now()).read().trusted())
                .containsExactly(client, policy, root);
    }

    @Test
    void leavesOutLocalhostSoThatOpenSslAndJavaAcceptTheMember() throws Exception {
        X509Certificate root = ca("root", "", 999, CA);
        pair("cas", CONSTRAINED);

        KeyPairDirectory server =
                create().issueMember("m1", Samples.LOOPBACK, LEAF_LIFE, Instant.now()).server();

        assertThat(CertificateStatus.alternativeNames(server.read().certificate()))
                .containsExactly("127.0.0.1");
        assertThat(verify(server.certificateFile())).endsWith("exit 0");
        Tls.trustManager(List.of(root))
                .checkServerTrusted(
                        server.read().chain().toArray(X509Certificate[]::new), "ECDHE_ECDSA");
    }

    /// The constraints are on the root, and OpenSSL judges a certificate that it has issued itself.
    @ParameterizedTest
    @CsvSource({
        "permitted;DNS:corp.test, a.CORP.test, true",
        "permitted;DNS:corp.test, corp.test, true",
        "permitted;DNS:corp.test, acorp.test, false",
        "permitted;DNS:corp.test, localhost, false",
        "permitted;DNS:corp.test, 192.0.2.1, true",
        "permitted;DNS:.corp.test, a.corp.test, true",
        "permitted;DNS:.corp.test, corp.test, false",
        "excluded;DNS:lab.corp.test, a.lab.corp.test, false",
        "excluded;DNS:lab.corp.test, a.corp.test, true",
        "permitted;IP:192.0.2.0/255.255.255.0, 192.0.2.1, true",
        "permitted;IP:192.0.2.0/255.255.255.0, 192.0.3.1, false",
        "permitted;IP:192.0.2.0/255.255.255.0, 2001:db8::1, false",
        "excluded;IP:192.0.2.0/255.255.255.0, 192.0.2.1, false",
        // An empty DNS name, first excluded and then permitted, matches every name.
        "DER:3006a10430028200, a.corp.test, false",
        "DER:3006a00430028200, a.corp.test, true"
    })
    void appliesNameConstraintsAsOpenSslDoes(String constraint, String text, boolean permitted)
            throws Exception {
        ca("root", "", 999, CA, "nameConstraints=" + constraint);
        pair("cas", "keyUsage=keyCertSign");
        AlternativeName name = AlternativeName.parse(text);
        ca(
                "leaf",
                "cas/client-ca",
                1,
                "subjectAltName=" + (name instanceof AlternativeName.Ip ? "IP:" : "DNS:") + text);
        ClusterPki pki = create();
        ClusterCas cas = pki.cas().orElseThrow();

        assertThat(verify(directory.resolve("leaf/cert.pem")).endsWith("exit 0"))
                .isEqualTo(permitted);
        if (permitted) {
            cas.requirePermitted(List.of(name), List.of(name));
            assertThat(
                            verify(
                                    pki.issueMember("m1", List.of(name), LEAF_LIFE, Instant.now())
                                            .server()
                                            .certificateFile()))
                    .endsWith("exit 0");
        } else {
            String problem = "the name constraints of the CA \"CN=root\" do not permit " + name;
            assertBadInput(() -> cas.requirePermitted(List.of(name), List.of()), problem);
            assertBadInput(() -> cas.requirePermitted(List.of(), List.of(name)), problem);
            assertBadInput(
                    () -> pki.issueMember("m1", List.of(name), LEAF_LIFE, Instant.now()), problem);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "cas/client-ca | extendedKeyUsage=serverAuth | must have serverAuth and clientAuth",
                "cas/client-ca | extendedKeyUsage=anyExtendedKeyUsage | must have serverAuth and"
                        + " clientAuth",
                "root | extendedKeyUsage=clientAuth | must have serverAuth and clientAuth",
                "cas/client-ca | keyUsage=digitalSignature | is not allowed to sign certificates",
                "root | keyUsage=digitalSignature | key usage without keyCertSign",
                "root | basicConstraints=CA:TRUE,pathlen:0 | path length constraint",
                "cas/client-ca | 1.2.3.4=critical,DER:0500 | unsupported critical extension",
                // These permit only O=X, and exclude CN=peer-ca.
                "cas/client-ca | nameConstraints=DER:3014a0123010a40e300c310a3008060355040a0c0158 |"
                        + " do not permit the subject",
                "root |"
                    + " nameConstraints=DER:301aa1183016a41430123110300e06035504030c07706565722d6361"
                    + " | do not permit the CA \"CN=peer-ca\""
            })
    void refusesChainThatClientsWouldReject(String owner, String extension, String problem)
            throws Exception {
        String[] given =
                extension.startsWith("basic")
                        ? new String[] {extension}
                        : new String[] {CA, extension};
        String[] plain = {CA};
        ca("root", "", 999, owner.equals("root") ? given : plain);
        ca("cas/peer-ca", "root", 365, plain);
        ca("cas/client-ca", "root", 365, owner.equals("root") ? plain : given);

        assertBadInput(this::create, problem);
        assertThat(directory.resolve("pki")).doesNotExist();
    }

    @Test
    void refusesChainWithoutItsRoot() throws Exception {
        ca("root", "", 999, CA);
        X509Certificate peer = ca("cas/peer-ca", "root", 365, CA);
        ca("cas/client-ca", "root", 365, CA);
        X509Certificate namesake = ca("other/root", "", 999, CA);

        for (var chain : List.of(List.of(peer), List.of(peer, namesake))) {
            Files.writeString(directory.resolve("cas/peer-ca/cert.pem"), Pem.encode(chain));

            assertBadInput(this::create, "peer-ca/cert.pem has an incomplete chain");
        }
    }

    @Test
    void reportsTheFirstExpiryInTheChainNinetyDaysAheadAndThenRefusesIt() throws Exception {
        Instant end = ca("root", "", 200, CA).getNotAfter().toInstant();
        pair("cas", CONSTRAINED);
        ClusterCas cas = create().cas().orElseThrow();

        assertThat(cas.expiryWarning(end.minus(Duration.ofDays(91)))).isEmpty();
        assertThat(cas.expiryWarning(end.minus(Duration.ofDays(89))).orElseThrow().text())
                .startsWith("the CA \"CN=root\" expires at");
        assertBadInput(
                () -> ClusterPki.checkCas(directory.resolve("cas"), end.plusSeconds(1)),
                "\"CN=root\" has expired");
    }

    @Test
    void acceptsSelfSignedCasWithoutAnEarlyWarning() throws Exception {
        ca("cas/peer-ca", "", 60, CA);
        ca("cas/client-ca", "", 60, CA);

        ClusterCas cas = create().cas().orElseThrow();

        assertThat(cas.hasCompanyCa()).isFalse();
        assertThat(cas.expiryWarning(Instant.now())).isEmpty();
        assertThat(cas.sharedKeyWarning()).isEmpty();
    }

    @Test
    void refusesCasThatDoNotSeparatePeersFromClients() throws Exception {
        ca("root", "", 999, CA);
        ca("cas/peer-ca", "root", 365, CA);
        ca("cas/client-ca", "cas/peer-ca", 365, CA);
        assertBadInput(this::create, "one has signed the other");

        copy("cas/peer-ca", "cas/client-ca");
        assertBadInput(this::create, "have the same key");
    }

    /// Quorate 0.1.0 imported one CA for both roles, and dropped its chain.
    @Test
    void warnsOfAnImportedSharedKeyAndKeepsIssuing() throws Exception {
        ca("root", "", 999, CA);
        X509Certificate shared = ca("shared", "root", 365, CA);
        Files.writeString(directory.resolve("shared/cert.pem"), Pem.encode(List.of(shared)));
        for (String role : List.of("pki/peer-ca", "pki/client-ca")) {
            CertificateAuthority.load(directory.resolve("shared")).save(directory.resolve(role));
        }
        ClusterPki pki = ClusterPki.open(directory.resolve("pki"));

        MemberFiles member = pki.issueMember("m1", Samples.LOOPBACK, LEAF_LIFE, Instant.now());

        assertThat(verify(member.server().certificateFile())).endsWith("exit 0");
        assertThat(pki.cas().orElseThrow().sharedKeyWarning()).isPresent();
    }

    @Test
    void rotationTellsCasWithTheSameSubjectApart() throws Exception {
        X509Certificate root = ca("root", "", 999, CA);
        X509Certificate old = pair("cas", CONSTRAINED);
        X509Certificate renewed = pair("next", CONSTRAINED);
        ClusterPki pki = create();
        pki.issueClient("old", LEAF_LIFE, Instant.now());
        MemberFiles member = pki.issueMember("m1", Samples.LOOPBACK, LEAF_LIFE, Instant.now());

        enter(pki, Phase.STARTING, Phase.STARTED);
        pki.issueClient("new", LEAF_LIFE, Instant.now());

        assertThat(pki.rotation().clientsOf(true)).containsExactly("old");
        assertThat(pki.rotation().clientsOf(false)).containsExactly("new");
        assertThat(PemFile.certificates(pki.rotation().bundle()))
                .containsExactly(old, root, renewed);
        assertThat(pki.client("old").read().trusted()).containsExactly(old, root, renewed);
        assertThat(member.server().read().trusted()).containsExactly(old, renewed);
        assertThat(pki.client(ClusterPki.OWN_CLIENT).read().trusted())
                .containsExactly(old, renewed);

        enter(pki, Phase.SWITCHING, Phase.FINISHING, Phase.NONE);

        assertThat(pki.clientCa().chain().certificates()).containsExactly(renewed, root);
        assertThat(CertificateStatus.of(pki, Instant.now()))
                .filteredOn(CertificateStatus.Unusable.class::isInstance)
                .extracting(CertificateStatus::owner)
                .containsExactly("old");
    }

    @Test
    void rotationRefusesACurrentKeyInEitherRole() throws Exception {
        ca("root", "", 999, CA);
        pair("cas", CONSTRAINED);
        pair("next", CONSTRAINED);
        ClusterPki pki = create();

        for (String current : List.of("cas/peer-ca", "cas/client-ca")) {
            copy(current, "next/peer-ca");

            assertBadInput(() -> enter(pki, Phase.STARTING), "has the key of a current CA");
            assertThat(directory.resolve("pki/rotation")).doesNotExist();
        }
    }

    @Test
    void startedRotationRefusesOtherCas() throws Exception {
        ca("root", "", 999, CA);
        pair("cas", CONSTRAINED);
        pair("next", CONSTRAINED);
        pair("other", CONSTRAINED);
        ClusterPki pki = create();
        enter(pki, Phase.STARTING);

        assertThat(
                        pki.rotation()
                                .checkCas(directory.resolve("next"), "prod", Instant.now())
                                .hasCompanyCa())
                .isTrue();
        assertThatThrownBy(() ->
                        pki.rotation().checkCas(directory.resolve("other"), "prod", Instant.now()))
                .hasMessageContaining("a rotation to other CAs");
    }

    private void enter(ClusterPki pki, Phase... phases) throws Exception {
        for (Phase phase : phases) {
            pki.rotation()
                    .enter(
                            phase,
                            "prod",
                            Optional.of(directory.resolve("next")),
                            VALIDITY,
                            Instant.now());
        }
    }

    private ClusterPki create() throws Exception {
        return ClusterPki.createFrom(
                directory.resolve("cas"),
                directory.resolve("pki"),
                "prod",
                LEAF_LIFE,
                Instant.now());
    }

    private static void assertBadInput(ThrowingCallable call, String problem) {
        assertThatThrownBy(call)
                .hasMessageContaining(problem)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        e -> assertThat(e.failure()).isEqualTo(Failure.BAD_INPUT));
    }

    private String verify(Path chain) throws Exception {
        return OpenSsl.run(
                "verify",
                "-purpose",
                "sslserver",
                "-CAfile",
                directory.resolve("root/cert.pem"),
                "-untrusted",
                chain,
                chain);
    }

    private void copy(String from, String to) throws Exception {
        for (String file : List.of("cert.pem", "key.pem")) {
            Files.copy(
                    directory.resolve(from).resolve(file),
                    directory.resolve(to).resolve(file),
                    StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /// Writes two CAs below the root, and returns the client CA.
    private X509Certificate pair(String name, String extension) throws Exception {
        ca(name + "/peer-ca", "root", 365, CA, extension);
        return ca(name + "/client-ca", "root", 365, CA, extension);
    }

    /// Writes a key and a chain to a directory, whose name is also the common name.
    ///
    /// @param issuer its directory; empty for a self-signed certificate
    private X509Certificate ca(String name, String issuer, int days, String... extensions)
            throws Exception {
        Path files = Files.createDirectories(directory.resolve(name));
        Path chain = files.resolve("cert.pem");
        Path issuerChain = directory.resolve(issuer).resolve("cert.pem");
        var arguments =
                new ArrayList<Object>(
                        List.of(
                                "req -x509 -config /dev/null -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256"
                                        .split(" ")));
        arguments.addAll(List.of("-subj", "/CN=" + files.getFileName(), "-days", days));
        arguments.addAll(List.of("-keyout", files.resolve("key.pem"), "-out", chain));
        if (!issuer.isEmpty()) {
            arguments.addAll(
                    List.of("-CA", issuerChain, "-CAkey", issuerChain.resolveSibling("key.pem")));
        }
        for (String extension : extensions) {
            arguments.addAll(List.of("-addext", extension));
        }
        assertThat(OpenSsl.run(arguments.toArray())).endsWith("exit 0");
        if (!issuer.isEmpty()) {
            Files.writeString(chain, Files.readString(chain) + Files.readString(issuerChain));
        }
        return PemFile.certificates(chain).getFirst();
    }
}
