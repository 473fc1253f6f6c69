package dev.quorate.app.status.rules;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.RenewalPolicy;
import dev.quorate.manager.apply.OwnerRenewal;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Reports what the owner of an adopted cluster has to plan for: a new CA, and an upgrade of etcd.
/// `doctor` reports the same findings.
public final class OutlookRules {
    static final List<Rule> ALL = List.of(OutlookRules::all);

    private OutlookRules() {}

    private static List<Condition> all(ClusterFacts facts) {
        return switch (facts.spec()) {
            case ManagedSpec _ -> List.of();
            case AdoptedSpec adopted -> of(facts, adopted);
        };
    }

    private static List<Condition> of(ClusterFacts facts, AdoptedSpec spec) {
        var conditions = new ArrayList<Condition>();
        for (Usable certificate : facts.certificates().all()) {
            if (certificate.kind() == Kind.CA) {
                caExpiring(spec, certificate, facts.now()).ifPresent(conditions::add);
            }
        }
        for (EtcdVersion version : versions(facts.view())) {
            conditions.addAll(notes(version, facts.now()));
        }
        return conditions;
    }

    /// This is no `CertificateExpiring`, because it can last a year, and must not hide that
    /// warning.
    private static Optional<Condition> caExpiring(AdoptedSpec spec, Usable authority, Instant now) {
        Optional<Problem> invalid = authority.invalidAt(now);
        if (invalid.isEmpty() && authority.verdict() != RenewalPolicy.Verdict.DUE) {
            return Optional.empty();
        }
        String message = "the cluster's CA expires at " + Text.time(authority.notAfter());
        if (invalid.isPresent()) {
            message =
                    "Quorate's copy of the CA %s; unless the members have a renewed one, they reject new connections"
                            .formatted(invalid.get());
        }
        return Optional.of(
                Condition.of(Reason.CA_EXPIRING, message)
                        .withRemedy(OwnerRenewal.of(spec).remedy(authority)));
    }

    /// Returns the versions of the members that respond, oldest first.
    public static List<EtcdVersion> versions(ClusterView view) {
        return view.members().stream()
                .flatMap(member -> member.answered().stream())
                .flatMap(status -> EtcdVersion.reported(status.version()).stream())
                .distinct()
                .sorted()
                .toList();
    }

    /// Returns the notes about a version. They have the severity `info`.
    public static List<Condition> notes(EtcdVersion version, Instant now) {
        var notes = new ArrayList<Condition>();
        unknown(version).ifPresent(notes::add);
        endOfSupport(version, now).ifPresent(notes::add);
        defects(version).ifPresent(notes::add);
        return notes;
    }

    private static Optional<Condition> unknown(EtcdVersion version) {
        if (version.known()) {
            return Optional.empty();
        }
        String message =
                "Quorate is not tested with etcd %s: members are not repaired, and backups fail if its snapshot format has changed"
                        .formatted(version.line());
        return Optional.of(
                Condition.of(Reason.VERSION_UNSUPPORTED, version.toString(), message)
                        .withRemedy(Remedy.check("upgrade Quorate")));
    }

    private static Optional<Condition> endOfSupport(EtcdVersion version, Instant now) {
        Optional<LocalDate> end = version.endOfSupport();
        if (end.isEmpty()) {
            return Optional.empty();
        }
        boolean ended = LocalDate.ofInstant(now, ZoneOffset.UTC).isAfter(end.get());
        String message =
                "support for etcd %s %s on %s"
                        .formatted(version.line(), ended ? "ended" : "ends", end.get());
        return Optional.of(
                Condition.of(Reason.VERSION_UNSUPPORTED, version.toString(), message)
                        .withRemedy(Remedy.check("upgrade etcd to the next minor version")));
    }

    private static Optional<Condition> defects(EtcdVersion version) {
        List<String> defects = version.defects();
        if (defects.isEmpty()) {
            return Optional.empty();
        }
        String message =
                "etcd %s has %s: %s"
                        .formatted(
                                version,
                                Text.count(defects.size(), "known defect"),
                                String.join("; ", defects));
        return Optional.of(
                Condition.of(Reason.VERSION_DEFECT, version.toString(), message)
                        .withRemedy(Remedy.check("upgrade etcd to " + version.newestKnownPatch())));
    }
}
