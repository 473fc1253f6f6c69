package dev.quorate.certs;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;

import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.bouncycastle.asn1.x509.NameConstraints;

import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A CA's certificate, followed by its issuers up to the root. The root is missing if Quorate 0.1.0
/// has imported the CA.
record CaChain(List<X509Certificate> certificates) {
    /// Each of Quorate's certificates has both. OpenSSL does not accept `anyExtendedKeyUsage`
    /// instead.
    private static final List<String> REQUIRED_USAGES =
            List.of(KeyPurposeId.id_kp_serverAuth.getId(), KeyPurposeId.id_kp_clientAuth.getId());

    /// Returns the chain in a file's certificates, which ends with the first root.
    static CaChain of(List<X509Certificate> listed) {
        var chain = new ArrayList<X509Certificate>();
        for (X509Certificate certificate : listed) {
            chain.add(certificate);
            if (isRoot(certificate)) {
                break;
            }
        }
        return new CaChain(List.copyOf(chain));
    }

    private static boolean isRoot(X509Certificate certificate) {
        return Tls.hasSigned(certificate, certificate);
    }

    X509Certificate certificate() {
        return certificates.getFirst();
    }

    boolean isSelfSigned() {
        return isRoot(certificate());
    }

    /// Returns the certificates that are sent after a leaf.
    List<X509Certificate> intermediates() {
        return certificates.stream().filter(each -> !isRoot(each)).toList();
    }

    /// Returns whether trusting one of the two CAs means trusting the other, because they have the
    /// same key, or one is above the other.
    boolean overlaps(CaChain other) {
        return isOrIsBelow(other) || other.isOrIsBelow(this);
    }

    private boolean isOrIsBelow(CaChain other) {
        // A chain from 0.1.0 lacks its issuers.
        return Tls.hasSigned(other.certificate(), certificate())
                || certificates.stream()
                        .anyMatch(each ->
                                each.getPublicKey().equals(other.certificate().getPublicKey()));
    }

    /// Checks that Go and OpenSSL accept a leaf of this CA if they trust only the root.
    ///
    /// @param file the source of the chain
    /// @throws OperatorException if they would not
    void verify(Path file, X509Certificate leaf, Instant now) {
        requireComplete(file);
        var served = new ArrayList<>(List.of(leaf));
        served.addAll(intermediates());
        try {
            for (X509Certificate authority : certificates) {
                List<String> usages = authority.getExtendedKeyUsage();
                if (usages != null && !usages.containsAll(REQUIRED_USAGES)) {
                    throw new CertificateException(
                            "the extended key usage of %s must have serverAuth and clientAuth"
                                    .formatted(name(authority)));
                }
            }
            new GoVerifier(List.of(certificates.getLast())).requireValidPath(served, now);
        } catch (CertificateException refusal) {
            throw FileProblem.INVALID.at(
                    file,
                    "has a chain that TLS clients would reject: " + refusal.getMessage(),
                    Remedy.check("ask the CA's issuer for a corrected certificate"));
        }
    }

    private void requireComplete(Path file) {
        for (int i = 0; i < certificates.size(); i++) {
            X509Certificate issued = certificates.get(i);
            // The root is its own issuer.
            X509Certificate issuer = certificates.get(Math.min(i + 1, certificates.size() - 1));
            if (!Tls.hasSigned(issuer, issued)) {
                throw FileProblem.INVALID.at(
                        file,
                        "has an incomplete chain: %s is not followed by the certificate that signed it (\"%s\")"
                                .formatted(
                                        name(issued),
                                        Text.printable(issued.getIssuerX500Principal().toString())),
                        Remedy.check(
                                "list the CA's certificate first, then each issuer in order, and"
                                        + " the root last"));
            }
        }
    }

    boolean permits(AlternativeName name) {
        return forbidding(CertificateWriter.generalName(name), 0).isEmpty();
    }

    /// @throws OperatorException if the name constraints of a CA in the chain rule out a name
    void requirePermitted(List<AlternativeName> names) {
        for (AlternativeName name : names) {
            requirePermitted(CertificateWriter.generalName(name), name.toString(), 0);
        }
    }

    /// Checks a leaf's subject, and those of the CAs. Unlike Go, OpenSSL applies constraints on
    /// directory names.
    void requirePermittedSubject(X500Name subject) {
        requirePermitted(new GeneralName(subject), "the subject " + subject, 0);
        for (int i = 0; i < certificates.size() - 1; i++) {
            X509Certificate below = certificates.get(i);
            var name = X500Name.getInstance(below.getSubjectX500Principal().getEncoded());
            requirePermitted(new GeneralName(name), name(below), i + 1);
        }
    }

    private void requirePermitted(GeneralName name, String label, int firstIssuer) {
        Optional<X509Certificate> authority = forbidding(name, firstIssuer);
        if (authority.isPresent()) {
            throw ErrorCode.CREDENTIALS_INVALID.error(
                    "the name constraints of %s do not permit %s"
                            .formatted(name(authority.get()), label),
                    Remedy.check(
                            "use only names and addresses that the CA permits, or request a CA"
                                    + " with other name constraints"));
        }
    }

    private Optional<X509Certificate> forbidding(GeneralName name, int firstIssuer) {
        return certificates.stream()
                .skip(firstIssuer)
                .filter(authority -> !permits(authority, name))
                .findFirst();
    }

    private static boolean permits(X509Certificate authority, GeneralName name) {
        try {
            Optional<NameConstraints> constraints = GoVerifier.nameConstraints(authority);
            if (constraints.isPresent()) {
                var validator = GoVerifier.validator(constraints.get());
                validator.checkPermitted(name);
                validator.checkExcluded(name);
            }
            return true;
        } catch (NameConstraintValidatorException
                | IllegalArgumentException
                | IllegalStateException _) {
            // Bouncy Castle reports malformed constraints with unchecked exceptions.
            return false;
        }
    }

    static String name(X509Certificate authority) {
        return "the CA \"%s\""
                .formatted(Text.printable(authority.getSubjectX500Principal().toString()));
    }
}
