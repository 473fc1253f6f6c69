package dev.quorate.certs;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/// The certificate, key and trusted CAs of one side of a TLS connection.
///
/// @param chain the leaf certificate, followed by any intermediates
/// @param key the private key of the leaf certificate
/// @param trusted the CA certificates that verify the other side
public record TlsCredentials(
        List<X509Certificate> chain, PrivateKey key, List<X509Certificate> trusted) {

    public TlsCredentials {
        if (chain.isEmpty() || trusted.isEmpty()) {
            throw new IllegalArgumentException("TLS credentials need a certificate and a CA");
        }
        chain = List.copyOf(chain);
        trusted = List.copyOf(trusted);
    }

    /// Returns the leaf certificate.
    public X509Certificate certificate() {
        return chain.getFirst();
    }

    @Override
    public String toString() {
        return "TlsCredentials[%s, serial %s, key redacted]"
                .formatted(
                        certificate().getSubjectX500Principal(), SerialNumbers.of(certificate()));
    }
}
