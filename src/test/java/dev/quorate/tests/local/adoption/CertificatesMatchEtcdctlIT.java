package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import dev.quorate.OperatorException;
import dev.quorate.app.adoption.ConnectionCheck;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/// Lets a real etcd serve unusual certificates, and compares Quorate's verdict with etcdctl's.
///
/// A row changes the server certificate, an optional intermediate CA and the root CA. A change is
/// an extension, or an option of `openssl x509`. Unless a row sets another key usage, the server
/// certificate has that of Kubernetes' OpenSSL recipe, which the JDK refuses.
class CertificatesMatchEtcdctlIT {
    private static final String SERVER =
            "subjectAltName=IP:127.0.0.1,DNS:localhost; keyUsage=keyEncipherment,dataEncipherment;"
                    + " extendedKeyUsage=serverAuth,clientAuth;"
                    + " authorityKeyIdentifier=keyid,issuer:always";
    private static final String CA = "basicConstraints=critical,CA:TRUE";
    private static final String EC = "EC -pkeyopt ec_paramgen_curve:P-256";

    private static UnmanagedEtcd etcd;
    private static Path etcdDirectory;

    @TempDir Path directory;
    private String host = "127.0.0.1";
    private ClientCertificate client;

    @BeforeAll
    static void start(@TempDir Path shared) throws Exception {
        etcdDirectory = shared;
        etcd = UnmanagedEtcd.start("3.6.18", shared, 1, Transport.MUTUAL_TLS);
    }

    @AfterAll
    static void stop() {
        etcd.close();
    }

    @BeforeEach
    void createKeys() throws Exception {
        client = etcd.spec().client().orElseThrow();
        for (String name : List.of("root", "middle", "server")) {
            key(name, EC);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    ||
                    keyUsage=digitalSignature ||
                    keyUsage=critical,keyAgreement ||
                    keyUsage=digitalSignature; nsCertType=client ||
                    extendedKeyUsage= ||
                    extendedKeyUsage=anyExtendedKeyUsage ||
                    subjectAltName=IP:127.0.0.1,URI:etcd ||
                    -subj /; subjectAltName=critical,IP:127.0.0.1 ||
                    -set_serial 0; 1.2.3.4=DER:0500 ||
                    | keyUsage=keyCertSign |
                    | extendedKeyUsage=serverAuth | basicConstraints=CA:TRUE,pathlen:1
                    subjectAltName=IP:127.0.0.1,DNS:a.test | nameConstraints=permitted;DNS:.test |
                    || -sha1
                    || nameConstraints=critical,permitted;DNS:localhost,permitted;IP:127.0.0.0/255.0.0.0
                    """)
    void bothAccept(String server, String middle, String root) throws Exception {
        serveChain(server, middle, root);

        assertBothAccept();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    -days -1 ||| expired at
                    extendedKeyUsage=clientAuth ||| the server certificate has an extended key usage without serverAuth
                    subjectAltName=IP:127.0.0.2 ||| not valid for 127.0.0.1, only for [127.0.0.2]
                    subjectAltName=DNS:127.0.0.1,DNS:*.0.0.1 ||| not valid for 127.0.0.1
                    subjectAltName=; -subj /CN=127.0.0.1 ||| again, with a subject alternative name
                    1.2.3.4=critical,DER:0500 ||| the server certificate has the unsupported critical extension 1.2.3.4
                    -sha1 ||| the server certificate has an insecure or unsupported signature (SHA1withECDSA)
                    -sha224 ||| unsupported signature (SHA224withECDSA)
                    | -days -1 || "CN=middle" has expired
                    | -set_serial -5 || "CN=middle" has a negative serial number
                    | basicConstraints=CA:FALSE || "CN=middle" lacks the basic constraint CA:TRUE
                    | extendedKeyUsage=clientAuth || "CN=middle" has an extended key usage without serverAuth
                    | policyConstraints=requireExplicitPolicy:0 || the server certificate fails Java's path validation
                    subjectAltName=IP:127.0.0.1,DNS:a.test | nameConstraints=excluded;DNS:.test || name constraints of the CA certificate "CN=middle"
                    subjectAltName=IP:127.0.0.1,DNS:*.a.test || nameConstraints=excluded;DNS:b.a.test | name constraints of the CA certificate "CN=root"
                    || nameConstraints=permitted;IP:10.0.0.0/255.0.0.0 | name constraints of the CA certificate "CN=root"
                    || nameConstraints=critical,permitted;RID:1.2.3 | "CN=root" has critical name constraints
                    || -days -1 | "CN=root" has expired
                    || basicConstraints=CA:FALSE | "CN=root" lacks the basic constraint CA:TRUE
                    || keyUsage=digitalSignature | "CN=root" has a key usage without keyCertSign
                    || extendedKeyUsage=clientAuth | "CN=root" has an extended key usage without serverAuth
                    || 1.2.3.4=critical,DER:0500 | "CN=root" has the unsupported critical extension
                    | keyUsage=keyCertSign | basicConstraints=CA:TRUE,pathlen:0 | "CN=root" has a path length constraint
                    """)
    void bothRefuse(String server, String middle, String root, String cause) throws Exception {
        serveChain(server, middle, root);

        assertEtcdctlRefuses();
        assertThat(refusal()).contains(cause).doesNotContain("not signed by");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    -subj / ||| has an empty subject | issue the server certificate
                    || -subj / | root.crt contains a certificate that Java cannot read: Empty issuer | issue a new certificate
                    crlDistributionPoints=critical,URI:http://a.test ||| the server certificate has the unsupported critical extension 2.5.29.31 | issue the certificate again
                    """)
    void namesWhatOnlyEtcdctlAccepts(
            String server, String middle, String root, String property, String remedy)
            throws Exception {
        serveChain(server, middle, root);

        etcdctl();
        assertThat(refusal()).contains(property, remedy).doesNotContain("corrupt", "not signed by");
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "ED25519", "EC -pkeyopt ec_paramgen_curve:P-384"})
    void bothAcceptOtherKeys(String algorithm) throws Exception {
        key("root", algorithm);
        key("server", algorithm);
        serveChain(null, null, null);

        assertBothAccept();
    }

    @Test
    void bothAcceptPssOnlyWithTheSaltLengthOfItsHash() throws Exception {
        key("root", "RSA");
        String pss = "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:";
        serveChain(pss + 32, null, null);
        assertBothAccept();

        serveChain(pss + 64, null, null);
        assertEtcdctlRefuses();
        assertThat(refusal()).contains("unsupported signature (RSASSA-PSS)");
    }

    @Test
    void bothAcceptACaThatWasRenewedWithTheSameKey() throws Exception {
        serveChain("keyUsage=digitalSignature", null, "-days -1");
        String expired = read("root.crt");
        issue("root", "root", CA, null);
        assertBothAccept();

        serveChain(null, null, null);
        Files.writeString(directory.resolve("root.crt"), expired + read("root.crt"));
        assertBothAccept();
    }

    @Test
    void bothRefuseAnotherCaWithTheSameName() throws Exception {
        serveChain(null, null, null);
        key("root", EC);
        issue("root", "root", CA, null);
        assertEtcdctlRefuses();
        assertThat(refusal()).contains("not signed by a CA in");
    }

    @Test
    void bothRefuseARootThatOnlyTheServerSends() throws Exception {
        serveChain(null, null, null);
        serve("server.crt", "root.crt");
        Files.writeString(directory.resolve("root.crt"), Files.readString(etcd.caFile()));

        assertEtcdctlRefuses();
        assertThat(refusal()).contains("not signed by a CA in");
    }

    @Test
    void bothAcceptAChainInAnyOrderAndTrustAnyOfItsCertificates() throws Exception {
        serveChain(null, "keyUsage=keyCertSign", null);
        serve("server.crt", "root.crt", "middle.crt");
        assertBothAccept();

        for (String trusted : List.of("middle.crt", "server.crt")) {
            Files.writeString(directory.resolve("root.crt"), read(trusted));
            assertBothAccept();
        }
    }

    @Test
    void bothMatchAHostNameOnlyWithAnAlternativeName() throws Exception {
        host = "localhost";
        serveChain("subjectAltName=DNS:LocalHost", null, null);
        assertBothAccept();

        serveChain("subjectAltName=IP:127.0.0.1; -subj /CN=localhost", null, null);
        assertEtcdctlRefuses();
        assertThat(refusal()).contains("not valid for localhost");
    }

    @Test
    void bothSendAClientCertificateWithAnEmptySubjectAndAMislabeledKey() throws Exception {
        serveChain(null, null, null);
        issue("server", "root", SERVER, "-subj /");
        Path key = directory.resolve("mislabeled.key");
        Files.writeString(key, read("server.key").replace("PRIVATE KEY", "EC PRIVATE KEY"));
        var files = new ClientCertificate(directory.resolve("server.crt"), key);
        try (var other =
                UnmanagedEtcd.start(
                        "3.6.18", directory.resolve("other"), 1, Transport.MUTUAL_TLS)) {
            Files.writeString(other.caFile(), Files.readString(other.caFile()) + read("root.crt"));
            other.restartWith();
            AdoptedAccess spec = spec(other.urls().getFirst(), other.caFile(), files);

            etcdctl(spec);
            assertThat(ConnectionCheck.run(spec, InstantSource.system()).members()).isEqualTo(1);
        }
    }

    @Test
    void stillAcceptsAnExpiredRootThatTheJdkAccepts() throws Exception {
        serveChain("keyUsage=digitalSignature", null, "-days -1");

        assertEtcdctlRefuses();
        assertThat(ConnectionCheck.run(spec(), InstantSource.system()).members()).isEqualTo(1);
    }

    @Test
    void otherConnectionsKeepTheRulesOfTheJdk() throws Exception {
        serveChain(null, null, null);
        var chain =
                Tls.certificates(directory.resolve("server.crt")).toArray(X509Certificate[]::new);
        var trust = Tls.trustManager(Tls.certificates(directory.resolve("root.crt")));

        assertThatThrownBy(() -> trust.checkServerTrusted(chain, "UNKNOWN"))
                .isInstanceOf(CertificateException.class)
                .hasMessageContaining("KeyUsage");
    }

    private void assertBothAccept() throws Exception {
        etcdctl();
        assertThat(ConnectionCheck.run(spec(), InstantSource.system()).members()).isEqualTo(1);
        // This request does not use gRPC.
        try (var connection = new GrpcEtcd(ClientCredentials.of(spec()))) {
            var endpoint = Endpoint.of(spec().endpoints().getFirst());
            assertThat(connection.v2Store(endpoint, Duration.ofSeconds(30)).finding()).isEmpty();
        }
    }

    private void assertEtcdctlRefuses() throws Exception {
        // etcdctl retries until its timeout, and names the cause only after a first attempt.
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .untilAsserted(() ->
                        assertThatThrownBy(() -> etcdctl(spec(), "--command-timeout=300ms"))
                                .hasMessageContaining("x509: "));
    }

    /// Returns the problem and the remedy of Quorate's refusal.
    private String refusal() {
        var error =
                catchThrowableOfType(
                        OperatorException.class,
                        () -> ConnectionCheck.run(spec(), InstantSource.system()));
        assertThat(error).as("Quorate's refusal").isNotNull();
        assertThat(error.failure().exitCode()).as(error.problem()).isEqualTo(2);
        return error.problem() + "\n" + error.remedy().text();
    }

    private void etcdctl() throws Exception {
        etcdctl(spec());
    }

    private static void etcdctl(AdoptedAccess spec) throws Exception {
        etcdctl(spec, "--command-timeout=30s");
    }

    private static void etcdctl(AdoptedAccess spec, String timeout) throws Exception {
        new Etcdctl(etcd.programs(), ClientCredentials.of(spec))
                .run(Endpoint.of(spec.endpoints().getFirst()), "", "get", "key", timeout);
    }

    private AdoptedAccess spec() {
        var url = URI.create("https://%s:%d".formatted(host, etcd.urls().getFirst().getPort()));
        return spec(url, directory.resolve("root.crt"), client);
    }

    private static AdoptedAccess spec(URI url, Path ca, ClientCertificate client) {
        return new AdoptedAccess(
                List.of(url),
                Optional.of(ca),
                Optional.of(client),
                Optional.empty(),
                AdoptedAccess.InstallationKind.OTHER);
    }

    /// @param middle null for a chain without an intermediate CA
    private void serveChain(@Nullable String server, @Nullable String middle, @Nullable String root)
            throws Exception {
        issue("root", "root", CA, root);
        if (middle == null) {
            issue("server", "root", SERVER, server);
            serve("server.crt");
        } else {
            issue("middle", "root", CA, middle);
            issue("server", "middle", SERVER, server);
            serve("server.crt", "middle.crt");
        }
    }

    /// Replaces etcd's files, which it reads for each connection.
    private void serve(String... certificates) throws IOException {
        var chain = new StringBuilder();
        for (String certificate : certificates) {
            chain.append(read(certificate));
        }
        Files.writeString(etcdDirectory.resolve("server.crt"), chain);
        Files.writeString(etcdDirectory.resolve("server.key"), read("server.key"));
    }

    private void key(String name, String algorithm) throws Exception {
        OpenSsl.run(directory, "genpkey -out %s.key -algorithm %s".formatted(name, algorithm));
    }

    /// Writes `NAME.crt`. A change replaces the default, and an empty value removes an extension.
    private void issue(String name, String issuer, String defaults, @Nullable String changes)
            throws Exception {
        var options = new ArrayList<>(List.of("-subj /CN=" + name));
        var extensions = new LinkedHashMap<String, String>();
        for (String setting :
                (changes == null ? defaults : defaults + "; " + changes).split("; ", -1)) {
            if (setting.startsWith("-")) {
                options.add(setting);
            } else {
                extensions.put(setting.substring(0, setting.indexOf('=')), setting);
            }
        }
        extensions.values().removeIf(setting -> setting.endsWith("="));
        Files.write(directory.resolve("extensions"), extensions.values());
        OpenSsl.run(
                directory, "req -new -subj /CN=request -key %s.key -out request".formatted(name));
        if (name.equals(issuer)) {
            options.add("-key %s.key".formatted(name));
        } else {
            options.add("-CA %s.crt -CAkey %s.key".formatted(issuer, issuer));
        }
        OpenSsl.run(
                directory,
                "x509 -req -in request -extfile extensions -out %s.crt %s"
                        .formatted(name, String.join(" ", options)));
    }

    private String read(String file) throws IOException {
        return Files.readString(directory.resolve(file));
    }
}
