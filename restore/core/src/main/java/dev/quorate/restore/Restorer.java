package dev.quorate.restore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.restore.PhaseClock.Part;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.restore.install.RestoreTool.Input;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.rebuild.RestoreRepository;
import dev.quorate.restore.verify.RestoreVerification;
import dev.quorate.restore.verify.RestoreVerifier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/// Restores a point in time into a new cluster. After an interruption, the same call resumes.
public record Restorer(
        RestoreRepository source, RestorePlan plan, InstantSource clock, Tools tools) {
    /// The parts that need real etcd programs, which tests replace.
    ///
    /// @param writer creates member data directories from a snapshot
    public record Tools(
            BiFunction<EtcdBinaries, Path, RestoredData> writer,
            BiFunction<ClusterId, RebuildResult, RestoreVerifier> verifier) {
        static final Tools OFFICIAL =
                new Tools(
                        (binaries, file) ->
                                EtcdutlRestore.forSnapshot(binaries, file, Input.DISPOSABLE),
                        RestoreVerifier::new);
    }

    public Restorer(RestoreRepository source, RestorePlan plan, InstantSource clock) {
        this(source, plan, clock, Tools.OFFICIAL);
    }

    /// Returns the origin to store in the record of the restored cluster.
    public static String origin(RestorePlan plan) {
        return new LineageOrigin(
                        plan.point().chain().base().manifest().cluster(),
                        plan.point().lineage(),
                        plan.point().revision())
                .toString();
    }

    /// @param cluster a cluster prepared with [#origin] and not yet fully bootstrapped
    public RestoreReport run(
            ManagedCluster cluster,
            EtcdBinaries binaries,
            String command,
            String user,
            Duration timeout,
            OperationListener steps,
            TransferListener transfer)
            throws IOException, InterruptedException {
        try (var lock = cluster.lock(Role.OPERATION, command, user)) {
            requireSameRestore(cluster);

            var placements = Placement.initial(cluster.spec());
            var scratch = ScratchDirectory.at(cluster.state().scratch());
            // Once one member has its data, all others must get the same.
            var parts =
                    cluster.state().journal().hasSteps()
                            ? RestoreCheckpoint.read(cluster.state())
                                    .flatMap(RestoreCheckpoint::leases)
                                    .map(source::resuming)
                                    .orElseGet(source::resuming)
                            : source;
            var rebuilding = new SnapshotRebuilder(parts, plan, clock);
            var file = scratch.newFile();
            var tool = tools.writer().apply(binaries, file);
            // Files left by a killed run must not count against the free space.
            cleanUp(tool, cluster.spec(), placements);
            requireSpace(plan, cluster.spec(), scratch.directory());
            // On a rerun, now-15m would mean another point in time. Targets without a time are
            // resolved again, because the archive may have grown.
            if (plan.point().target().timed() && finalCheckpoint(cluster).isEmpty()) {
                RestoreCheckpoint.of(plan, origin(plan)).revisionOnly().write(cluster.state());
            }
            try {
                var time = new PhaseClock(clock);
                // No process reads the file later: a resumed restore builds it again.
                var rebuilt = rebuilding.writeTo(file, Trailer.OMITTED, scratch, scratch, transfer);
                time.assign(Part.FETCH, rebuilt.fetch());
                time.end(Part.REBUILD);
                lock.check();
                writeCheckpoint(cluster, rebuilt.snapshot());
                var starter =
                        new ClusterStarter(
                                binaries, tool, tools.verifier(), command, user, timeout, clock);
                RestoreVerification verification =
                        starter.start(cluster, lock, rebuilt.snapshot(), steps, time);
                // Clean up first: a rerun gets here only while the cluster is still bootstrapping.
                cleanUp(tool, cluster.spec(), placements);
                ClusterRecord record = cluster.record();
                cluster.state().write(record.in(State.ACTIVE));
                return new RestoreReport(
                        cluster.name(),
                        LineageId.of(verification.clusterId(), record.incarnation()),
                        cluster.spec().members(),
                        rebuilt.snapshot(),
                        verification,
                        time.phases());
            } catch (OperatorException | IOException failed) {
                try {
                    // Partial files can be as large as the database, on a disk that others use too.
                    lock.check();
                    cleanUp(tool, cluster.spec(), placements);
                } catch (OperatorException | IOException left) {
                    failed.addSuppressed(left);
                }
                if (failed instanceof OperatorException error
                        && cluster.state().journal().hasSteps()) {
                    throw error.after(
                            "The members have their data, or part of it. The restore is"
                                    + " unfinished.");
                }
                throw failed;
            } finally {
                Files.deleteIfExists(file);
            }
        }
    }

    /// Removes the partial files of a killed restore when its cluster is destroyed. They can be as
    /// large as the database, and no record lists them. The caller must hold the cluster lock.
    public static void removePartialFiles(ManagedCluster cluster, EtcdBinaries binaries)
            throws IOException, InterruptedException {
        var scratch = ScratchDirectory.at(cluster.state().scratch());
        cleanUp(
                new EtcdutlRestore(binaries, scratch.newFile()),
                cluster.spec(),
                Placement.initial(cluster.spec()));
    }

    /// Names the checkpoint of an unfinished restore, if it has one yet.
    public static List<String> describeCheckpoint(ManagedCluster cluster) {
        try {
            Optional<String> location = RestoreCheckpoint.location(cluster.state());
            if (location.isEmpty()) {
                return List.of();
            }
            return List.of(
                    "The checkpoint %s stays, so that the same revision is restored."
                            .formatted(location.get()));
        } catch (IOException | OperatorException _) {
            // The rest of the message must still appear.
            return List.of();
        }
    }

    static void cleanUp(RestoredData tool, ManagedSpec spec, List<Placement> placements)
            throws IOException, InterruptedException {
        for (var placement : placements) {
            tool.delete(
                    placement.member(),
                    tool.workDirectory(spec.host(placement.host()).orElseThrow()));
        }
    }

    /// Checks the space on this machine. Leaves out members whose data an interrupted run has
    /// already installed.
    ///
    /// @param scratch a directory on the disk of the new cluster's scratch directory
    /// @throws OperatorException if a disk has too little space
    public static void requireSpace(RestorePlan plan, ManagedSpec spec, Path scratch)
            throws IOException {
        var places = new ArrayList<Path>();
        int uploads = 0;
        for (var placement : Placement.initial(spec)) {
            var host = spec.host(placement.host()).orElseThrow();
            if (!host.local()) {
                uploads++;
            } else if (!Files.exists(host.localDataDir().resolve("member"))) {
                places.add(RestoredData.near(host));
            }
        }
        new DiskSpaceCheck(SnapshotRebuilder.bytesMax(plan), scratch, places, uploads)
                .requireSpace();
        SnapshotRebuilder.requireSpace(plan, scratch, scratch);
    }

    private void requireSameRestore(ManagedCluster cluster) throws IOException {
        var record = cluster.record();
        if (record.origin().isEmpty()
                || finalCheckpoint(cluster).filter(known -> !known.matches(plan)).isPresent()) {
            throw ErrorCode.UNFINISHED.error(
                    "cannot restore from %3$s: cluster %1$s is already being created from %2$s"
                            .formatted(
                                    cluster.name(),
                                    record.origin().isEmpty() ? "scratch" : record.origin(),
                                    origin(plan)),
                    Remedy.check("rerun the unfinished command, or discard the cluster:")
                            .then(Subcommand.CLUSTER_DESTROY.on(cluster.name())));
        }
    }

    /// Writes the checkpoint that makes every later run install the same data. It is written only
    /// now so that, if the fetched data is corrupt, the user can still choose another target and
    /// `--latest` still means the latest.
    private void writeCheckpoint(ManagedCluster cluster, RebuiltSnapshot store) throws IOException {
        if (finalCheckpoint(cluster).isEmpty()) {
            cluster.state().write(from(cluster.record(), origin(plan)));
        }
        RestoreCheckpoint.of(plan, origin(plan))
                .withInputs(store.chain().base().id(), store.leases())
                .write(cluster.state());
    }

    private static Optional<RestoreCheckpoint> finalCheckpoint(ManagedCluster cluster)
            throws IOException {
        return RestoreCheckpoint.read(cluster.state()).filter(RestoreCheckpoint::isFinal);
    }

    private static ClusterRecord from(ClusterRecord record, String origin) {
        return new ClusterRecord(
                record.format(),
                record.name(),
                record.uid(),
                record.incarnation(),
                record.createdAt(),
                record.state(),
                origin);
    }
}
