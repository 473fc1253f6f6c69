package dev.quorate.app.status;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.AppContext;
import dev.quorate.app.certs.RenewalPlan;
import dev.quorate.app.certs.TlsEndpoint;
import dev.quorate.backup.format.LineageId;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.cli.cluster.StatusView;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/// Puts together what `cluster status` and `cluster list` show.
public final class StatusService {
    private StatusService() {}

    public static StatusView of(Cluster cluster, Duration deadline)
            throws IOException, InterruptedException {
        AppContext.requireNotDestroyed(cluster);
        var seen = cluster.state().appliedIndexes();
        var view = cluster.observe(deadline);
        var expiry = CertificateStatus.earliestExpiry(cluster.pki());
        // The whole journal is read for it, so only where something is wrong.
        var history =
                Health.of(view, cluster.spec().members()) == Health.HEALTHY
                        ? Optional.<ClusterHistory>empty()
                        : Optional.of(cluster.history(new Intent.Repair(), seen));
        return new StatusView(
                cluster.name(),
                view,
                cluster.spec().members(),
                lineage(cluster, view),
                cluster.state().locks().holder(Role.OPERATION),
                expiry.map(Text::time).orElse(""),
                RecoveryStatus.of(cluster, view.at()),
                new RemediationStatus(
                        cluster.daemon(),
                        cluster.state().orders(),
                        cluster.state().watchNote(),
                        history.map(known -> known.vigil().stopped()).orElse(Set.of())),
                IncompleteLifecycle.of(cluster).map(Refuse::remedy),
                history.isPresent()
                        ? healing(cluster, view, history.get(), expiry)
                        : renewal(cluster, view.at(), expiry));
    }

    /// What the daemon says where it does nothing, whether one runs or not. Without certificates
    /// nothing else helps.
    private static Optional<String> healing(
            Cluster cluster, ClusterView view, ClusterHistory history, Optional<Instant> expiry)
            throws IOException, InterruptedException {
        if (expiry.filter(end -> !end.isAfter(view.at())).isPresent()
                && renewable(cluster, view.at())) {
            return Optional.of("quorate certs renew -c " + cluster.name());
        }
        var preview = PlanPreview.of(cluster.spec(), view, history, view.at());
        // A record that is only brought up to date helps nobody.
        return preview.steps().stream().allMatch(next -> next.step() instanceof RecordMemberId)
                        && preview.end() instanceof Refuse refuse
                        && refuse.code() != ErrorCode.PAUSED
                ? Optional.of(refuse.remedy())
                : Optional.empty();
    }

    /// With an expired certificate a member serves nobody, whatever else is done, and to renew it
    /// takes no quorum. Those of other clients are not ours to renew.
    private static boolean renewable(Cluster cluster, Instant now)
            throws IOException, InterruptedException {
        try {
            return !RenewalPlan.of(
                            CertificateStatus.of(cluster.pki(), now),
                            TlsEndpoint.of(cluster, _ -> {}),
                            false,
                            true)
                    .isEmpty();
        } catch (OperatorException _) {
            // An authority is unusable: the renewal says which, and what to do about it.
            return true;
        }
    }

    /// The daemon renews what has less than a third of its life left.
    private static Optional<String> renewal(Cluster cluster, Instant now, Optional<Instant> expiry)
            throws IOException {
        var late = now.plus(cluster.spec().tls().leafValidity().dividedBy(4));
        return expiry.filter(end -> end.isBefore(late))
                .map(_ -> "quorate certs status -c " + cluster.name());
    }

    /// As backups carry it. While no member answers, the records on the hosts still tell the
    /// cluster's id.
    private static String lineage(Cluster cluster, ClusterView view)
            throws IOException, InterruptedException {
        var told = view.membership().map(Membership::clusterId);
        var id = told.isPresent() ? told : recorded(cluster);
        return id.isPresent() ? LineageId.of(id.get(), cluster.record().incarnation()).text() : "";
    }

    private static Optional<Long> recorded(Cluster cluster)
            throws IOException, InterruptedException {
        var uid = cluster.record().uid();
        for (var host : cluster.spec().hosts()) {
            try {
                var id =
                        cluster.hosts()
                                .inspect(host, AppContext.PROBE_TIMEOUT)
                                .flatMap(HostFacts::identity)
                                .filter(identity -> identity.clusterUid().equals(uid))
                                .flatMap(IdentityRecord::clusterId);
                if (id.isPresent()) {
                    return id;
                }
            } catch (IOException unreadable) {
                // Another host may tell.
            }
        }
        return Optional.empty();
    }
}
