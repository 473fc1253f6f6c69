package dev.quorate.app.certs;

import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.LockManager.Role;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Collectors;

/// Renews due certificates for the daemon. Takes the lock for one member at a time, so that an
/// operator's command waits for at most one renewal.
public record AutomaticRenewal(InstantSource clock) {
    private static final Logger LOG = LoggerFactory.getLogger(AutomaticRenewal.class);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /// @throws OperatorException if a member does not serve its new certificate, or another
    ///   operation holds the lock
    public void renew(Cluster cluster) throws IOException, InterruptedException {
        var endpoints = endpoints(cluster);
        var plan = RenewalPlan.of(cluster, clock.instant(), endpoints, false, true);
        for (var step : plan.split()) {
            requireOthersVerified(cluster, plan, endpoints);
            renew(cluster, step);
        }
    }

    /// Returns the endpoints of all members that are not in maintenance.
    private List<TlsEndpoint> endpoints(Cluster cluster) throws IOException, InterruptedException {
        var orders = cluster.state().suspensions();
        var now = clock.instant();
        return TlsEndpoint.of(
                        cluster,
                        warning -> LOG.atWarn().addKeyValue("cluster", cluster.name()).log(warning))
                .stream()
                .filter(endpoint -> !orders.inMaintenance(endpoint.identity().member(), now))
                .toList();
    }

    /// Stops if another member does not serve its certificate. An operator must investigate before
    /// the same failure can spread to the next member.
    private static void requireOthersVerified(
            Cluster cluster, RenewalPlan plan, List<TlsEndpoint> endpoints)
            throws IOException, InterruptedException {
        new ServedCertificateCheck(cluster)
                .requireCurrent(
                        endpoints.stream()
                                .filter(endpoint -> !plan.includes(endpoint.member()))
                                .toList());
    }

    private void renew(Cluster cluster, RenewalPlan plan) throws IOException, InterruptedException {
        var command =
                "certs renew -c "
                        + cluster.name()
                        + plan.members().stream()
                                .map(member -> " --member " + member.member())
                                .collect(Collectors.joining());
        try (var lock =
                cluster.state()
                        .locks()
                        .takeYielding(Role.OPERATION, command, ClusterReconciler.USER)) {
            var _ =
                    CertificateRenewal.run(
                            plan,
                            cluster,
                            lock,
                            new CertificateRenewal.Request(
                                    command, ClusterReconciler.USER, TIMEOUT),
                            line ->
                                    LOG.atInfo()
                                            .addKeyValue("cluster", cluster.name())
                                            .log(line.strip()),
                            clock);
        }
    }
}
