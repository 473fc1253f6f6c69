package dev.quorate.certs;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.util.IPAddress;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/// Configures the JDK's TLS from PEM files and certificates instead of key store files, and reads
/// the names in certificates.
public final class Tls {
    /// The bundles of Debian and Ubuntu, Red Hat, SUSE, and Alpine and macOS.
    private static final List<String> BUNDLES =
            List.of(
                    "/etc/ssl/certs/ca-certificates.crt",
                    "/etc/pki/tls/certs/ca-bundle.crt",
                    "/etc/ssl/ca-bundle.pem",
                    "/etc/ssl/cert.pem");

    private Tls() {}

    /// The TLS versions that etcd accepts.
    enum Version {
        V1_2("TLSv1.2"),
        V1_3("TLSv1.3");

        private final String protocol;

        Version(String protocol) {
            this.protocol = protocol;
        }

        String protocol() {
            return protocol;
        }
    }

    /// Warms up P-256 in the background, so that the first handshake does not wait. The JDK
    /// computes a table on first use, which takes about 100ms in the interpreter
    /// (`sun.security.util.ECOperations`, JDK 25).
    public static void prepare() {
        Thread.ofPlatform().daemon().name("p-256").start(PrivateKeys::generate);
    }

    static SSLContext context(List<KeyManager> keys, X509ExtendedTrustManager trust) {
        try {
            var context = SSLContext.getInstance("TLS");
            context.init(keys.toArray(KeyManager[]::new), new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support TLS", e);
        }
    }

    /// Returns a key manager for a PEM certificate and key.
    ///
    /// @throws OperatorException if a file is unusable
    public static KeyManager keyManager(Path certificate, Path key) throws IOException {
        return new FixedKeyManager(certificates(certificate), PemFile.anyPrivateKey(key));
    }

    /// Checks that a key belongs to the first certificate in a file.
    ///
    /// @throws OperatorException if it does not, or if a file is unusable
    public static void checkMatch(Path certificate, Path key) throws IOException {
        KeyPairDirectory.checkMatch(
                certificate, key, certificates(certificate), PemFile.anyPrivateKey(key));
    }

    /// Returns the certificates in a PEM file; there is at least one.
    ///
    /// @throws OperatorException if the file is unusable
    public static List<X509Certificate> certificates(Path file) throws IOException {
        return PemFile.anyCertificates(file);
    }

    /// Returns a trust manager for the CA certificates in a PEM file.
    ///
    /// @throws OperatorException if the file is unusable
    public static TrustManager trustManager(Path caFile) throws IOException {
        return trustManager(certificates(caFile));
    }

    /// Returns the subject's common name. Like Go, it uses the last of several.
    public static Optional<String> commonName(X509Certificate certificate) {
        var subject = X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
        return Arrays.stream(subject.getRDNs(BCStyle.CN))
                .map(name -> name.getFirst().getValue().toString())
                .reduce((_, later) -> later);
    }

    /// Returns whether an issued certificate names this CA and has its signature.
    public static boolean hasSigned(X509Certificate authority, X509Certificate issued) {
        if (!authority.getSubjectX500Principal().equals(issued.getIssuerX500Principal())) {
            return false;
        }
        try {
            issued.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException _) {
            return false;
        }
    }

    /// Returns the subject alternative names, or none if they are malformed. The JDK drops all of
    /// them if it dislikes one, such as a URI without a scheme.
    static List<GeneralName> alternativeNames(X509Certificate certificate) {
        byte[] extension = certificate.getExtensionValue(Extension.subjectAlternativeName.getId());
        if (extension == null) {
            return List.of();
        }
        try {
            byte[] names = ASN1OctetString.getInstance(extension).getOctets();
            return List.of(GeneralNames.getInstance(names).getNames());
        } catch (IllegalArgumentException | IllegalStateException _) {
            return List.of();
        }
    }

    /// Returns the DNS names and IP addresses among the subject alternative names.
    public static List<String> hosts(X509Certificate certificate) {
        return alternativeNames(certificate).stream().flatMap(name -> host(name).stream()).toList();
    }

    private static Optional<String> host(GeneralName name) {
        if (name.getTagNo() == GeneralName.dNSName) {
            return Optional.of(name.getName().toString());
        }
        if (name.getTagNo() != GeneralName.iPAddress) {
            return Optional.empty();
        }
        try {
            byte[] address = ASN1OctetString.getInstance(name.getName()).getOctets();
            return Optional.of(InetAddress.getByAddress(address).getHostAddress());
        } catch (UnknownHostException _) {
            // The address has an invalid length.
            return Optional.empty();
        }
    }

    /// Returns whether a server certificate is valid for a DNS name or an IP address. As in Go, the
    /// common name does not count, and a DNS name never matches an address.
    public static boolean covers(X509Certificate certificate, String host) {
        if (host.contains(":") || IPAddress.isValidIPv4(host)) {
            String address = InetAddress.ofLiteral(host).getHostAddress();
            return lists(certificate, GeneralName.iPAddress, address);
        }
        String name = host.replaceFirst("\\.$", "");
        return lists(certificate, GeneralName.dNSName, name)
                || lists(certificate, GeneralName.dNSName, wildcard(name));
    }

    /// Returns the wildcard that covers a DNS name.
    static String wildcard(String name) {
        return name.replaceFirst("^[^.]+\\.", "*.");
    }

    private static boolean lists(X509Certificate certificate, int type, String wanted) {
        return alternativeNames(certificate).stream()
                .filter(name -> name.getTagNo() == type)
                .flatMap(name -> host(name).stream())
                .anyMatch(wanted::equalsIgnoreCase);
    }

    /// Returns the CAs in `SSL_CERT_FILE`, or else in the system's bundle.
    ///
    /// @throws OperatorException if there is no bundle, or it is unusable
    public static List<X509Certificate> machineCas() throws IOException {
        var bundle =
                Optional.ofNullable(System.getenv("SSL_CERT_FILE"))
                        .filter(file -> !file.isEmpty())
                        .map(Path::of)
                        .or(() -> BUNDLES.stream().map(Path::of).filter(Files::exists).findFirst())
                        .orElseThrow(() ->
                                FileProblem.MISSING.at(
                                        Path.of(BUNDLES.getFirst()),
                                        "is missing, so no CA is trusted on this machine",
                                        Remedy.shell("apt-get install ca-certificates")
                                                .or(
                                                        Remedy.check(
                                                                "set SSL_CERT_FILE to a PEM file of"
                                                                        + " CAs, if you have your"
                                                                        + " own"))));
        return certificates(bundle);
    }

    /// Returns a trust manager for [#machineCas]. Every TLS client without a CA file must use it:
    /// the Java runtime in the packages has no CAs, and most servers have no Java trust store.
    public static X509ExtendedTrustManager systemTrustManager() throws IOException {
        return trustManager(machineCas());
    }

    /// Returns a context for clients that uses [#systemTrustManager].
    public static SSLContext systemContext() throws IOException {
        return context(List.of(), systemTrustManager());
    }

    /// Returns a socket factory that uses [#systemTrustManager].
    public static SSLSocketFactory systemSocketFactory() throws IOException {
        return systemContext().getSocketFactory();
    }

    /// Returns a context from PEM files for a server that requests no client certificates.
    public static SSLContext serverContext(Path certificate, Path key) throws IOException {
        return context(
                List.of(keyManager(certificate, key)), trustManager(certificates(certificate)));
    }

    /// Returns a client context from PEM text.
    ///
    /// @param source the file that errors name
    /// @param cas empty for [#machineCas]
    /// @param credentials a certificate and its key
    public static SSLContext context(
            Path source, Optional<String> cas, Optional<String> credentials) throws IOException {
        var keys =
                credentials
                        .map(Pem::parse)
                        .<KeyManager>map(blocks ->
                                new FixedKeyManager(
                                        PemFile.certificates(source, blocks),
                                        PemFile.privateKey(source, blocks)));
        return context(
                keys.stream().toList(),
                cas.isPresent()
                        ? trustManager(PemFile.certificates(source, Pem.parse(cas.get())))
                        : systemTrustManager());
    }

    static List<KeyManager> keyManagers(TlsCredentials credentials) {
        return List.of(new FixedKeyManager(credentials.chain(), credentials.key()));
    }

    /// Returns a trust manager for these CA certificates.
    public static X509ExtendedTrustManager trustManager(List<X509Certificate> trusted) {
        return new HostNameTrustManager(trusted);
    }

    static X509ExtendedTrustManager jdkTrustManager(List<X509Certificate> trusted) {
        try {
            var store = emptyStore();
            for (var certificate : trusted) {
                // Serial numbers are not unique: older kubeadm gives every CA the number 0.
                store.setCertificateEntry("ca" + store.size(), certificate);
            }

            var factory =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            return Arrays.stream(factory.getTrustManagers())
                    .filter(X509ExtendedTrustManager.class::isInstance)
                    .map(X509ExtendedTrustManager.class::cast)
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("this JDK does not support PKIX"));
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("cannot use these CA certificates", e);
        }
    }

    /// Returns a trust manager for connections to etcd, which also accepts what `etcdctl` accepts.
    public static X509ExtendedTrustManager etcdTrustManager(List<X509Certificate> trusted) {
        return new EtcdTrustManager(trusted);
    }

    /// Removes the port, which gRPC leaves on a name that it cannot parse.
    static String withoutPort(@Nullable String host) {
        return host == null ? "" : host.replaceFirst("^([^:]+):[0-9]+$", "$1");
    }

    /// Returns true if a handshake has failed because the JDK cannot parse a certificate of the
    /// server. No trust manager sees such a certificate.
    public static boolean isUnreadableCertificate(Throwable failure) {
        return String.valueOf(failure.getMessage()).contains("Failed to parse server certificates");
    }

    /// Returns true if the server rejected the offered TLS version.
    static boolean isVersionAlert(String reason) {
        return reason.endsWith("protocol_version");
    }

    /// Returns true if the server's response was not a TLS record. The JDK has no exception type
    /// for this.
    static boolean isNoTls(IOException problem) {
        return HandshakeAttempt.reason(problem).startsWith("Unsupported or unrecognized SSL");
    }

    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }
}
