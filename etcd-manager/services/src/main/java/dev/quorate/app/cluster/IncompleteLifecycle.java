package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterContext;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.util.Optional;

/// Explains a cluster whose creation, restore or destruction did not finish. The usual advice for
/// lost data would be misleading for such a cluster.
public final class IncompleteLifecycle {
    private IncompleteLifecycle() {}

    public static Optional<Refuse> of(Cluster cluster) throws IOException {
        var bootstrap = unfinishedBootstrap(cluster);
        return bootstrap.isPresent() ? bootstrap : unfinishedDestroy(cluster);
    }

    /// Updates the record of an adopted cluster with the progress of a restore on its hosts.
    public static void catchUp(Cluster cluster) throws IOException, InterruptedException {
        if (cluster instanceof AdoptedCluster adopted) {
            adopted.catchUp();
        }
    }

    /// Like [#requireNotRestoring], but first checks whether the restore has finished.
    public static void requireRestored(Cluster cluster) throws IOException, InterruptedException {
        if (cluster.record().state() == State.RESTORING) {
            catchUp(cluster);
            var _ = cluster.observe(Cluster.PROBE_TIMEOUT);
            requireNotRestoring(cluster.record());
        }
    }

    /// Refuses during an unfinished in-place restore. The record already names the new incarnation,
    /// but the members that respond may still have the old data.
    public static void requireNotRestoring(ClusterRecord record) {
        if (record.state() == State.RESTORING) {
            throw ClusterContext.unfinishedRestore(record).error();
        }
    }

    /// Detects an unfinished creation or restore. The members have no data yet, or only unverified
    /// data.
    public static Optional<Refuse> unfinishedBootstrap(Cluster cluster) throws IOException {
        if (cluster.record().state() == State.RESTORING) {
            return Optional.of(ClusterContext.unfinishedRestore(cluster.record()));
        }
        if (cluster.record().state() != State.BOOTSTRAPPING) {
            return Optional.empty();
        }
        return Optional.of(
                new Refuse(
                        ErrorCode.UNFINISHED,
                        "the %s of cluster \"%s\" has not finished"
                                .formatted(
                                        cluster.record().origin().isEmpty()
                                                ? "creation"
                                                : "restore",
                                        cluster.name()),
                        resumeCommand(cluster)
                                .comment("resume it")
                                .or(
                                        Subcommand.CLUSTER_DESTROY
                                                .on(cluster.name())
                                                .comment(
                                                        "abandon it, if the cluster is not"
                                                                + " wanted"))));
    }

    /// Detects an unfinished destroy. The daemon no longer repairs such a cluster.
    public static Optional<Refuse> unfinishedDestroy(Cluster cluster) throws IOException {
        return cluster.record().state() == State.DESTROYING
                ? Optional.of(
                        new Refuse(
                                ErrorCode.UNFINISHED,
                                "the destruction of cluster \"%s\" has not finished"
                                        .formatted(cluster.name()),
                                Subcommand.CLUSTER_DESTROY
                                        .on(cluster.name())
                                        .comment("finish it")
                                        .or(
                                                Subcommand.CLUSTER_APPLY
                                                        .on(cluster.name())
                                                        .comment(
                                                                "keep the cluster, if it is still"
                                                                        + " needed"))))
                : Optional.empty();
    }

    /// Returns the command that resumes. A creation resumes from its stored spec, but a restore
    /// needs its original command line.
    private static Remedy resumeCommand(Cluster cluster) throws IOException {
        if (cluster.record().origin().isEmpty()) {
            return Subcommand.CLUSTER_CREATE
                    .on(cluster.name())
                    .with("-f", cluster.state().specFile().toString());
        }
        return cluster.state().journal().operations().reversed().stream()
                .filter(operation ->
                        operation.planned() && operation.intent() instanceof Intent.Restore)
                .findFirst()
                .map(operation -> Remedy.rerun(operation.command()))
                .orElse(Remedy.check("run the original `quorate restore run` command again"));
    }
}
