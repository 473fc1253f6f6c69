package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.restore.RestoreService.Outcome;
import dev.quorate.app.restore.RestoreService.Plan;
import dev.quorate.backup.format.Agreement;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.RelatedClusters;
import dev.quorate.restore.RestoreCheckpoint;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.install.VersionCompatibility;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RebuildOptions;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Turns a request into a plan without specs, with which every preview, restore and drill begins.
record RestorePlanner(BackupScope scope, RestoreRequest request, TargetResolver resolver) {
    static RestorePlanner of(
            BackupScope scope,
            TrustedHistory history,
            RestoreRequest request,
            ProgressListener progress)
            throws IOException, InterruptedException {
        Optional<ClusterView> seen = Optional.empty();
        if (request.destination() instanceof RestoreRequest.InPlace inPlace
                && inPlace.name().equals(scope.name())) {
            seen = Optional.of(inPlace.view());
        }
        return new RestorePlanner(
                scope, request, new TargetResolver(history, request.target(), seen, progress));
    }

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

    Outcome plan() throws IOException, InterruptedException {
        return switch (resolver.resolve()) {
            case Resolution.Chosen(var point) -> planFor(point);
            case Resolution.Unreachable cause -> UnreachableTarget.of(request.target(), cause);
        };
    }

    private Plan planFor(RestorePoint point) throws IOException {
        // A request in place has the recorded revision from before the replacement raised it.
        boolean inPlace = request.destination() instanceof RestoreRequest.InPlace;
        long related =
                inPlace
                        ? 0
                        : RelatedClusters.of(scope.managerState(), scope.name()).highestRevision();
        var bump = request.bump(Math.max(related, resolver.highestStoredOrLive()));
        EtcdVersion backup = RestorePlan.backupVersion(point);
        EtcdVersion wanted = request.version().orElse(backup.runnable());
        var plan = new RestorePlan(point, new RebuildOptions(bump, request.keepHistory(), wanted));
        if (inPlace) {
            plan = plan.inPlaceOf(wanted);
        }
        VersionCompatibility.check(backup, plan.version());
        return withoutSpecs(plan);
    }

    private Plan withoutSpecs(RestorePlan restore) {
        var estimator =
                new RestoreEstimator(scope.managerState().root(), scope.address().toString());
        return new Plan(
                request,
                resolver,
                estimator,
                restore,
                Optional.empty(),
                Optional.empty(),
                Agreement.NOT_COMPARABLE,
                Duration.ZERO,
                Optional.empty(),
                Optional.empty(),
                /* resumed= */ false);
    }

    /// Plans from the checkpoint of an interrupted restore, which stays valid even if the archive
    /// has grown.
    Plan resume(Unfinished unfinished) throws IOException, InterruptedException {
        if (unfinished.checkpoint().isEmpty()) {
            return plan().orThrow();
        }
        var checkpoint = unfinished.checkpoint().get();
        RestoreTarget target = checkpoint.original(request.target());
        boolean sameRequest = checkpoint.hasSource(scope.name()) && checkpoint.hasTarget(target);
        if (!checkpoint.isFinal()) {
            return sameRequest
                    ? planFor(
                            resolver.points()
                                    .resume(target, checkpoint.lineage(), checkpoint.revision()))
                    : plan().orThrow();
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
        return withoutSpecs(
                new RestorePlan(
                        resolver.points().resume(target, checkpoint.base(), checkpoint.revision()),
                        new RebuildOptions(
                                checkpoint.bump(), checkpoint.historyKept(), spec.version())));
    }
}
