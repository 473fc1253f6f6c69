package dev.quorate.app.certs;

import dev.quorate.certs.CertificateStatus;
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

/// Renews what is due without being asked: the certificates of one member at a time, so that a
/// command never waits for more than that.
public record AutomaticRenewal(InstantSource clock) implements CertificateRenewer {
    private static final Logger LOG = LoggerFactory.getLogger(AutomaticRenewal.class);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @Override
    public void renew(Cluster cluster) throws IOException, InterruptedException {
        var listeners = listeners(cluster);
        var statuses = CertificateStatus.of(cluster.pki(), clock.instant());
        var plan = RenewalPlan.of(statuses, listeners, false, true);
        for (var one : plan.oneByOne()) {
            requireOthersProven(cluster, plan, listeners);
            renew(cluster, one);
        }
    }

    /// But for those of members that a person wants to be left alone.
    private List<TlsEndpoint> listeners(Cluster cluster) throws IOException, InterruptedException {
        var orders = cluster.state().orders();
        var now = clock.instant();
        return TlsEndpoint.of(
                        cluster,
                        sentence ->
                                LOG.atWarn().addKeyValue("cluster", cluster.name()).log(sentence))
                .stream()
                .filter(one -> !orders.maintains(one.identity().member(), now))
                .toList();
    }

    /// What was renewed before and is not served is for a person to look at, before the next member
    /// may fare as badly.
    private static void requireOthersProven(
            Cluster cluster, RenewalPlan plan, List<TlsEndpoint> listeners)
            throws IOException, InterruptedException {
        new ServedCertificateCheck(cluster)
                .requireOwn(
                        listeners.stream().filter(one -> !plan.concerns(one.member())).toList());
    }

    private void renew(Cluster cluster, RenewalPlan one) throws IOException, InterruptedException {
        var command =
                "certs renew -c "
                        + cluster.name()
                        + one.members().stream()
                                .map(member -> " --member " + member.member())
                                .collect(Collectors.joining());
        try (var hold =
                cluster.state()
                        .locks()
                        .takeYielding(Role.OPERATION, command, ClusterReconciler.PERSON)) {
            var _ =
                    CertificateRenewal.carryOut(
                            one,
                            cluster,
                            hold,
                            new CertificateRenewal.Request(
                                    command, ClusterReconciler.PERSON, TIMEOUT),
                            line ->
                                    LOG.atInfo()
                                            .addKeyValue("cluster", cluster.name())
                                            .log(line.strip()),
                            clock);
        }
    }
}
