package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;

/// Stops the protection of an adopted cluster. It changes neither the cluster nor its backups.
public final class ForgetService {
    private final Clusters clusters;
    private final InstantSource clock;

    public ForgetService(Clusters clusters, InstantSource clock) {
        this.clusters = clusters;
        this.clock = clock;
    }

    /// Returns whether [#forget] has anything to do.
    public boolean isProtected(AdoptedCluster cluster) throws IOException {
        return cluster.record().state() != State.DESTROYED;
    }

    /// Returns the refusal to forget a managed cluster that no other manager has taken over.
    public static OperatorException stillManaged(ManagedCluster cluster) {
        return ErrorCode.NOT_APPLICABLE.error(
                "cannot forget cluster \"%s\": Quorate manages its members and certificates"
                        .formatted(cluster.name()),
                Remedy.check(
                                "to retire this machine, first take the cluster over on another"
                                        + " one (docs/guide/managers.md)")
                        .or(
                                Subcommand.CLUSTER_DESTROY
                                        .on(cluster.name())
                                        .comment("stop the cluster, and quarantine its data")));
    }

    /// Stops monitoring and backups, and deletes saved credentials. The backups and their signing
    /// key remain.
    public AdoptionOutcome forget(AdoptedCluster cluster, Duration lockTimeout, Caller caller)
            throws IOException, InterruptedException {
        boolean changed = isProtected(cluster);
        var command = "cluster forget " + cluster.name();
        try (var _ = cluster.lockForHandover(command, caller.user(), lockTimeout)) {
            if (changed) {
                cluster.state().write(forgotten(cluster));
                cluster.state()
                        .append(ClusterEvent.of(clock.instant(), "forget", command, caller.user()));
            }
            cluster.state().deleteCredentials();
        }
        return new AdoptionOutcome(cluster.name(), changed);
    }

    /// Returns the record of the cluster once it is forgotten. An unfinished restore needs the
    /// record and the credentials. It can be abandoned only after the operator has started etcd,
    /// whose data then has no known origin.
    private ClusterRecord forgotten(AdoptedCluster cluster)
            throws IOException, InterruptedException {
        ClusterRecord record = cluster.record();
        if (record.state() != State.RESTORING) {
            return record.in(State.DESTROYED);
        }
        if (cluster.observe(Cluster.PROBE_TIMEOUT).voters().stream()
                .noneMatch(MemberView::healthy)) {
            IncompleteLifecycle.requireNotRestoring(record);
        }
        return new ClusterRecord(
                record.format(),
                record.name(),
                record.uid(),
                record.incarnation()
                        .next(
                                clusters.registry().incarnation(record.name()),
                                clock.instant(),
                                /* seenTerm= */ 0),
                // The marks that the abandoned restore left on the nodes no longer count.
                clock.instant(),
                State.DESTROYED,
                "",
                true);
    }
}
