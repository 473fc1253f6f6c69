package dev.quorate.app.recovery;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.restore.RestoreRequest;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.snapshot.SnapshotFileService;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.restore.RestoreRates.BackupKind;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Function;

/// Resolves the source of a replacement to a snapshot and the changes after it.
public final class SourcePlanner {

    /// An observation of members without a leader ends when its probe and the retry have timed out.
    private static final Duration LEADERLESS_OBSERVATION = Duration.ofSeconds(7);

    private final Repositories repositories;
    private final SnapshotFileService snapshotFiles;
    private final Function<BackupScope, RestoreService> restores;

    public SourcePlanner(
            Repositories repositories,
            SnapshotFileService snapshotFiles,
            Function<BackupScope, RestoreService> restores) {
        this.repositories = repositories;
        this.snapshotFiles = snapshotFiles;
        this.restores = restores;
    }

    /// @param seen the highest revision that clients may have seen
    /// @param comparison how long the sources take to compare again after the stop
    /// @param resources receives what must stay open until the plan has been applied
    RestoreService.Plan plan(
            InPlaceCluster cluster,
            Request.Kind kind,
            RestoreTarget target,
            InPlaceDriver.Layout layout,
            ClusterView view,
            long seen,
            Duration comparison,
            Deque<Closeable> resources)
            throws IOException, InterruptedException {
        var options = cluster.options();
        var name = cluster.handle().name();
        RestoreService service;
        if (target instanceof RestoreTarget.File(var file)) {
            // A recovery and an undo have compared their sources, and report the losses themselves.
            var staged =
                    kind == Request.Kind.RESTORE
                            ? snapshotFiles.stage(file, cluster.progress())
                            : snapshotFiles.stageAsItIs(file, cluster.progress());
            resources.push(staged::close);
            service = restores.apply(staged.scope());
        } else {
            var scope = options.openSource(repositories, name);
            resources.push(scope::close);
            service = restores.apply(scope);
        }

        var destination =
                new RestoreRequest.InPlace(
                        name,
                        layout.request().placements().size(),
                        seen,
                        overhead(cluster, layout, view, comparison),
                        view);
        return service.plan(
                new RestoreRequest(
                        target, destination, Optional.of(cluster.version()), false, false),
                options.timeouts().lock(),
                cluster.progress());
    }

    private static RestoreRequest.Overhead overhead(
            InPlaceCluster cluster,
            InPlaceDriver.Layout layout,
            ClusterView view,
            Duration comparison) {
        long uploads =
                layout.request().placements().stream()
                        .filter(member ->
                                cluster.spec()
                                        .host(member.host())
                                        .filter(HostSpec::local)
                                        .isEmpty())
                        .count();
        Duration restart = cluster.driver().restartWait();
        BackupKind after =
                cluster.handle().can(Capability.GUARD_HISTORY)
                        ? BackupKind.INSTALLED
                        : BackupKind.SNAPSHOT;
        if (!QuorumStarter.hasQuorum(view)) {
            Duration check = view.answers().isEmpty() ? Duration.ZERO : LEADERLESS_OBSERVATION;
            return new RestoreRequest.Overhead(
                    uploads, check.plus(comparison), restart, BackupKind.NONE, after);
        }

        return new RestoreRequest.Overhead(
                uploads, comparison, restart, BackupKind.SNAPSHOT, after);
    }
}
