package dev.quorate.app.certs;

import dev.quorate.Text;
import dev.quorate.app.AppContext;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Unusable;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.RenewalPolicy.Verdict;
import dev.quorate.certs.SerialNumbers;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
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
            Cluster cluster, Instant now, List<TlsEndpoint> endpoints, boolean all, boolean withOwn)
            throws IOException, InterruptedException {
        var statuses = CertificateStatus.of(cluster.pki(), now);
        var extraNames = cluster.managedSpec().tls().extraNames();
        var members = new ArrayList<MemberRenewal>();
        // These come first, so that a member that keeps its old certificate stops the renewal
        // before the failure can spread.
        var outdated = outdatedServers(cluster, statuses, endpoints);
        outdated.forEach(member ->
                members.add(
                        new MemberRenewal(
                                member, "its host does not serve the current certificate")));
        for (var member : endpoints.stream().map(TlsEndpoint::member).distinct().toList()) {
            endpoints.stream()
                    .filter(endpoint ->
                            endpoint.member().equals(member) && !outdated.contains(member))
                    .flatMap(endpoint ->
                            reason(statuses, endpoint.kind(), member, all, extraNames).stream())
                    .findFirst()
                    .ifPresent(reason -> members.add(new MemberRenewal(member, reason)));
        }
        return new RenewalPlan(
                members,
                withOwn
                        ? reason(statuses, Kind.CLIENT, ClusterPki.OWN_CLIENT, all, extraNames)
                        : Optional.empty());
    }

    /// Returns the members on servers that did not receive the certificates in the state directory.
    /// Local members read them from there.
    private static List<String> outdatedServers(
            Cluster cluster, List<CertificateStatus> statuses, List<TlsEndpoint> endpoints)
            throws IOException, InterruptedException {
        var servers =
                endpoints.stream()
                        .filter(each -> !each.host().local() && each.kind() == Kind.SERVER)
                        .toList();
        var issued =
                statuses.stream()
                        .flatMap(status ->
                                status instanceof Usable usable
                                        ? Stream.of(usable.serial())
                                        : Stream.empty())
                        .toList();
        return CertificateService.handshakes(cluster, servers, AppContext.PROBE_TIMEOUT)
                .entrySet()
                .stream()
                .filter(entry ->
                        entry.getValue()
                                .served()
                                .map(SerialNumbers::of)
                                .filter(serial -> !issued.contains(serial))
                                .isPresent())
                .map(entry -> entry.getKey().member())
                .toList();
    }

    /// Returns whether a server certificate has other extra names than the spec. They follow the
    /// host's address and `localhost`.
    static boolean namesDiffer(CertificateStatus status, List<String> extraNames) {
        return status instanceof Usable usable
                && usable.kind() == Kind.SERVER
                && !usable.names().stream()
                        .skip(2)
                        .collect(Collectors.toSet())
                        .equals(
                                extraNames.stream()
                                        .map(name -> AlternativeName.parse(name).toString())
                                        .collect(Collectors.toSet()));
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
            List<CertificateStatus> statuses,
            Kind kind,
            String owner,
            boolean all,
            List<String> extraNames) {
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
            case Usable usable when namesDiffer(usable, extraNames) ->
                    Optional.of(label + "does not match tls.extraNames");
            case Usable usable -> reason(usable, all).map(reason -> label + reason);
        };
    }

    private static Optional<String> reason(Usable usable, boolean all) {
        if (usable.invalid().isPresent()) {
            return usable.invalid();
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
