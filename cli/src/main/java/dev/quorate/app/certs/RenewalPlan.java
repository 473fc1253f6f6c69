package dev.quorate.app.certs;

import dev.quorate.Text;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Unusable;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.RenewalPolicy.Verdict;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// Lists the certificates to renew, in order, with the reason for each.
///
/// @param own the reason to renew Quorate's client certificate; empty if it is not renewed
public record RenewalPlan(List<MemberRenewal> members, Optional<String> own) {
    static final String OWN_CERTIFICATE = "Quorate's client certificate";

    /// A member whose peer and server certificates are renewed.
    public record MemberRenewal(String member, String reason) {}

    /// A step that has not run.
    public record PlannedStep(String step, String reason) {}

    /// The result of a dry run. It has the fields of other dry runs, so `operation` is always
    /// empty.
    public record Preview(
            Optional<String> operation, String cluster, List<PlannedStep> steps, String end) {}

    /// Plans a renewal.
    ///
    /// @param endpoints the endpoints of the members to consider
    /// @param all whether to include certificates that are not due
    /// @param withOwn whether to consider Quorate's client certificate
    public static RenewalPlan of(
            List<CertificateStatus> statuses,
            List<TlsEndpoint> endpoints,
            boolean all,
            boolean withOwn) {
        var members = new ArrayList<MemberRenewal>();
        for (var member : endpoints.stream().map(TlsEndpoint::member).distinct().toList()) {
            endpoints.stream()
                    .filter(endpoint -> endpoint.member().equals(member))
                    .flatMap(endpoint -> reason(statuses, endpoint.kind(), member, all).stream())
                    .findFirst()
                    .ifPresent(reason -> members.add(new MemberRenewal(member, reason)));
        }
        return new RenewalPlan(
                members,
                withOwn
                        ? reason(statuses, Kind.CLIENT, ClusterPki.OWN_CLIENT, all)
                        : Optional.empty());
    }

    /// Splits this plan into one plan per member, followed by one for Quorate's client certificate.
    List<RenewalPlan> split() {
        return Stream.concat(
                        members.stream()
                                .map(member -> new RenewalPlan(List.of(member), Optional.empty())),
                        own.stream().map(reason -> new RenewalPlan(List.of(), Optional.of(reason))))
                .toList();
    }

    static String certificatesOf(String member) {
        return "the certificates of " + member;
    }

    public List<PlannedStep> steps() {
        return Stream.concat(
                        members.stream()
                                .map(renewal ->
                                        new PlannedStep(
                                                "renew " + certificatesOf(renewal.member()),
                                                renewal.reason())),
                        own.stream()
                                .map(reason -> new PlannedStep("renew " + OWN_CERTIFICATE, reason)))
                .toList();
    }

    /// Returns this plan as the result of a dry run.
    public Preview preview(String cluster, boolean all) {
        return new Preview(
                Optional.empty(),
                cluster,
                steps(),
                all ? "no other certificates to renew" : "no other certificate is due");
    }

    boolean includes(String member) {
        return members.stream().anyMatch(renewal -> renewal.member().equals(member));
    }

    public boolean isEmpty() {
        return members.isEmpty() && own.isEmpty();
    }

    private static Optional<String> reason(
            List<CertificateStatus> statuses, Kind kind, String owner, boolean all) {
        var label = kind.name().toLowerCase(Locale.ROOT) + " certificate ";
        var found =
                statuses.stream()
                        .filter(status -> status.kind() == kind && status.owner().equals(owner))
                        .findFirst();
        if (found.isEmpty()) {
            return Optional.of(label + "is missing");
        }
        return switch (found.get()) {
            case Unusable unusable -> Optional.of(label + "is unusable: " + unusable.problem());
            case Usable usable -> reason(usable, all).map(reason -> label + reason);
        };
    }

    private static Optional<String> reason(Usable usable, boolean all) {
        if (CertificateInfo.expired(usable)) {
            return Optional.of("has expired");
        }
        if (usable.verdict() == Verdict.DUE) {
            return Optional.of("expires in %s".formatted(Text.age(usable.remaining())));
        }
        return all
                ? Optional.of(
                        "expires in %s, renewal requested with --all"
                                .formatted(Text.age(usable.remaining())))
                : Optional.empty();
    }
}
