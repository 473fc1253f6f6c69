package dev.quorate.certs;

import dev.quorate.Text;
import dev.quorate.certs.CertificateRefusal.Kind;

import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.nist.NISTObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.RSASSAPSSparams;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PKIXNameConstraintValidator;
import org.jspecify.annotations.Nullable;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Verifies a server's certificates by the rules of Go, and thus of `etcdctl`
/// (`crypto/x509/verify.go`, Go 1.26).
///
/// Unlike the JDK's TLS, Go ignores the server's key usage and Netscape certificate type, and does
/// not compare key identifiers. It is stricter in other ways, and checks the trusted CA too.
///
/// 1. Find the paths from the server certificate to a trusted certificate.
/// 2. Check each certificate of a path for the properties that Go requires.
/// 3. Let the JDK's PKIX validator check the path. One valid path is enough.
/// 4. Check the host name.
final class GoVerifier {
    /// Go's limit, which bounds the work for a hostile chain.
    private static final int SIGNATURE_CHECKS_MAX = 100;

    private static final int KEY_CERT_SIGN = 5;

    private static final Map<ASN1ObjectIdentifier, Integer> PSS_SALT_BYTES =
            Map.of(
                    NISTObjectIdentifiers.id_sha256, 32,
                    NISTObjectIdentifiers.id_sha384, 48,
                    NISTObjectIdentifiers.id_sha512, 64);

    /// The extensions that both Go and the JDK's validator accept as critical.
    private static final Set<String> KNOWN_EXTENSIONS =
            Stream.of(
                            Extension.keyUsage,
                            Extension.extendedKeyUsage,
                            Extension.basicConstraints,
                            Extension.subjectAlternativeName,
                            Extension.nameConstraints,
                            Extension.certificatePolicies,
                            Extension.policyConstraints,
                            Extension.policyMappings,
                            Extension.inhibitAnyPolicy)
                    .map(ASN1ObjectIdentifier::getId)
                    .collect(Collectors.toUnmodifiableSet());

    /// The types of names that Go can constrain.
    private static final Set<Integer> KNOWN_NAME_TYPES =
            Set.of(
                    GeneralName.dNSName,
                    GeneralName.iPAddress,
                    GeneralName.rfc822Name,
                    GeneralName.uniformResourceIdentifier);

    private final List<X509Certificate> trusted;

    GoVerifier(List<X509Certificate> trusted) {
        this.trusted = List.copyOf(trusted);
    }

    /// @param served the server certificate, followed by other certificates in any order
    /// @throws CertificateException if the server is not to be trusted
    void verify(List<X509Certificate> served, String host) throws CertificateException {
        X509Certificate server = served.getFirst();
        server.checkValidity();
        requireValidPath(served, Instant.now());
        if (!Tls.covers(server, host)) {
            throw new CertificateRefusal(
                    Kind.WRONG_NAME, "no subject alternative name matches " + host);
        }
    }

    /// Takes steps 1 to 3.
    void requireValidPath(List<X509Certificate> served, Instant now) throws CertificateException {
        var refusals = new ArrayList<CertificateException>();
        for (List<X509Certificate> path : paths(served)) {
            try {
                check(path, now);
                return;
            } catch (CertificateException refusal) {
                refusals.add(refusal);
            }
        }
        if (refusals.isEmpty()) {
            throw new CertificateRefusal(
                    Kind.UNKNOWN_CA, "x509: certificate signed by unknown authority");
        }
        throw refusals.getFirst();
    }

    /// Returns the paths to a trusted certificate, shortest first. The JDK's path builder would
    /// miss a renewed CA, and does not say why it drops a path.
    private List<List<X509Certificate>> paths(List<X509Certificate> served) {
        List<X509Certificate> issuers =
                Stream.concat(trusted.stream(), served.stream().skip(1)).distinct().toList();
        var complete = new ArrayList<List<X509Certificate>>();
        var partial = new ArrayDeque<List<X509Certificate>>();
        partial.add(List.of(served.getFirst()));
        int signatureChecks = 0;
        while (!partial.isEmpty()) {
            List<X509Certificate> path = partial.remove();
            X509Certificate last = path.getLast();
            if (trusted.contains(last)) {
                complete.add(path);
                continue;
            }
            for (X509Certificate issuer : issuers) {
                if (path.contains(issuer) || !namesAsIssuer(last, issuer)) {
                    continue;
                }
                signatureChecks++;
                if (signatureChecks <= SIGNATURE_CHECKS_MAX && Tls.hasSigned(issuer, last)) {
                    partial.add(Stream.concat(path.stream(), Stream.of(issuer)).toList());
                }
            }
        }
        return complete;
    }

    /// Compares the encoded names, as Go does. The JDK ignores case and string types.
    private static boolean namesAsIssuer(X509Certificate issued, X509Certificate issuer) {
        return Arrays.equals(
                issued.getIssuerX500Principal().getEncoded(),
                issuer.getSubjectX500Principal().getEncoded());
    }

    /// @param path the server certificate first, and the trusted certificate last
    private static void check(List<X509Certificate> path, Instant now) throws CertificateException {
        for (int position = 0; position < path.size(); position++) {
            var link = new Link(path, position);
            try {
                link.check(now);
            } catch (IllegalArgumentException | IllegalStateException malformed) {
                // Bouncy Castle reports malformed input with unchecked exceptions.
                throw link.refusal("is malformed: " + malformed.getMessage());
            }
        }
        validate(path, now);
    }

    private static void validate(List<X509Certificate> path, Instant now)
            throws CertificateException {
        X509Certificate root = path.getLast();
        // Given the whole certificate, the JDK would compare its serial number with the authority
        // key identifier, which differs after the CA was renewed with the same key.
        var anchor = new TrustAnchor(root.getSubjectX500Principal(), root.getPublicKey(), null);
        try {
            var parameters = new PKIXParameters(Set.of(anchor));
            parameters.setDate(Date.from(now));
            parameters.setRevocationEnabled(false);
            parameters.setPolicyQualifiersRejected(false);
            var belowRoot =
                    CertificateFactory.getInstance("X.509")
                            .generateCertPath(path.subList(0, path.size() - 1));
            CertPathValidator.getInstance("PKIX").validate(belowRoot, parameters);
        } catch (CertPathValidatorException invalid) {
            if (invalid.getIndex() < 0) {
                throw new CertificateException(invalid);
            }
            throw new Link(path, invalid.getIndex())
                    .refusal("fails Java's path validation: " + invalid.getMessage());
        } catch (GeneralSecurityException e) {
            throw new CertificateException(e);
        }
    }

    static Optional<NameConstraints> nameConstraints(X509Certificate authority) {
        return Optional.ofNullable(authority.getExtensionValue(Extension.nameConstraints.getId()))
                .map(extension ->
                        NameConstraints.getInstance(
                                ASN1OctetString.getInstance(extension).getOctets()));
    }

    static PKIXNameConstraintValidator validator(NameConstraints constraints) {
        var validator = new PKIXNameConstraintValidator();
        if (constraints.getPermittedSubtrees() != null) {
            List<GeneralSubtree> permitted = List.of(constraints.getPermittedSubtrees());
            List<Integer> unconstrained =
                    permitted.stream()
                            .filter(GoVerifier::matchesAll)
                            .map(subtree -> subtree.getBase().getTagNo())
                            .toList();
            validator.intersectPermittedSubtree(
                    permitted.stream()
                            .filter(subtree ->
                                    !unconstrained.contains(subtree.getBase().getTagNo()))
                            .toArray(GeneralSubtree[]::new));
        }
        if (constraints.getExcludedSubtrees() != null) {
            for (GeneralSubtree excluded : constraints.getExcludedSubtrees()) {
                validator.addExcludedSubtree(excluded);
                validator.addExcludedSubtree(asWildcard(excluded));
                if (matchesAll(excluded)) {
                    validator.intersectEmptyPermittedSubtree(excluded.getBase().getTagNo());
                }
            }
        }
        return validator;
    }

    /// An empty name matches every name of its type in Go and OpenSSL, but none in Bouncy Castle.
    private static boolean matchesAll(GeneralSubtree subtree) {
        return subtree.getBase().getName().toString().isEmpty();
    }

    /// Returns `*.a.test` for `b.a.test`. Go refuses a wildcard that covers an excluded name.
    private static GeneralSubtree asWildcard(GeneralSubtree excluded) {
        if (excluded.getBase().getTagNo() != GeneralName.dNSName) {
            return excluded;
        }
        String wildcard = Tls.wildcard(excluded.getBase().getName().toString());
        return new GeneralSubtree(new GeneralName(GeneralName.dNSName, wildcard));
    }

    /// One certificate of a path, with the checks that Go applies at its position.
    private record Link(List<X509Certificate> path, int position) {
        X509Certificate certificate() {
            return path.get(position);
        }

        boolean isTrusted() {
            return position == path.size() - 1;
        }

        void check(Instant now) throws CertificateException {
            if (certificate().getSerialNumber().signum() < 0) {
                throw refusal("has a negative serial number");
            }
            requireKnownExtensions();
            requireServerAuth();
            if (!isTrusted() && !hasAcceptedSignature()) {
                throw refusal(
                        "has an insecure or unsupported signature (%s)"
                                .formatted(certificate().getSigAlgName()));
            }
            if (position > 0) {
                requireCurrent(now);
                requireRightToSign();
                requirePermittedNames();
            }
        }

        private void requireKnownExtensions() throws CertificateRefusal {
            for (String extension : criticalExtensions()) {
                if (!KNOWN_EXTENSIONS.contains(extension)) {
                    throw refusal("has the unsupported critical extension " + extension);
                }
            }
        }

        private Set<String> criticalExtensions() {
            return Objects.requireNonNullElse(certificate().getCriticalExtensionOIDs(), Set.of());
        }

        /// The extended key usage of a CA also limits the certificates below it.
        private void requireServerAuth() throws CertificateException {
            List<String> usages = certificate().getExtendedKeyUsage();
            if (usages != null
                    && !usages.contains(KeyPurposeId.id_kp_serverAuth.getId())
                    && !usages.contains(KeyPurposeId.anyExtendedKeyUsage.getId())) {
                throw refusal("has an extended key usage without serverAuth");
            }
        }

        private boolean hasAcceptedSignature() {
            String algorithm = certificate().getSigAlgName();
            if (!algorithm.equals("RSASSA-PSS")) {
                return algorithm.matches("SHA(256|384|512)with(RSA|ECDSA)|Ed25519");
            }
            var parameters = RSASSAPSSparams.getInstance(certificate().getSigAlgParams());
            Integer saltBytes = PSS_SALT_BYTES.get(parameters.getHashAlgorithm().getAlgorithm());
            return saltBytes != null && saltBytes == parameters.getSaltLength().intValue();
        }

        private void requireCurrent(Instant now) throws CertificateRefusal {
            try {
                certificate().checkValidity(Date.from(now));
            } catch (CertificateException _) {
                Instant start = certificate().getNotBefore().toInstant();
                Instant end = certificate().getNotAfter().toInstant();
                throw new CertificateRefusal(
                        Kind.CA_EXPIRED,
                        "%s has expired or is not yet valid (from %s to %s)"
                                .formatted(name(), Text.time(start), Text.time(end)));
            }
        }

        private void requireRightToSign() throws CertificateRefusal {
            // Version 1 has no extensions, so only a trusted certificate can be a CA.
            if (isTrusted() && certificate().getVersion() < 3) {
                return;
            }
            int intermediatesMax = certificate().getBasicConstraints();
            if (intermediatesMax < 0) {
                throw refusal("lacks the basic constraint CA:TRUE");
            }
            if (position - 1 > intermediatesMax) {
                throw refusal("has a path length constraint that the chain exceeds");
            }
            boolean[] usage = certificate().getKeyUsage();
            if (usage != null && !usage[KEY_CERT_SIGN]) {
                throw refusal("has a key usage without keyCertSign");
            }
        }

        /// The JDK's validator does not apply the name constraints of a trusted CA.
        private void requirePermittedNames() throws CertificateRefusal {
            Optional<NameConstraints> constraints = nameConstraints(certificate());
            if (constraints.isEmpty()) {
                return;
            }
            requireKnownNameTypes(constraints.get().getPermittedSubtrees());
            requireKnownNameTypes(constraints.get().getExcludedSubtrees());
            PKIXNameConstraintValidator validator = validator(constraints.get());
            for (int below = 0; below < position; below++) {
                for (GeneralName name : Tls.alternativeNames(path.get(below))) {
                    try {
                        validator.checkPermitted(name);
                        validator.checkExcluded(name);
                    } catch (NameConstraintValidatorException violation) {
                        throw new Link(path, below)
                                .refusal(
                                        "violates the name constraints of %s: %s"
                                                .formatted(name(), violation.getMessage()));
                    }
                }
            }
        }

        private void requireKnownNameTypes(GeneralSubtree @Nullable [] subtrees)
                throws CertificateRefusal {
            if (subtrees == null) {
                return;
            }
            boolean critical = criticalExtensions().contains(Extension.nameConstraints.getId());
            for (GeneralSubtree subtree : subtrees) {
                if (critical && !KNOWN_NAME_TYPES.contains(subtree.getBase().getTagNo())) {
                    throw refusal("has critical name constraints of an unsupported type");
                }
            }
        }

        CertificateRefusal refusal(String property) {
            return new CertificateRefusal(Kind.PROPERTY, name() + " " + property);
        }

        private String name() {
            if (position == 0) {
                return "the server certificate";
            }
            String subject = certificate().getSubjectX500Principal().toString();
            return "the CA certificate \"%s\"".formatted(Text.printable(subject));
        }
    }
}
