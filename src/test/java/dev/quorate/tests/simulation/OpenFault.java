package dev.quorate.tests.simulation;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.CertificateAuthority;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.KeyPairDirectory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// A fault of a three-member cluster that stays until an operator cures it. Two faults never cost
/// the quorum.
enum OpenFault {
    FULL_DATABASE(""),
    LOST_MEMBER(""),
    CRASHED_MEMBER(""),
    EXPIRED_PEER_CERTIFICATES("renew the certificate with"),
    FULL_DISK("free disk space"),
    STORE_DOWN("checks the store"),
    REJECTED_LOGIN("external.auth");

    private static final int FAILING_HOST = 3;

    /// Part of the printed step that leads to the manual cure; empty if there is none.
    final String manualStep;

    OpenFault(String manualStep) {
        this.manualStep = manualStep;
    }

    /// Begins the fault, and returns the cure that needs no command of Quorate.
    Closeable open(Deployment deployment) throws IOException {
        boolean adopted = deployment.owner.isPresent();
        switch (this) {
            case FULL_DATABASE -> deployment.site.fillDatabase(1);
            case LOST_MEMBER -> deployment.wipe(FAILING_HOST, false);
            case CRASHED_MEMBER -> deployment.site.kill(FAILING_HOST);
            case FULL_DISK -> {
                return deployment.site.fillDisk(FAILING_HOST)::run;
            }
            case STORE_DOWN -> {
                return deployment.unmountStore();
            }
            case EXPIRED_PEER_CERTIFICATES -> {
                expirePeerCertificates(deployment);
                return () -> deployment.peerCertificate = Optional.empty();
            }
            case REJECTED_LOGIN -> {
                deployment.authEnabled = true;
                if (!adopted) {
                    pki(deployment)
                            .issueClient(
                                    ClusterPki.OWN_CLIENT,
                                    "reader",
                                    Duration.ofDays(365),
                                    deployment.site.now());
                }
                return () -> deployment.authEnabled = false;
            }
        }
        return () -> {};
    }

    /// The members keep serving, as they do on open connections.
    private static void expirePeerCertificates(Deployment deployment) throws IOException {
        Instant issued = deployment.site.now().minus(Duration.ofMinutes(30));
        Duration life = Duration.ofMinutes(10);
        if (deployment.owner.isPresent()) {
            deployment.peerCertificate =
                    Optional.of(
                            CertificateAuthority.create("owner", "peer", life, issued)
                                    .certificate());
            return;
        }
        ClusterPki pki = pki(deployment);
        List<String> members =
                CertificateStatus.withoutKeys(pki, issued).stream()
                        .filter(each -> each.kind() == CertificateStatus.Kind.PEER)
                        .map(CertificateStatus::owner)
                        .toList();
        for (String member : members) {
            var names =
                    List.of(AlternativeName.parse("127.0.0.1"), AlternativeName.parse("localhost"));
            KeyPairDirectory peer = pki.issueMember(member, names, life, issued).peer();
            byte[] certificate = Files.readAllBytes(peer.certificateFile());
            byte[] key = Files.readAllBytes(peer.keyFile());
            // The server certificate stays valid, so that Quorate can still connect.
            pki.issueMember(member, names, Duration.ofDays(365), deployment.site.now());
            Files.write(peer.certificateFile(), certificate);
            Files.write(peer.keyFile(), key);
        }
    }

    private static ClusterPki pki(Deployment deployment) throws IOException {
        return ClusterPki.open(deployment.home().resolve("clusters/prod/pki"));
    }
}
