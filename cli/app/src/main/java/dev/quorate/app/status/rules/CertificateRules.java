package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Reports certificates that break connections now or soon.
final class CertificateRules {
    static final List<Rule> ALL =
            List.of(
                    Rule.single(CertificateRules::invalid),
                    Rule.single(CertificateRules::expiring),
                    Rule.single(CertificateRules::rotationIncomplete));

    private CertificateRules() {}

    static Optional<Condition> invalid(ClusterFacts facts) {
        return otherAuthorities(facts).or(() -> outsideValidity(facts));
    }

    private static Optional<Condition> outsideValidity(ClusterFacts facts) {
        return CertificateValidity.check(
                        facts.spec(), facts.certificates().all(), facts.view(), facts.now())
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

    /// A member that has missed the new CAs may look unresponsive, and no repair helps it.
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
        Optional<Usable> first =
                facts.certificates().all().stream().min(Comparator.comparing(Usable::notAfter));
        if (first.isEmpty() || invalid(facts).isPresent()) {
            return Optional.empty();
        }
        if (facts.can(Capability.ISSUE_CERTIFICATES)) {
            return renewalOverdue(
                    facts.spec().requireManaged(), first.get().notAfter(), facts.now());
        }
        return ownerMustRenew(facts.spec(), first.get());
    }

    /// Warns when a quarter of the lifetime is left. The daemon renews at one third, so the renewal
    /// is overdue by then.
    private static Optional<Condition> renewalOverdue(
            ManagedSpec spec, Instant expiry, Instant now) {
        var overdue = expiry.minus(spec.tls().leafValidity().dividedBy(4));
        if (!now.isAfter(overdue)) {
            return Optional.empty();
        }
        var message =
                "a certificate %s at %s"
                        .formatted(expiry.isAfter(now) ? "expires" : "expired", Text.time(expiry));
        return Optional.of(
                Condition.of(Reason.CERTIFICATE_EXPIRING, message)
                        .withRemedy(Subcommand.CERTS_STATUS.on(spec.name())));
    }

    /// Warns in the last tenth of the lifetime. Owners renew earlier: kubeadm's certificates last a
    /// year, and k3s renews its own 90 days before they expire.
    private static Optional<Condition> ownerMustRenew(ClusterSpec spec, Usable client) {
        if (client.remaining()
                        .compareTo(
                                Duration.between(client.notBefore(), client.notAfter())
                                        .dividedBy(10))
                > 0) {
            return Optional.empty();
        }
        var file = spec.requireExternal().client().orElseThrow().certFile();
        var condition =
                Condition.of(
                        Reason.CERTIFICATE_EXPIRING,
                        "client certificate %s expires at %s; renew it with the tool that issued it"
                                .formatted(file, Text.time(client.notAfter())));
        return Optional.of(
                spec.requireExternal()
                        .refreshCommand(spec.name())
                        .map(condition::withRemedy)
                        .orElse(condition));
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
