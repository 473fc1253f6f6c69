package dev.quorate.app.doctor;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.host.CheckResult;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.rules.OutlookRules;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.RenewalPolicy;
import dev.quorate.manager.apply.OwnerRenewal;
import dev.quorate.manager.apply.PresentedCertificates;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Checks the CA and the etcd versions of an adopted cluster, as [OutlookRules] does for the
/// status.
final class OutlookCheck {
    private static final String CA = "etcd CA";
    private static final String CA_EXPECTED = "over 10% of lifetime left";
    private static final String VERSION = "etcd version";
    private static final String VERSION_EXPECTED = "supported, no known defect";

    private OutlookCheck() {}

    static List<CheckResult> run(AdoptedCluster cluster) throws IOException, InterruptedException {

        ClusterView view = cluster.observeForStatus(Probes.BRIEF, Probes.CONFIRM);
        var results = new ArrayList<>(versions(cluster.name(), view));
        if (cluster.spec().access().endpoints().getFirst().getScheme().equals("https")) {
            var presented =
                    PresentedCertificates.read(
                            cluster.spec(), cluster.etcd(), view, Probes.CONFIRM);
            results.add(authority(cluster.spec(), presented, view.at()));
        }
        return results;
    }

    private static List<CheckResult> versions(String cluster, ClusterView view) {
        var results = new ArrayList<CheckResult>();
        for (EtcdVersion version : OutlookRules.versions(view)) {
            List<Condition> notes = OutlookRules.notes(version, view.at());
            if (notes.isEmpty()) {
                results.add(CheckResult.ok(VERSION, version.toString(), VERSION_EXPECTED));
            }
            for (Condition note : notes) {
                results.add(
                        new CheckResult(
                                VERSION,
                                CheckStatus.NOTE,
                                note.message(),
                                VERSION_EXPECTED,
                                note.remedy().orElse(Remedy.NONE)));
            }
        }
        if (results.isEmpty()) {
            results.add(
                    new CheckResult(
                            VERSION,
                            CheckStatus.NOTE,
                            "unknown: no member responds",
                            VERSION_EXPECTED,
                            Subcommand.CLUSTER_STATUS.on(cluster)));
        }
        return results;
    }

    private static CheckResult authority(
            AdoptedSpec spec, PresentedCertificates presented, Instant now) {
        Optional<Usable> found = presented.authority();
        if (found.isEmpty()) {
            String cause =
                    presented.served().isEmpty()
                            ? "no member presented a certificate"
                            : "the spec has no caFile with the issuer of the members' certificates";
            return new CheckResult(
                    CA,
                    CheckStatus.NOTE,
                    "unknown: " + cause,
                    CA_EXPECTED,
                    Subcommand.CERTS_STATUS.on(spec.name()));
        }
        Usable authority = found.get();
        Remedy renew = OwnerRenewal.of(spec).remedy(authority);
        Optional<Problem> invalid = authority.invalidAt(now);
        if (invalid.isPresent()) {
            return new CheckResult(
                    CA, CheckStatus.FAILED, invalid.get().text(), CA_EXPECTED, renew);
        }
        String expiry = "expires at " + Text.time(authority.notAfter());
        if (authority.verdict() == RenewalPolicy.Verdict.DUE) {
            return new CheckResult(CA, CheckStatus.WARNING, expiry, CA_EXPECTED, renew);
        }
        return CheckResult.ok(CA, expiry, CA_EXPECTED);
    }
}
