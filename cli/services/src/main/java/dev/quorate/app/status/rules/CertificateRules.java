package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.Warning;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterCas;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.RenewalPolicy;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.apply.OwnerRenewal;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Reports certificates that break connections now or soon.
final class CertificateRules {
    static final List<Rule> ALL =
            List.of(
                    Rule.single(CertificateRules::invalid),
                    Rule.single(CertificateRules::expiring),
                    Rule.single(CertificateRules::companyCaExpiring),
                    Rule.single(CertificateRules::caKeyShared),
                    Rule.single(CertificateRules::rotationIncomplete));

    private CertificateRules() {}

    static Optional<Condition> invalid(ClusterFacts facts) {
        return switch (facts.spec()) {
            case ManagedSpec _ ->
                    otherAuthorities(facts)
                            .or(() -> outsideValidity(facts, facts.certificates().all()));
            case AdoptedSpec adopted -> invalidOfOwner(facts, adopted);
        };
    }

    private static Optional<Condition> outsideValidity(ClusterFacts facts, List<Usable> stored) {
        return CertificateValidity.check(facts.spec(), stored, facts.view(), facts.now())
                .map(found ->
                        Condition.of(Reason.CERTIFICATE_INVALID, found.problem())
                                .withRemedy(found.remedy()));
    }

    /// Reports the members that still have the CAs that a takeover has replaced.
    private static Optional<Condition> otherAuthorities(ClusterFacts facts) {
        boolean rejected =
                facts.view().hosts().stream()
                        .filter(host -> host.owned() && host.running())
                        .anyMatch(host -> host.probe().handshakeFailed());
        if (!rejected || facts.certificates().rotation() != Phase.FINISHING) {
            return Optional.empty();
        }
        return Optional.of(
                Condition.of(
                                Reason.CERTIFICATE_INVALID,
                                "TLS connections fail: not every member has the new CAs")
                        .withRemedy(Phase.FINISHING.nextCommand(facts.name())));
    }

    /// Returns the command that finishes a CA rotation, if a running member is silent. A member
    /// that has missed the new CAs may look unresponsive, and no repair helps it.
    static Optional<Remedy> beforeOtherRemedies(ClusterFacts facts) {
        boolean silent =
                facts.view().hosts().stream()
                        .anyMatch(host ->
                                host.owned()
                                        && !host.superseded()
                                        && host.running()
                                        && host.answered().isEmpty());
        if (!silent
                || facts.certificates().rotation() != Phase.FINISHING
                || !facts.view().quorum().held()
                || facts.manager().conflict().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(Phase.FINISHING.nextCommand(facts.name()));
    }

    static Optional<Condition> expiring(ClusterFacts facts) {
        if (facts.certificates().all().isEmpty() || invalid(facts).isPresent()) {
            return Optional.empty();
        }
        return switch (facts.spec()) {
            case ManagedSpec managed -> renewalOverdue(facts, managed);
            case AdoptedSpec adopted -> ownerMustRenew(facts, adopted);
        };
    }

    /// Warns when a quarter of the lifetime is left. The daemon renews at one third, so the renewal
    /// is overdue by then.
    private static Optional<Condition> renewalOverdue(ClusterFacts facts, ManagedSpec spec) {
        Instant limit = facts.now().plus(spec.tls().leafValidity().dividedBy(4));
        List<Usable> overdue =
                facts.certificates().all().stream()
                        .filter(each -> each.notAfter().isBefore(limit))
                        .sorted(Comparator.comparing(Usable::notAfter))
                        .toList();
        if (overdue.isEmpty()) {
            return Optional.empty();
        }
        Usable first = overdue.getFirst();
        String verb = first.notAfter().isAfter(facts.now()) ? "expires" : "expired";
        String message = "%s %s at %s".formatted(first.label(), verb, Text.time(first.notAfter()));
        if (facts.manager().suspensions().pause().isPresent()
                && overdue.stream().anyMatch(CertificateRules::renewedByDaemon)) {
            message += "; the daemon renews no certificates while automatic repair is paused";
        }
        Remedy remedy =
                overdue.stream().map(each -> renewal(each, facts)).collect(Remedy.inOrder());
        return Optional.of(Condition.of(Reason.CERTIFICATE_EXPIRING, message).withRemedy(remedy));
    }

    private static boolean renewedByDaemon(Usable certificate) {
        return switch (certificate.kind()) {
            case CA -> false;
            case PEER, SERVER -> true;
            case CLIENT -> certificate.owner().equals(ClusterPki.OWN_CLIENT);
        };
    }

    private static Remedy renewal(Usable certificate, ClusterFacts facts) {
        String cluster = facts.name();
        boolean endsWithCa =
                facts.certificates().all().stream()
                        .filter(each -> each.kind() == CertificateStatus.Kind.CA)
                        .anyMatch(ca -> !ca.notAfter().isAfter(certificate.notAfter()));
        if (endsWithCa) {
            // A renewal does not help. This command prints the steps of a CA rotation.
            return Subcommand.CERTS_STATUS.on(cluster);
        }
        if (renewedByDaemon(certificate)) {
            return Subcommand.CERTS_RENEW.on(cluster);
        }
        return Subcommand.CERTS_ISSUE.on(cluster).with(certificate.owner());
    }

    /// Reports invalid certificates of an adopted cluster. Open connections outlive a certificate,
    /// so a member with an expired one may still look healthy.
    private static Optional<Condition> invalidOfOwner(ClusterFacts facts, AdoptedSpec spec) {
        List<Usable> invalid =
                facts.certificates().all().stream()
                        // OutlookRules reports the CA, of which only a copy is known.
                        .filter(each -> each.kind() != CertificateStatus.Kind.CA)
                        .filter(each -> each.invalidAt(facts.now()).isPresent())
                        .toList();
        OwnerRenewal renewal = OwnerRenewal.of(spec);
        Optional<Condition> failing =
                outsideValidity(
                        facts,
                        invalid.stream()
                                .filter(each -> each.kind() == CertificateStatus.Kind.CLIENT)
                                .toList());
        if (failing.isPresent()) {
            Remedy commands =
                    invalid.stream()
                            .flatMap(each -> renewal.command(each).stream())
                            .collect(Remedy.inOrder());
            return Optional.of(
                    failing.get()
                            .withRemedy(commands.then(failing.get().remedy().orElse(Remedy.NONE))));
        }
        if (invalid.isEmpty()) {
            return Optional.empty();
        }
        Usable first = invalid.getFirst();
        String message =
                "new TLS connections fail: %s %s"
                        .formatted(first.label(), first.invalidAt(facts.now()).orElseThrow());
        return Optional.of(
                Condition.of(Reason.CERTIFICATE_INVALID, message)
                        .withRemedy(
                                invalid.stream().map(renewal::remedy).collect(Remedy.inOrder())));
    }

    private static Optional<Condition> ownerMustRenew(ClusterFacts facts, AdoptedSpec spec) {
        List<Usable> due =
                facts.certificates().all().stream()
                        .filter(each -> each.kind() != CertificateStatus.Kind.CA)
                        .filter(each -> each.verdict() == RenewalPolicy.Verdict.DUE)
                        .sorted(Comparator.comparing(Usable::notAfter))
                        .toList();
        if (due.isEmpty()) {
            return Optional.empty();
        }
        Usable first = due.getFirst();
        String label = first.label();
        if (first.kind() == CertificateStatus.Kind.CLIENT) {
            label = "client certificate " + spec.access().client().orElseThrow().certFile();
        }
        String message = "%s expires at %s".formatted(label, Text.time(first.notAfter()));
        Remedy remedy = due.stream().map(OwnerRenewal.of(spec)::remedy).collect(Remedy.inOrder());
        if (due.size() > 1) {
            message += " (%d certificates are due for renewal)".formatted(due.size());
            remedy = remedy.then(Subcommand.CERTS_STATUS.on(facts.name()));
        }
        return Optional.of(Condition.of(Reason.CERTIFICATE_EXPIRING, message).withRemedy(remedy));
    }

    private static Optional<Condition> companyCaExpiring(ClusterFacts facts) {
        return ofCas(facts, Reason.CA_EXPIRING, cas -> cas.expiryWarning(facts.now()));
    }

    private static Optional<Condition> caKeyShared(ClusterFacts facts) {
        return ofCas(facts, Reason.CA_KEY_SHARED, ClusterCas::sharedKeyWarning);
    }

    private static Optional<Condition> ofCas(
            ClusterFacts facts, Reason reason, Function<ClusterCas, Optional<Warning>> check) {
        Optional<ClusterCas> cas = facts.certificates().cas();
        Phase phase = facts.certificates().rotation();
        return cas.flatMap(check)
                .map(warning ->
                        Condition.of(reason, warning.text())
                                .withRemedy(cas.orElseThrow().replacement(phase, facts.name())));
    }

    static Optional<Condition> rotationIncomplete(ClusterFacts facts) {
        Phase phase = facts.certificates().rotation();
        if (phase == Phase.NONE) {
            return Optional.empty();
        }
        String when = phase == Phase.STARTED ? "once every client trusts the new CA" : "";
        return Optional.of(
                Condition.of(Reason.CA_ROTATION_INCOMPLETE, phase.describe())
                        .withRemedy(phase.nextCommand(facts.name()).comment(when)));
    }
}
