package dev.quorate.app.certs;

import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.LoggingOperationListener;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.LockManager.Role;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Renews due certificates for the daemon. Takes the lock for one member at a time, so that an
/// operator's command waits for at most one renewal.
public record AutomaticRenewal(InstantSource clock) {
    private static final Logger LOG = LoggerFactory.getLogger(AutomaticRenewal.class);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /// @throws OperatorException if a member does not serve its new certificate, or another
    ///   operation holds the lock
    public void renew(ManagedCluster cluster) throws IOException, InterruptedException {
        var endpoints = endpoints(cluster);
        var due = DueCertificates.of(cluster, clock.instant(), endpoints, false, true).due();
        var members = due.stream().flatMap(each -> each.member().stream()).toList();
        var others =
                endpoints.stream().filter(each -> !members.contains(each.placement())).toList();
        for (var next : due) {
            // An operator must investigate before the same failure can spread to the next member.
            new ServedCertificateCheck(cluster).requireCurrent(others);
            renew(cluster, next);
        }
    }

    /// Returns the endpoints of all members that are not in maintenance.
    private List<TlsEndpoint> endpoints(ManagedCluster cluster)
            throws IOException, InterruptedException {
        var orders = cluster.state().suspensions();
        var now = clock.instant();
        var skipped = new ArrayList<String>();
        var all = TlsEndpoint.of(cluster, skipped);
        skipped.forEach(host -> LOG.atWarn().addKeyValue("cluster", cluster.name()).log(host));
        return all.stream()
                .filter(endpoint -> !orders.inMaintenance(endpoint.member(), now))
                .toList();
    }

    private static void renew(ManagedCluster cluster, Intent.Renew.Due due)
            throws IOException, InterruptedException {
        var command =
                "certs renew -c "
                        + cluster.name()
                        + due.member().map(at -> " --member " + at.member()).orElse("");
        var request =
                new Cluster.Request(
                        new Intent.Renew(List.of(due)), command, ClusterReconciler.USER, TIMEOUT);
        try (var lock =
                cluster.state().locks().takeYielding(Role.OPERATION, command, request.user())) {
            var _ =
                    cluster.context()
                            .renew(
                                    request,
                                    lock,
                                    new RenewalExecutor(cluster, lock),
                                    new LoggingOperationListener(cluster.name()));
        }
    }
}
