package dev.quorate.certs;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;

import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;

import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Stream;

/// A certificate authority (CA): its certificate, its chain and the key that signs leaf
/// certificates.
public final class CertificateAuthority {
    /// NotBefore is backdated by this much, so that hosts with a slow clock accept the certificate.
    static final Duration BACKDATED = Duration.ofHours(1);

    private static final int KEY_CERT_SIGN = 5;
    // RFC 5280, ub-organization-name and ub-common-name.
    private static final int NAME_PART_MAX = 64;
    private static final int RSA_BITS_MIN = 2048;

    private final CaChain chain;
    private final PrivateKey key;

    private CertificateAuthority(List<X509Certificate> chain, PrivateKey key) {
        this.chain = CaChain.of(chain);
        this.key = key;
    }

    /// Creates a CA in memory, with ECDSA P-256 and path length 0.
    ///
    /// @param organization 1 to 64 characters, usually the cluster name
    /// @param commonName 1 to 64 characters, unique among the cluster's CAs
    /// @param validity counted from `now`; at least one second
    public static CertificateAuthority create(
            String organization, String commonName, Duration validity, Instant now) {
        checkLength(organization);
        checkLength(commonName);
        var name =
                new X500NameBuilder()
                        .addRDN(BCStyle.O, organization)
                        .addRDN(BCStyle.CN, commonName)
                        .build();
        var keys = PrivateKeys.generate();
        var start = now.truncatedTo(ChronoUnit.SECONDS);
        var period = new CertificateWriter.Period(start.minus(BACKDATED), start.plus(validity));
        return new CertificateAuthority(
                List.of(CertificateWriter.authority(name, keys, period)), keys.getPrivate());
    }

    /// Loads a CA that [#save] wrote, or from plain `cert.pem` and `key.pem` files in the
    /// directory.
    ///
    /// @throws OperatorException if a file is unusable or the certificate is not a CA certificate
    public static CertificateAuthority load(Path directory) throws IOException {
        var saved = new KeyPairDirectory(directory);
        if (saved.exists()) {
            var credentials = saved.read();
            return checked(saved.certificateFile(), credentials.chain(), credentials.key());
        }
        var file = directory.resolve(DurableWrite.CERTIFICATE);
        var chain = PemFile.certificates(file);
        var key = PemFile.privateKey(directory.resolve(DurableWrite.KEY));
        KeyPairDirectory.checkMatch(directory, chain, key);
        return checked(file, chain, key);
    }

    /// Loads a CA that an operator has given, and checks that clients will accept its certificates.
    ///
    /// @throws OperatorException if the CA, its key or its chain is unusable
    static CertificateAuthority loadVerified(Path directory, Instant now) throws IOException {
        CertificateAuthority given = load(directory);
        var saved = new KeyPairDirectory(directory);
        Path file =
                saved.exists()
                        ? saved.certificateFile()
                        : directory.resolve(DurableWrite.CERTIFICATE);
        var trial = new CertificateRequest("any member", List.of(), BACKDATED);
        X509Certificate leaf = given.issue(trial, now).certificate();
        // Only OpenSSL checks this, so it must not keep a running cluster from renewing.
        given.chain.requirePermittedSubject(
                X500Name.getInstance(leaf.getSubjectX500Principal().getEncoded()));
        given.chain.verify(file, leaf, now);
        return given;
    }

    private static CertificateAuthority checked(
            Path file, List<X509Certificate> chain, PrivateKey key) {
        var certificate = chain.getFirst();
        var usage = certificate.getKeyUsage();
        if (certificate.getBasicConstraints() < 0 || (usage != null && !usage[KEY_CERT_SIGN])) {
            throw FileProblem.INVALID.at(
                    file,
                    "is not a CA certificate: %s is not allowed to sign certificates"
                            .formatted(certificate.getSubjectX500Principal()),
                    Remedy.check(
                            "use a CA certificate with basic constraints CA:TRUE and key usage"
                                    + " keyCertSign"));
        }
        if (certificate.getPublicKey() instanceof RSAKey rsa
                && rsa.getModulus().bitLength() < RSA_BITS_MIN) {
            throw FileProblem.UNSAFE.at(
                    file,
                    "has an RSA key of %d bits; at least %d are required"
                            .formatted(rsa.getModulus().bitLength(), RSA_BITS_MIN),
                    Remedy.check("use a CA with an ECDSA P-256 key"));
        }
        return new CertificateAuthority(chain, key);
    }

    /// Writes the chain and key atomically: after a crash, both exist or neither does.
    public void save(Path directory) throws IOException {
        new KeyPairDirectory(directory)
                .write(new TlsCredentials(chain.certificates(), key, List.of(certificate())));
    }

    /// Issues a certificate with a new key. The returned credentials have the intermediates, and
    /// trust only this CA. Trusting its root would admit the certificates of every other CA below
    /// it.
    ///
    /// A leaf never outlives its CA. Near the CA's expiry, leaves expire together with it, which
    /// keeps the cluster running as long as possible. [RenewalPolicy] then reports that the CA must
    /// be replaced.
    ///
    /// @throws OperatorException if the CA is not valid at `now`, or name constraints rule out the
    ///   request
    public TlsCredentials issue(CertificateRequest request, Instant now) {
        checkValid(now);
        var name = new X500NameBuilder().addRDN(BCStyle.CN, request.commonName()).build();
        chain.requirePermitted(request.names());
        var start = now.truncatedTo(ChronoUnit.SECONDS);
        var end = certificate().getNotAfter().toInstant();
        var wanted = start.plus(request.validFor());
        var period =
                new CertificateWriter.Period(
                        start.minus(BACKDATED), wanted.isBefore(end) ? wanted : end);
        var keys = PrivateKeys.generate();
        var leaf =
                CertificateWriter.leaf(
                        name, keys.getPublic(), request.names(), period, certificate(), key);
        return new TlsCredentials(
                Stream.concat(Stream.of(leaf), chain.intermediates().stream()).toList(),
                keys.getPrivate(),
                List.of(certificate()));
    }

    private static void checkLength(String part) {
        if (part.isBlank() || part.length() > NAME_PART_MAX) {
            throw new IllegalArgumentException(
                    "'%s' must have 1 to %d characters".formatted(part, NAME_PART_MAX));
        }
    }

    private void checkValid(Instant now) {
        var start = certificate().getNotBefore().toInstant();
        var end = certificate().getNotAfter().toInstant();
        if (now.isBefore(start) || !now.isBefore(end)) {
            throw ErrorCode.CERT_EXPIRED.error(
                    "the CA %s has expired or is not yet valid: it is valid from %s to %s, and the current time is %s"
                            .formatted(
                                    certificate().getSubjectX500Principal(),
                                    Text.time(start),
                                    Text.time(end),
                                    Text.time(now)),
                    "No certificate was issued.",
                    Remedy.check("check this machine's clock; if it is correct, replace the CA"));
        }
    }

    public X509Certificate certificate() {
        return chain.certificate();
    }

    CaChain chain() {
        return chain;
    }

    @Override
    public String toString() {
        return "CertificateAuthority[%s, key redacted]"
                .formatted(certificate().getSubjectX500Principal());
    }
}
