package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.RestoreCheckpoint;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.install.VersionCompatibility;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RebuildOptions;

import java.io.IOException;
import java.util.Optional;

/// Turns a request into a plan, and resumes interrupted restores.
record RestorePlanner(RestoreRequest request, RestoreFacts sources) {
    /// An interrupted restore and the spec that it started with.
    ///
    /// @param begun whether a step has run; until then, the spec may still be replaced
    record Unfinished(ManagedSpec spec, boolean begun, Optional<RestoreCheckpoint> checkpoint) {
        static Optional<Unfinished> read(Clusters clusters, String name) throws IOException {
            var state = clusters.managerState().cluster(name);
            if (state.isEmpty() || state.get().record().state() != State.BOOTSTRAPPING) {
                return Optional.empty();
            }
            try (var cluster = clusters.openManaged(name)) {
                return Optional.of(
                        new Unfinished(
                                cluster.spec(),
                                cluster.state().journal().hasSteps(),
                                RestoreCheckpoint.read(cluster.state())));
            }
        }
    }

    RestorePlan plan(RestorePoint point) throws IOException {
        // A request in place has the recorded revision from before the replacement raised it.
        boolean inPlace = request.destination() instanceof RestoreRequest.InPlace;
        var bump =
                request.bump(inPlace ? sources.highestStoredOrLive() : sources.highestRevision());
        EtcdVersion backup = RestorePlan.backupVersion(point);
        EtcdVersion wanted = request.version().orElse(backup.runnable());
        var plan = new RestorePlan(point, new RebuildOptions(bump, request.keepHistory(), wanted));
        if (inPlace) {
            plan = plan.inPlaceOf(wanted);
        }
        VersionCompatibility.check(backup, plan.version());
        return plan;
    }

    /// Plans from the checkpoint of an interrupted restore, which stays valid even if the archive
    /// has grown. Returns empty if the target must be resolved again.
    Optional<RestorePlan> resume(String source, Unfinished unfinished)
            throws IOException, InterruptedException {
        if (unfinished.checkpoint().isEmpty()) {
            return Optional.empty();
        }
        var checkpoint = unfinished.checkpoint().get();
        RestoreTarget target = checkpoint.original(request.target());
        boolean sameRequest = checkpoint.hasSource(source) && checkpoint.hasTarget(target);
        if (!checkpoint.isFinal()) {
            return sameRequest
                    ? Optional.of(
                            plan(
                                    sources.resolver()
                                            .resume(
                                                    target,
                                                    checkpoint.lineage(),
                                                    checkpoint.revision())))
                    : Optional.empty();
        }
        var spec = unfinished.spec();
        if (!sameRequest) {
            throw ErrorCode.UNFINISHED.error(
                    "cluster %s has an unfinished restore from %s (%s target: %s)"
                            .formatted(
                                    spec.name(),
                                    checkpoint.origin(),
                                    checkpoint.kind(),
                                    checkpoint.requested()),
                    Remedy.check("rerun the unfinished command, or discard the cluster:")
                            .then(Subcommand.CLUSTER_DESTROY.on(spec.name())));
        }
        return Optional.of(
                new RestorePlan(
                        sources.resolver().resume(target, checkpoint.base(), checkpoint.revision()),
                        new RebuildOptions(
                                checkpoint.bump(), checkpoint.historyKept(), spec.version())));
    }
}
