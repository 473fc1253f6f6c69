package dev.quorate.manager.apply;

import dev.quorate.OperatorException;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.Tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The CA certificates in the CA file of an adopted cluster. The file may also have the CAs of
/// other systems, or a replaced CA, whose expiry does not matter.
record AdoptedAuthorities(List<X509Certificate> certificates) {
    static final AdoptedAuthorities NONE = new AdoptedAuthorities(List.of());

    /// Returns [#NONE] if the file is unreadable. The failed connection reports that.
    static AdoptedAuthorities read(Path file) {
        try {
            return new AdoptedAuthorities(Tls.certificates(file));
        } catch (OperatorException | IOException _) {
            return NONE;
        }
    }

    /// Returns the CA that expires first among the issuer of a certificate and the CAs above it.
    /// Empty if the file does not have the issuer.
    Optional<Usable> firstToExpireAbove(X509Certificate served, Instant now) {
        var chain = new ArrayList<X509Certificate>();
        Optional<X509Certificate> issuer = issuerOf(served);
        while (issuer.isPresent() && !chain.contains(issuer.get())) {
            chain.add(issuer.get());
            issuer = issuerOf(issuer.get());
        }
        return chain.stream()
                .min(Comparator.comparing(X509Certificate::getNotAfter))
                .map(first -> CertificateStatus.ofExternal(Kind.CA, "CA", first, now));
    }

    /// A CA that was renewed with the same key may be in the file twice. The later one counts.
    private Optional<X509Certificate> issuerOf(X509Certificate issued) {
        return certificates.stream()
                .filter(authority -> Tls.hasSigned(authority, issued))
                .max(Comparator.comparing(X509Certificate::getNotAfter));
    }
}
