package dev.quorate.app.restore;

import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.cluster.LocalHostAllocator;
import dev.quorate.app.restore.RestoreRequest.NewCluster;
import dev.quorate.app.restore.RestoreRequest.ToFile;
import dev.quorate.app.restore.RestoreRequest.Undecided;
import dev.quorate.app.restore.RestoreService.Plan;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.io.Shutdown;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.PhaseClock;
import dev.quorate.restore.PhaseClock.Part;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.SnapshotRebuilder;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/// Runs the plan of a restore into a new cluster or a snapshot file.
public final class RestoreRun {
    private final Clusters clusters;
    private final EtcdInstaller installer;
    private final LocalHostAllocator localHosts;
    private final InstantSource clock;

    public RestoreRun(
            Clusters clusters,
            EtcdInstaller installer,
            LocalHostAllocator localHosts,
            InstantSource clock) {
        this.clusters = clusters;
        this.installer = installer;
        this.localHosts = localHosts;
        this.clock = clock;
    }

    /// Runs the restore.
    ///
    /// @param command the command line, for the journal and the lock
    /// @param timeout the time allowed for the members to start
    public RestoreResult apply(
            Plan plan, String command, Duration timeout, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        return switch (plan.request().destination()) {
            case Undecided _, RestoreRequest.InPlace _ ->
                    throw new IllegalArgumentException("a restore needs a new cluster or a file");
            case ToFile(var file) -> restoreFile(plan, file, progress);
            case NewCluster cluster ->
                    restoreCluster(plan, cluster, command, timeout, caller, progress);
        };
    }

    private RestoreResult restoreCluster(
            Plan planned,
            NewCluster destination,
            String command,
            Duration timeout,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var plan = planned.restore();
        var time = new PhaseClock(clock);
        var binaries = installer.binaries(plan.options().version(), progress);
        // The state may be in etcd, which cannot be read once the cleanup has begun.
        var checkpoint = new AtomicReference<List<String>>(List.of());
        try (var cluster = prepare(planned, destination, caller);
                var _ =
                        Shutdown.onSignal(
                                () -> checkpoint.set(Restorer.describeCheckpoint(cluster)));
                var _ = progress.resumable(() -> Objects.requireNonNull(checkpoint.get()));
                var transfer = progress.transfer()) {
            var report =
                    new Restorer(planned.repository(), plan, clock)
                            .run(
                                    cluster,
                                    binaries,
                                    command,
                                    caller.user(),
                                    timeout,
                                    progress.steps(),
                                    transfer);
            transfer.close();
            if (!planned.resumed()) {
                planned.estimator()
                        .learn(report.snapshot().chain(), planned.members(), report.phases());
            }
            ClusterStore.noteLocation(clusters.managerState(), cluster, progress);
            if (!cluster.spec().backup().storesWithoutEncryptionChoice().isEmpty()) {
                progress.next(EncryptionGate.choose(cluster.spec()));
            }
            time.assign(report.phases());
            // The rest has created the CAs and the state of the cluster.
            time.end(Part.INSTALL);
            return RestoreResult.of(
                    report, planned.users(report.snapshot().chain()), planned.times(time));
        }
    }

    /// Chooses local ports again and stores them under one lock, because another cluster may have
    /// taken them since the plan was made.
    private ManagedCluster prepare(Plan planned, NewCluster destination, Caller caller)
            throws IOException, InterruptedException {
        var plan = planned.restore();
        try (var _ = clusters.managerState().lockPorts()) {
            var spec = planned.spec().orElseThrow();
            if (!planned.resumed() && destination.specFile().isEmpty()) {
                spec =
                        spec.withHosts(
                                RestoredSpec.local(
                                                localHosts, clusters, destination, spec.version())
                                        .hosts());
            }
            ManagedCluster cluster =
                    clusters.registry()
                            .prepare(spec, Restorer.origin(plan), destination.caDirectory());
            if (!caller.confirmation().isEmpty()) {
                // The first backup compares the spec with that of the predecessor.
                cluster.write(cluster.spec(), caller.confirmation());
            }
            return cluster;
        }
    }

    /// Writes to a temporary directory next to the file.
    private RestoreResult restoreFile(Plan planned, Path file, ProgressListener progress)
            throws IOException, InterruptedException {

        var plan = planned.restore();

        var time = new PhaseClock(clock);
        try (var work = new TemporaryDirectory(ScratchDirectory.beside(file));
                var transfer = progress.transfer()) {
            var staging = ScratchDirectory.at(work.resolve("restoring", 0));
            var partial = staging.newFile();
            var rebuilt =
                    new SnapshotRebuilder(planned.repository(), plan, clock)
                            .writeTo(
                                    partial,
                                    Trailer.APPENDED,
                                    planned.scratch(),
                                    staging,
                                    transfer);
            Files.move(partial, file);
            time.assign(Part.FETCH, rebuilt.fetch());
            time.end(Part.REBUILD);
            planned.estimator().learn(rebuilt.snapshot().chain(), 0, time.phases());
            return RestoreResult.of(
                    file,
                    rebuilt.snapshot(),
                    planned.users(rebuilt.snapshot().chain()),
                    planned.times(time));
        }
    }
}
