package dev.quorate.app.certs;

import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.certs.CertificateInfo.CertificateProblem;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.RenewalPolicy;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.apply.OwnerRenewal;
import dev.quorate.manager.apply.PresentedCertificates;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Probes;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;

/// Reports the certificates of an adopted cluster: those that its members serve, their CA, and
/// Quorate's client certificate.
final class AdoptedCertificates {
    private AdoptedCertificates() {}

    static CertificateService.Report report(AdoptedCluster cluster, Duration timeout)
            throws IOException, InterruptedException {
        Clusters.requireNotDestroyed(cluster);
        ClusterView view = cluster.observeForStatus(timeout, Probes.CONFIRM);
        PresentedCertificates members =
                PresentedCertificates.read(cluster.spec(), cluster.etcd(), view, timeout);
        var certificates = new ArrayList<>(members.served());
        certificates.addAll(CertificateValidity.read(cluster.spec(), cluster.pki(), view.at()));

        OwnerRenewal renewal = OwnerRenewal.of(cluster.spec());
        var problems = new ArrayList<CertificateProblem>();
        certificates.forEach(each -> expiry(each, renewal).ifPresent(problems::add));
        view.probes().values().stream()
                .flatMap(probe -> probe.refusal().stream())
                .filter(refusal -> refusal.kind().concernsTls())
                .distinct()
                .forEach(refusal ->
                        problems.add(
                                new CertificateProblem(
                                        true,
                                        refusal.reason(),
                                        Subcommand.CLUSTER_STATUS.on(cluster.name()))));
        return new CertificateService.Report(
                certificates.stream().map(AdoptedCertificates::item).toList(),
                members.unread(),
                problems);
    }

    private static Optional<CertificateProblem> expiry(Usable certificate, OwnerRenewal renewal) {
        if (certificate.invalid().isPresent()) {
            return Optional.of(
                    new CertificateProblem(
                            true,
                            certificate.label() + " " + certificate.invalid().get(),
                            renewal.remedy(certificate)));
        }
        if (certificate.verdict() == RenewalPolicy.Verdict.DUE) {
            return Optional.of(
                    new CertificateProblem(
                            false,
                            certificate.label() + " is due for renewal",
                            renewal.remedy(certificate)));
        }
        return Optional.empty();
    }

    private static CertificateInfo item(Usable certificate) {
        if (certificate.kind() == Kind.CLIENT || certificate.kind() == Kind.CA) {
            return new CertificateInfo(certificate, Optional.empty(), false, false);
        }
        var served =
                new ServedCertificate(
                        ServedCertificate.Match.SAME,
                        certificate.serial(),
                        Optional.of(certificate.notAfter()),
                        "");
        return new CertificateInfo(certificate, Optional.of(served), true, false);
    }
}
