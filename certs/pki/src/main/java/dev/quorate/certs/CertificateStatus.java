package dev.quorate.certs;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Text;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// The status of one certificate and key pair on disk.
public sealed interface CertificateStatus {
    Kind kind();

    /// Returns the member or client name, or `peer-ca` or `client-ca` for a CA.
    String owner();

    /// Returns a name for messages, such as `the peer certificate of prod-1`.
    default String label() {
        return kind() == Kind.CA
                ? "the %s certificate".formatted(owner())
                : "the %s certificate of %s"
                        .formatted(kind().name().toLowerCase(Locale.ROOT), owner());
    }

    /// The purpose of a pair.
    enum Kind {
        CA,
        PEER,
        SERVER,
        CLIENT
    }

    /// A pair that was read successfully.
    ///
    /// @param serial formatted by [SerialNumbers#of]
    /// @param issuer the name of the CA, such as `CN=etcd-ca`
    /// @param names the subject alternative names, in certificate order
    /// @param remaining the time until `notAfter`; negative once expired
    /// @param verdict the renewal status; for a CA, [RenewalPolicy.Verdict#LIMITED_BY_CA] means
    ///   that it must be replaced
    record Usable(
            Kind kind,
            String owner,
            String serial,
            String issuer,
            Instant notBefore,
            Instant notAfter,
            List<String> names,
            Duration remaining,
            RenewalPolicy.Verdict verdict)
            implements CertificateStatus {
        /// Returns why the certificate is not valid at this time, such as `expired at TIME`.
        public Optional<Problem> invalidAt(Instant now) {
            if (now.isBefore(notBefore)) {
                return Optional.of(new Problem("is valid only from " + Text.time(notBefore)));
            }
            return now.isBefore(notAfter)
                    ? Optional.empty()
                    : Optional.of(new Problem("expired at " + Text.time(notAfter)));
        }

        /// Returns why the certificate was not valid when it was read.
        public Optional<Problem> invalid() {
            return invalidAt(notAfter.minus(remaining));
        }
    }

    /// A pair that cannot be used. `problem` names the file.
    record Unusable(Kind kind, String owner, String problem, Remedy remedy)
            implements CertificateStatus {}

    /// Returns all pairs of a cluster: the CAs, then members and clients by name.
    static List<CertificateStatus> of(ClusterPki pki, Instant now) throws IOException {
        var _ = pki.peerCa();
        var _ = pki.clientCa();
        var peerCa = pki.rotation().trusted(ClusterPki.PEER_CA);
        var clientCa = pki.rotation().trusted(ClusterPki.CLIENT_CA);
        var all = new ArrayList<CertificateStatus>();
        all.add(of(Kind.CA, "peer-ca", pki.peerCaFiles(), peerCa, now));
        all.add(of(Kind.CA, "client-ca", pki.clientCaFiles(), clientCa, now));
        for (var name : names(pki.members())) {
            var files = pki.member(name);
            all.add(of(Kind.PEER, name, files.peer(), peerCa, now));
            all.add(of(Kind.SERVER, name, files.server(), clientCa, now));
        }
        for (var name : names(pki.clients())) {
            all.add(of(Kind.CLIENT, name, pki.client(name), clientCa, now));
        }
        return List.copyOf(all);
    }

    /// Returns the status of a client certificate that Quorate uses but did not issue, or empty if
    /// it is unreadable.
    static Optional<Usable> ofExternal(Path file, Instant now) throws IOException {
        try {
            // Unlike Quorate's own files, this one may also contain the key.
            var certificate = PemFile.anyCertificates(file).getFirst();
            return Optional.of(ofExternal(Kind.CLIENT, ClusterPki.OWN_CLIENT, certificate, now));
        } catch (OperatorException _) {
            // The failed connection reports the problem.
            return Optional.empty();
        }
    }

    /// Returns the status of a certificate that Quorate did not issue. It is due in the last tenth
    /// of its lifetime. Owners renew earlier: kubeadm's certificates last a year, and k3s renews
    /// its own 90 days before they expire.
    static Usable ofExternal(Kind kind, String owner, X509Certificate certificate, Instant now) {
        Instant start = certificate.getNotBefore().toInstant();
        Instant end = certificate.getNotAfter().toInstant();
        Instant due = end.minus(Duration.between(start, end).dividedBy(10));
        return new Usable(
                kind,
                owner,
                SerialNumbers.of(certificate),
                certificate.getIssuerX500Principal().getName(),
                start,
                end,
                alternativeNames(certificate),
                Duration.between(now, end),
                now.isBefore(due) ? RenewalPolicy.Verdict.FRESH : RenewalPolicy.Verdict.DUE);
    }

    private static Optional<Usable> withoutKey(Kind kind, String owner, Path file, Instant now)
            throws IOException {
        try {
            var certificate = PemFile.certificates(file).getFirst();
            return Optional.of(usable(kind, owner, certificate, certificate, now));
        } catch (OperatorException _) {
            // `certs status` or the failed connection reports the problem.
            return Optional.empty();
        }
    }

    /// Returns the readable certificates in the order of [#of]. Reads no keys, and evaluates each
    /// certificate as if it were its own CA.
    static List<Usable> withoutKeys(ClusterPki pki, Instant now) throws IOException {
        var all = new ArrayList<Optional<Usable>>();
        all.add(withoutKey(Kind.CA, "peer-ca", pki.peerCaFiles().certificateFile(), now));
        all.add(withoutKey(Kind.CA, "client-ca", pki.clientCaFiles().certificateFile(), now));
        for (var name : names(pki.members())) {
            all.add(withoutKey(Kind.PEER, name, pki.member(name).peer().certificateFile(), now));
            all.add(
                    withoutKey(
                            Kind.SERVER, name, pki.member(name).server().certificateFile(), now));
        }
        for (var name : names(pki.clients())) {
            all.add(withoutKey(Kind.CLIENT, name, pki.client(name).certificateFile(), now));
        }
        return all.stream().flatMap(Optional::stream).toList();
    }

    private static CertificateStatus of(
            Kind kind,
            String owner,
            KeyPairDirectory files,
            List<X509Certificate> trusted,
            Instant now)
            throws IOException {
        try {
            var certificate = files.read().certificate();
            var issuer = trusted.stream().filter(ca -> Tls.hasSigned(ca, certificate)).findFirst();
            if (issuer.isEmpty() && kind == Kind.CLIENT) {
                return new Unusable(
                        kind, owner, "its CA has been replaced", Remedy.check("issue it again"));
            }
            return usable(kind, owner, certificate, issuer.orElse(trusted.getFirst()), now);
        } catch (OperatorException e) {
            return new Unusable(kind, owner, e.problem(), e.remedy());
        }
    }

    private static Usable usable(
            Kind kind,
            String owner,
            X509Certificate certificate,
            X509Certificate authority,
            Instant now) {
        var end = certificate.getNotAfter().toInstant();
        return new Usable(
                kind,
                owner,
                SerialNumbers.of(certificate),
                certificate.getIssuerX500Principal().getName(),
                certificate.getNotBefore().toInstant(),
                end,
                alternativeNames(certificate),
                Duration.between(now, end),
                RenewalPolicy.evaluate(certificate, authority, now));
    }

    /// Returns the subject alternative names of a certificate.
    static List<String> alternativeNames(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? List.of()
                    : names.stream().map(name -> Objects.toString(name.get(1))).toList();
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }

    /// Returns the names of the subdirectories, sorted.
    static List<String> names(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(directory)) {
            return all.filter(Files::isDirectory)
                    .map(path -> path.getFileName().toString())
                    .sorted()
                    .toList();
        }
    }
}
