package dev.quorate.certs;

import dev.quorate.OperatorException;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/// Configures the JDK's TLS from PEM files and certificates instead of key store files.
public final class Tls {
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
        return new FixedKeyManager(PemFile.certificates(certificate), PemFile.privateKey(key));
    }

    /// Returns a trust manager for the CA certificates in a PEM file.
    ///
    /// @throws OperatorException if the file is unusable
    public static TrustManager trustManager(Path caFile) throws IOException {
        return trustManager(PemFile.certificates(caFile));
    }

    static List<KeyManager> keyManagers(TlsCredentials identity) {
        return List.of(new FixedKeyManager(identity.chain(), identity.key()));
    }

    static X509ExtendedTrustManager trustManager(List<X509Certificate> trusted) {
        try {
            var store = emptyStore();
            for (var certificate : trusted) {
                store.setCertificateEntry(SerialNumbers.of(certificate), certificate);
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

    /// Returns true if the server rejected the offered TLS version.
    static boolean isVersionAlert(String reason) {
        return reason.equals("alert protocol_version");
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
