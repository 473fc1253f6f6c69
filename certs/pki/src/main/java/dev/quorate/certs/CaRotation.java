package dev.quorate.certs;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Replaces the CAs of a cluster. The phase decides which CAs are trusted and which CA signs, so
/// that certificates can be issued at any point of a rotation.
///
/// The phase and the new CAs are in `rotation/`. etcd reads its trusted CAs only at startup, so the
/// caller restarts the members after each phase that changes them.
public record CaRotation(ClusterPki pki) {
    /// The progress of a rotation. The names are stored.
    public enum Phase {
        /// No rotation is in progress.
        NONE,
        /// Members are being restarted to trust the old and the new CAs.
        STARTING,
        /// Every member trusts both. Certificates for applications come from the new CA.
        STARTED,
        /// Members are getting certificates from the new CAs.
        SWITCHING,
        /// The new CAs have replaced the old ones, and members are being restarted to trust only
        /// them.
        FINISHING,
        /// Members are being restarted to trust only the old CAs.
        ROLLING_BACK;

        /// Describes the phase to an operator.
        public String describe() {
            return switch (this) {
                case NONE -> "no CA rotation is in progress";
                case STARTING -> "the CA rotation has not finished starting";
                case STARTED ->
                        "a CA rotation is in progress, and members trust the old and the new CAs";
                case SWITCHING, FINISHING -> "the CA rotation is being finished";
                case ROLLING_BACK -> "the CA rotation is being rolled back";
            };
        }

        /// Returns the command that continues from this phase.
        public Remedy nextCommand(String cluster) {
            return next().on(cluster);
        }

        /// Returns the command that leads out of this phase.
        public Subcommand next() {
            return switch (this) {
                case NONE, STARTING -> Subcommand.CERTS_ROTATE_CA_START;
                case STARTED, SWITCHING, FINISHING -> Subcommand.CERTS_ROTATE_CA_FINISH;
                case ROLLING_BACK -> Subcommand.CERTS_ROTATE_CA_ROLLBACK;
            };
        }

        private boolean trustsBoth() {
            return this == STARTING || this == STARTED || this == SWITCHING;
        }
    }

    public Phase phase() throws IOException {
        try {
            return Phase.valueOf(Files.readString(file("phase")).strip());
        } catch (NoSuchFileException _) {
            return Phase.NONE;
        } catch (IllegalArgumentException _) {
            throw FileProblem.MISSING.at(
                    file("phase"), "is damaged", Remedy.check("restore the file from a copy"));
        }
    }

    /// Returns the file with the old and the new client CA, which every client needs before the
    /// rotation is finished. It remains afterwards, because clients may read it in place.
    public Path bundle() {
        return pki.directory().resolve("ca-bundle.pem");
    }

    /// Returns whether a CA that is being replaced is outside its validity or lost, so that members
    /// cannot be switched one at a time.
    public boolean causesOutage(Instant now) throws IOException {
        return Files.exists(file("outage"))
                || List.of(pki.peerCaCertificate(), pki.clientCaCertificate()).stream()
                        .anyMatch(ca ->
                                now.isBefore(ca.getNotBefore().toInstant())
                                        || !now.isBefore(ca.getNotAfter().toInstant()));
    }

    /// Returns the applications' certificates that stop working when the rotation is finished, or
    /// else when it is rolled back.
    public List<String> clientsOf(boolean oldCa) throws IOException {
        var issuer = oldCa ? pki.clientCaCertificate() : next(ClusterPki.CLIENT_CA).certificate();
        var names = new ArrayList<String>();
        for (var name : CertificateStatus.names(pki.clients())) {
            var files = pki.client(name);
            if (!name.equals(ClusterPki.OWN_CLIENT)
                    && files.exists()
                    && Tls.hasSigned(
                            issuer, PemFile.certificates(files.certificateFile()).getFirst())) {
                names.add(name);
            }
        }
        return names;
    }

    /// Checks that the first phase of `start`, `finish` or `rollback` can be entered.
    ///
    /// @throws OperatorException [Failure#REFUSED] with the command that fits the current phase
    public void requireAllowed(Phase wanted, String cluster) throws IOException {
        var current = phase();
        var switched = current == Phase.SWITCHING || current == Phase.FINISHING;
        var allowed =
                switch (wanted) {
                    case STARTING -> !switched;
                    case STARTED -> current == Phase.STARTING || current == Phase.STARTED;
                    case SWITCHING -> switched || current == Phase.STARTED;
                    case FINISHING -> switched;
                    case ROLLING_BACK -> !switched && current != Phase.NONE;
                    case NONE ->
                            current == Phase.NONE
                                    || current == Phase.FINISHING
                                    || current == Phase.ROLLING_BACK;
                };
        if (!allowed) {
            throw ErrorCode.NOT_APPLICABLE.error(current.describe(), current.nextCommand(cluster));
        }
    }

    /// Enters a phase and updates every pair in the state directory for it. It can be repeated
    /// after an interruption, and never goes back to an earlier phase of the same command.
    ///
    /// @param caDirectory the new CAs of a rotation that begins; without it, they are created
    public void enter(
            Phase wanted,
            String cluster,
            Optional<Path> caDirectory,
            ClusterPki.Validity validity,
            Instant now)
            throws IOException {
        pki.change(() -> write(wanted, cluster, caDirectory, validity, now));
    }

    /// Checks that `start` can use the CAs in a directory, and returns them.
    ///
    /// @throws OperatorException if they are unusable, or a rotation to other CAs is in progress
    public ClusterCas checkCas(Path caDirectory, String cluster, Instant now) throws IOException {
        ClusterCas given = ClusterPki.chainsOf(readCas(caDirectory, now));
        if (nextCas().filter(next -> !next.sameAs(given)).isPresent()) {
            throw ErrorCode.NOT_APPLICABLE.error(
                    "a rotation to other CAs than those in %s is in progress"
                            .formatted(caDirectory),
                    Subcommand.CERTS_ROTATE_CA_ROLLBACK.on(cluster).then(Remedy.RETRY));
        }
        return given;
    }

    private List<CertificateAuthority> readCas(Path caDirectory, Instant now) throws IOException {
        List<CertificateAuthority> given = ClusterPki.usable(caDirectory, now);
        pki.cas().ifPresent(ClusterPki.chainsOf(given)::requireSeparateFrom);
        return given;
    }

    /// Returns the new CAs of the rotation that is in progress.
    public Optional<ClusterCas> nextCas() throws IOException {
        if (phase() == Phase.NONE) {
            return Optional.empty();
        }
        return Optional.of(
                new ClusterCas(
                        next(ClusterPki.PEER_CA).chain(), next(ClusterPki.CLIENT_CA).chain()));
    }

    private void write(
            Phase wanted,
            String cluster,
            Optional<Path> caDirectory,
            ClusterPki.Validity validity,
            Instant now)
            throws IOException {
        requireAllowed(wanted, cluster);
        var current = phase();
        if (wanted == Phase.NONE) {
            DurableFiles.deleteTree(file("phase"));
            DurableFiles.deleteTree(file(""));
            return;
        }
        if (current == Phase.NONE && wanted == Phase.STARTING) {
            storeNext(
                    caDirectory.isPresent()
                            ? readCas(caDirectory.get(), now)
                            : createCas(cluster, validity.ca(), now));
        }
        if (causesOutage(now)) {
            DurableFiles.replace(file("outage"), new byte[0]);
        }
        var phase =
                wanted.compareTo(current) > 0
                                || (current == Phase.ROLLING_BACK && wanted == Phase.STARTING)
                        ? wanted
                        : current;
        store(phase);
        if (phase == Phase.FINISHING) {
            for (var name : List.of(ClusterPki.PEER_CA, ClusterPki.CLIENT_CA)) {
                next(name).save(pki.directory().resolve(name));
            }
        }
        if (phase == Phase.SWITCHING) {
            pki.issueClient(ClusterPki.OWN_CLIENT, validity.leaf(), now);
        }
        for (var name : CertificateStatus.names(pki.members())) {
            updateTrust(pki.member(name).peer(), trusted(ClusterPki.PEER_CA));
            updateTrust(pki.member(name).server(), trusted(ClusterPki.CLIENT_CA));
        }
        for (var name : CertificateStatus.names(pki.clients())) {
            updateTrust(
                    pki.client(name),
                    name.equals(ClusterPki.OWN_CLIENT)
                            ? trusted(ClusterPki.CLIENT_CA)
                            : trustedByApplications());
        }
    }

    /// Replaces retired CAs without ever trusting them again. Members cannot connect to this
    /// manager until the rotation is finished.
    public void replaceRetired(String cluster, ClusterPki.Validity validity, Instant now)
            throws IOException {
        pki.change(() -> {
            DurableFiles.deleteTree(file("phase"));
            storeNext(createCas(cluster, validity.ca(), now));
            String newCa = Pem.encode(List.of(next(ClusterPki.CLIENT_CA).certificate()));
            DurableFiles.replace(bundle(), newCa.getBytes(StandardCharsets.US_ASCII));
            // A member without certificates gets new ones when it is started.
            DurableFiles.deleteTree(pki.members());
            DurableFiles.replace(file("outage"), new byte[0]);
            store(Phase.FINISHING);
            pki.issueClient(ClusterPki.OWN_CLIENT, validity.leaf(), now);
            write(Phase.FINISHING, cluster, Optional.empty(), validity, now);
        });
    }

    private void store(Phase phase) throws IOException {
        DurableFiles.replace(file("phase"), (phase + "\n").getBytes(StandardCharsets.US_ASCII));
    }

    /// Returns a text that changes with the CAs that members trust, and with the CA that signs
    /// their certificates.
    public String describeCas() throws IOException {
        List<String> serials =
                Stream.concat(
                                trusted(ClusterPki.PEER_CA).stream(),
                                trusted(ClusterPki.CLIENT_CA).stream())
                        .map(SerialNumbers::of)
                        .toList();
        return serials + (phase() == Phase.SWITCHING ? " switched" : "");
    }

    private static List<CertificateAuthority> createCas(
            String cluster, Duration validity, Instant now) {
        // Distinct subjects let every TLS library tell the CAs apart.
        var suffix = " CA " + Long.toString(now.toEpochMilli(), Character.MAX_RADIX);
        return List.of(
                CertificateAuthority.create(cluster, "peer" + suffix, validity, now),
                CertificateAuthority.create(cluster, "client" + suffix, validity, now));
    }

    private void storeNext(List<CertificateAuthority> peerAndClient) throws IOException {
        DurableFiles.deleteTree(file(""));
        peerAndClient.getFirst().save(file(ClusterPki.PEER_CA));
        CertificateAuthority client = peerAndClient.getLast();
        client.save(file(ClusterPki.CLIENT_CA));
        List<X509Certificate> both =
                withIssuers(List.of(pki.chain(ClusterPki.CLIENT_CA), client.chain()));
        DurableFiles.replace(bundle(), Pem.encode(both).getBytes(StandardCharsets.US_ASCII));
    }

    private static void updateTrust(KeyPairDirectory files, List<X509Certificate> trusted)
            throws IOException {
        if (files.exists()) {
            var pair = files.read();
            if (!pair.trusted().equals(trusted)) {
                files.write(new TlsCredentials(pair.chain(), pair.key(), trusted));
            }
        }
    }

    /// Issues a certificate as the phase requires.
    ///
    /// @param forApplication false for the certificates of members and of Quorate, which switch
    ///   later
    TlsCredentials issue(
            String authority, CertificateRequest request, boolean forApplication, Instant now)
            throws IOException {
        var issued = signer(authority, forApplication).issue(request, now);
        return new TlsCredentials(
                issued.chain(),
                issued.key(),
                forApplication ? trustedByApplications() : trusted(authority));
    }

    CertificateAuthority signer(String authority, boolean forApplication) throws IOException {
        var phase = phase();
        var switched =
                phase == Phase.SWITCHING
                        || phase == Phase.FINISHING
                        || (forApplication && phase == Phase.STARTED);
        return switched
                ? next(authority)
                : CertificateAuthority.load(pki.directory().resolve(authority));
    }

    /// Returns the CAs that members and Quorate trust in place of `peer-ca` or `client-ca`. Their
    /// issuers are left out, because etcd would accept `CN=root` from any CA below them.
    List<X509Certificate> trusted(String authority) throws IOException {
        return trustedChains(authority).stream().map(CaChain::certificate).toList();
    }

    /// Returns the client CAs with their issuers. By default, OpenSSL trusts only a root.
    private List<X509Certificate> trustedByApplications() throws IOException {
        return withIssuers(trustedChains(ClusterPki.CLIENT_CA));
    }

    private static List<X509Certificate> withIssuers(List<CaChain> chains) {
        return chains.stream().flatMap(chain -> chain.certificates().stream()).distinct().toList();
    }

    private List<CaChain> trustedChains(String authority) throws IOException {
        var phase = phase();
        if (phase == Phase.FINISHING) {
            return List.of(next(authority).chain());
        }
        CaChain current = pki.chain(authority);
        return phase.trustsBoth() ? List.of(current, next(authority).chain()) : List.of(current);
    }

    private CertificateAuthority next(String authority) throws IOException {
        return CertificateAuthority.load(file(authority));
    }

    Path file(String name) {
        return pki.directory().resolve("rotation").resolve(name);
    }
}
