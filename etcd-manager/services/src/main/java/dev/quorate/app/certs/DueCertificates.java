package dev.quorate.app.certs;

import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Unusable;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.RenewalPolicy.Verdict;
import dev.quorate.certs.SerialNumbers;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.Intent.Renew.Due;

import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Selects the certificates to renew, in order, with the reason for each.
final class DueCertificates {
    private DueCertificates() {}

    /// @param endpoints the endpoints of the members to consider
    /// @param all whether to include certificates that are not due
    /// @param withOwn whether to consider Quorate's client certificate
    static Intent.Renew of(
            ManagedCluster cluster,
            Instant now,
            List<TlsEndpoint> endpoints,
            boolean all,
            boolean withOwn)
            throws IOException, InterruptedException {
        var statuses = CertificateStatus.of(cluster.pki(), now);
        var extraNames = cluster.spec().tls().extraNames();
        var due = new LinkedHashMap<Placement, String>();
        // These come first, so that a member that keeps its old certificate stops the renewal
        // before the failure can spread.
        for (var endpoint : outdatedServers(cluster, statuses, endpoints)) {
            due.put(endpoint.placement(), "its host does not serve the current certificate");
        }
        for (var endpoint : endpoints) {
            reason(statuses, endpoint.kind(), endpoint.member(), all, extraNames)
                    .ifPresent(reason -> due.putIfAbsent(endpoint.placement(), reason));
        }
        Optional<Due> own = Optional.empty();
        if (withOwn) {
            own =
                    reason(statuses, Kind.CLIENT, ClusterPki.OWN_CLIENT, all, extraNames)
                            .map(reason -> new Due(Optional.empty(), reason));
        }
        return new Intent.Renew(
                Stream.concat(
                                due.entrySet().stream()
                                        .map(each ->
                                                new Due(
                                                        Optional.of(each.getKey()),
                                                        each.getValue())),
                                own.stream())
                        .toList());
    }

    /// Returns the members on servers that did not receive the certificates in the state directory.
    /// Local members read them from there.
    private static List<TlsEndpoint> outdatedServers(
            ManagedCluster cluster, List<CertificateStatus> statuses, List<TlsEndpoint> endpoints)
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
        return CertificateService.handshakes(cluster, servers, Cluster.PROBE_TIMEOUT)
                .entrySet()
                .stream()
                .filter(entry ->
                        entry.getValue()
                                .served()
                                .map(SerialNumbers::of)
                                .filter(serial -> !issued.contains(serial))
                                .isPresent())
                .map(Map.Entry::getKey)
                .toList();
    }

    /// Returns whether a server certificate has other extra names than the spec. They follow the
    /// host's address and, if the CA permits it, `localhost`.
    static boolean namesDiffer(CertificateStatus status, List<String> extraNames) {
        if (!(status instanceof Usable usable) || usable.kind() != Kind.SERVER) {
            return false;
        }
        Set<String> issued =
                usable.names().stream().skip(1).collect(Collectors.toCollection(HashSet::new));
        Set<String> wanted =
                extraNames.stream()
                        .map(name -> AlternativeName.parse(name).toString())
                        .collect(Collectors.toCollection(HashSet::new));
        issued.remove(ClusterPki.LOCALHOST.toString());
        wanted.remove(ClusterPki.LOCALHOST.toString());
        return !issued.equals(wanted);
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
            return usable.invalid().map(Problem::text);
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
