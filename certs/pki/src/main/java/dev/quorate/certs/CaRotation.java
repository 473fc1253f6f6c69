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
                    && PemFile.certificates(files.certificateFile())
                            .getFirst()
                            .getIssuerX500Principal()
                            .equals(issuer.getSubjectX500Principal())) {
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
    public void enter(Phase wanted, String cluster, ClusterPki.Validity validity, Instant now)
            throws IOException {
        pki.change(() -> write(wanted, cluster, validity, now));
    }

    private void write(Phase wanted, String cluster, ClusterPki.Validity validity, Instant now)
            throws IOException {
        requireAllowed(wanted, cluster);
        var current = phase();
        if (wanted == Phase.NONE) {
            DurableFiles.deleteTree(file("phase"));
            DurableFiles.deleteTree(file(""));
            return;
        }
        if (current == Phase.NONE && wanted == Phase.STARTING) {
            createCas(cluster, validity.ca(), now);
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
            updateTrust(pki.member(name).peer(), ClusterPki.PEER_CA);
            updateTrust(pki.member(name).server(), ClusterPki.CLIENT_CA);
        }
        for (var name : CertificateStatus.names(pki.clients())) {
            updateTrust(pki.client(name), ClusterPki.CLIENT_CA);
        }
    }

    /// Replaces retired CAs without ever trusting them again. Members cannot connect to this
    /// manager until the rotation is finished.
    public void replaceRetired(String cluster, ClusterPki.Validity validity, Instant now)
            throws IOException {
        pki.change(() -> {
            DurableFiles.deleteTree(file("phase"));
            createCas(cluster, validity.ca(), now);
            String newCa = Pem.encode(List.of(next(ClusterPki.CLIENT_CA).certificate()));
            DurableFiles.replace(bundle(), newCa.getBytes(StandardCharsets.US_ASCII));
            // A member without certificates gets new ones when it is started.
            DurableFiles.deleteTree(pki.members());
            DurableFiles.replace(file("outage"), new byte[0]);
            store(Phase.FINISHING);
            pki.issueClient(ClusterPki.OWN_CLIENT, validity.leaf(), now);
            write(Phase.FINISHING, cluster, validity, now);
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

    private void createCas(String cluster, Duration validity, Instant now) throws IOException {
        DurableFiles.deleteTree(file(""));
        // Distinct subjects let every TLS library tell the CAs apart.
        var suffix = " CA " + Long.toString(now.toEpochMilli(), Character.MAX_RADIX);
        CertificateAuthority.create(cluster, "peer" + suffix, validity, now)
                .save(file(ClusterPki.PEER_CA));
        var client = CertificateAuthority.create(cluster, "client" + suffix, validity, now);
        client.save(file(ClusterPki.CLIENT_CA));
        DurableFiles.replace(
                bundle(),
                Pem.encode(List.of(pki.clientCaCertificate(), client.certificate()))
                        .getBytes(StandardCharsets.US_ASCII));
    }

    private void updateTrust(KeyPairDirectory files, String authority) throws IOException {
        if (files.exists()) {
            var pair = files.read();
            var trusted = trusted(authority);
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
        var phase = phase();
        var switched =
                phase == Phase.SWITCHING
                        || phase == Phase.FINISHING
                        || (forApplication && phase == Phase.STARTED);
        var issued =
                (switched
                                ? next(authority)
                                : CertificateAuthority.load(pki.directory().resolve(authority)))
                        .issue(request, now);
        return new TlsCredentials(issued.chain(), issued.key(), trusted(authority));
    }

    /// Returns the CAs that are trusted in place of `peer-ca` or `client-ca`.
    List<X509Certificate> trusted(String authority) throws IOException {
        var phase = phase();
        if (phase == Phase.FINISHING) {
            return List.of(next(authority).certificate());
        }
        var current = pki.certificate(authority);
        return phase.trustsBoth()
                ? List.of(current, next(authority).certificate())
                : List.of(current);
    }

    private CertificateAuthority next(String authority) throws IOException {
        return CertificateAuthority.load(file(authority));
    }

    Path file(String name) {
        return pki.directory().resolve("rotation").resolve(name);
    }
}
