package dev.quorate.restore.simulation;

import dev.quorate.TransferListener;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.io.Sha256;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.restore.RestoreCheckpoint;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestorePointResolver;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;
import dev.quorate.restore.verify.RestoreVerifier;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/// Restores a point in time as a new cluster, which clients then use. An interrupted restore is
/// rerun with the same target.
final class RestoreDriver {
    private static final EtcdVersion VERSION = EtcdVersion.parse(World.VERSION);

    private final World world;
    private final RunDirectory runDirectory;
    private final Random ids;
    private final Map<String, Machine> machines = new HashMap<>();
    private Optional<RestoreTarget> pendingTarget = Optional.empty();

    RestoreDriver(World world, RunDirectory runDirectory, long seed) {
        this.world = world;
        this.runDirectory = runDirectory;
        this.ids = new Random(seed);
    }

    boolean unfinished() {
        return pendingTarget.isPresent();
    }

    void restore(SourceCluster site, BackupStore store, int size)
            throws IOException, InterruptedException {
        var name = "r" + world.clusters().size();
        var inputs = RestoreInputs.of(store, site);
        var target = pendingTarget.orElseGet(() -> target(inputs.catalog(), size));
        var plan = plan(inputs.resolver(), target, name);
        pendingTarget = Optional.of(target);
        var clusters =
                new ClusterRegistry(
                        runDirectory.stateDirectory(), ClusterConnector.system(world), ids);
        var spec = RunDirectory.spec(name);
        clusters.prepare(spec, Restorer.origin(plan), Optional.of(site.cluster().state().pki()))
                .close();
        var stateRoot = runDirectory.stateDirectory().cluster(name).orElseThrow();
        if (world.hooks().reusesClusterToken()) {
            stateRoot.write(withTokenOf(site.cluster().record(), stateRoot.record()));
        }
        var machine =
                machines.computeIfAbsent(name, _ -> new Machine(world, spec.hosts().getFirst()));
        machine.serving().ifPresent(life -> use(life.store()));
        var cluster = (ManagedCluster) runDirectory.open(name, machine);
        var report =
                new Restorer(
                                inputs.archive(),
                                plan,
                                world,
                                new Restorer.Tools(
                                        (_, file) -> new ModelRestore(world, file),
                                        (source, file) ->
                                                new RestoreVerifier(
                                                        source, file, (_, _, _) -> keys(machine))))
                        .run(
                                cluster,
                                binaries(),
                                "restore run",
                                "ann",
                                Duration.ofMinutes(5),
                                OperationListener.none(),
                                TransferListener.none());
        pendingTarget = Optional.empty();
        world.log(
                "%s serves revision %d of %s", name, report.verification().revision(), site.name());
        world.clusters().add(SourceCluster.of(cluster, machine, world.bucket()));
    }

    /// Writes to the restored cluster, because clients do not wait for its verification.
    private void use(SmallEtcd store) {
        world.write(store);
        world.write(store);
        store.compact(store.revision() - 1);
    }

    private static long keys(Machine machine) {
        return machine.serving().orElseThrow().store().keys();
    }

    private static RestoreTarget target(RestorableCatalog holdings, int size) {
        var ranges = holdings.window().ranges();
        if (size % 2 == 0 || ranges.isEmpty()) {
            return new RestoreTarget.Latest();
        }
        var range = ranges.get(size % ranges.size());
        return new RestoreTarget.Revision(
                Math.max(range.first(), range.last() - size), Optional.of(range.lineage()));
    }

    /// Plans the restore, reusing the checkpoint of an interrupted run.
    private RestorePlan plan(RestorePointResolver chooser, RestoreTarget target, String name)
            throws IOException, InterruptedException {
        var stateRoot = runDirectory.stateDirectory().cluster(name);
        var decided =
                stateRoot.isPresent()
                        ? RestoreCheckpoint.read(stateRoot.get())
                        : Optional.<RestoreCheckpoint>empty();
        if (decided.isEmpty()) {
            return new RestorePlan(
                    chooser.resolve(target).orThrow(),
                    new RebuildOptions(RevisionBump.disabled(), false, VERSION));
        }
        var decision = decided.get();
        return new RestorePlan(
                chooser.resume(target, decision.base(), decision.revision()),
                new RebuildOptions(decision.bump(), decision.historyKept(), VERSION));
    }

    private static ClusterRecord withTokenOf(ClusterRecord other, ClusterRecord record) {
        return new ClusterRecord(
                record.format(),
                record.name(),
                record.uid(),
                other.incarnation(),
                record.createdAt(),
                record.state(),
                record.origin());
    }

    private static EtcdBinaries binaries() {
        var digests = new HashMap<EtcdBinary, Sha256>();
        for (var binary : EtcdBinary.values()) {
            digests.put(binary, new Sha256("0".repeat(64)));
        }
        return new EtcdBinaries(
                VERSION, Path.of("/var/lib/sim/bin"), ReleaseOrigin.CONFIGURED, "", digests);
    }
}
