package dev.quorate.restore.drill;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.OperationListener;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortChooser;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.file.StateDirectory;
import dev.quorate.restore.DiskSpaceCheck;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.rebuild.RestoreSource;
import dev.quorate.restore.rebuild.StagedInputs;
import dev.quorate.restore.verify.KeyVerifier;
import dev.quorate.restore.verify.RestoreVerification;
import dev.quorate.restore.verify.RestoreVerifier;

import java.io.IOException;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.Consumer;

/// Runs a restore drill with the same steps as a real restore: fetch, rebuild, install, start and
/// verify. It then compares every key and removes the scratch cluster. If a drill is interrupted,
/// the next drill of the same cluster cleans up.
public final class DrillRunner {
    private static final Duration READ_DEADLINE = Duration.ofSeconds(60);

    private final StateDirectory home;
    private final RestoreSource archive;
    private final RestorePlan plan;
    private final Setting setting;

    /// The settings of a drill.
    ///
    /// @param members the size of the scratch cluster: 1, 3, 5 or 7
    /// @param person the user who started the drill
    /// @param timeout the time allowed for the members to start
    public record Setting(
            int members,
            EtcdBinaries binaries,
            PortChooser ports,
            String person,
            String toolVersion,
            Duration timeout,
            InstantSource clock) {}

    public DrillRunner(
            StateDirectory home, RestoreSource archive, RestorePlan plan, Setting setting) {
        this.home = home;
        this.archive = archive;
        this.plan = plan;
        this.setting = setting;
    }

    /// The receivers of progress.
    ///
    /// @param damage receives the full error for a corrupt backup, including the remedy, which the
    ///   drill record omits
    public record Listeners(
            OperationListener steps,
            TransferListener transfer,
            Consumer<OperatorException> damage) {}

    /// Runs the drill. Different contents or a corrupt backup yield a failed record. A problem that
    /// prevents the drill, such as an unreachable backup store, is thrown.
    public DrillRecord run(Listeners listeners) throws IOException, InterruptedException {
        var manifest = plan.choice().route().base().manifest();
        archive.backups().requireOpenable(manifest);
        try (var place = DrillWorkspace.take(home, manifest.cluster())) {
            var drill = new Attempt(place.home(), manifest, listeners);
            try {
                drill.run();
            } catch (OperatorException failed) {
                if (failed.failure() == Failure.INTERRUPTED
                        || (!drill.rebuilt && failed.failure() != Failure.MISMATCH)) {
                    throw failed;
                }
                drill.problem =
                        Optional.of(drill.rebuilt ? failed.problem() : drill.damage(failed));
            }
            return drill.record();
        }
    }

    /// Includes the fetched snapshot and changes, which stay on disk until every key is compared.
    private long bytesMax() {
        long rebuilt = new SnapshotRebuilder(archive, plan, setting.clock()).bytesMax();
        return plan.choice().route().rawBytes()
                + DiskSpaceCheck.bytesFor(rebuilt, setting.members());
    }

    /// The progress and measurements of one drill.
    private final class Attempt {
        private final StateDirectory scratchHome;
        private final Manifest manifest;
        private final Listeners listeners;
        private final DrillRedaction redaction;
        private final Instant began = setting.clock().instant().truncatedTo(ChronoUnit.MILLIS);
        private Duration fetch = Duration.ZERO;
        private Duration rebuild = Duration.ZERO;
        private Duration placing = Duration.ZERO;
        private Duration start = Duration.ZERO;
        private Duration prove = Duration.ZERO;
        private Duration compared = Duration.ZERO;
        private boolean rebuilt;
        private long keys;
        private long hashKv;
        private Optional<String> problem = Optional.empty();

        Attempt(StateDirectory scratchHome, Manifest manifest, Listeners listeners) {
            this.scratchHome = scratchHome;
            this.manifest = manifest;
            this.listeners = listeners;
            this.redaction = new DrillRedaction(manifest.seal().isPresent());
        }

        void run() throws IOException, InterruptedException {
            var route = plan.choice().route();
            var scratch = ScratchDirectory.at(scratchHome.root().resolve("scratch"));
            scratch.require(bytesMax());
            var file = scratch.file();
            var from = setting.clock().instant();
            try (var materials =
                    StagedInputs.fetch(archive, route, scratch, listeners.transfer())) {
                var fetched = setting.clock().instant();
                fetch = Duration.between(from, fetched);
                listeners.transfer().begun("rebuilding revision " + route.revision(), 0);
                var store = RebuiltSnapshot.write(materials, plan.shape(), file);
                rebuild = Duration.between(fetched, setting.clock().instant());
                rebuilt = true;
                serve(store, materials);
            } finally {
                Files.deleteIfExists(file);
            }
        }

        /// Redacts the error, which may contain hashes of the data.
        String damage(OperatorException found) {
            listeners.damage().accept(found);
            return redaction.problem(
                    "cannot restore the backup", found.problem(), listeners.transfer());
        }

        private void serve(RebuiltSnapshot store, StagedInputs materials)
                throws IOException, InterruptedException {
            var command = "dr drill -c " + manifest.cluster();
            try (var cluster = prepare();
                    var hold = cluster.lock(Role.OPERATION, command, setting.person())) {
                var placed = setting.clock().instant();
                var report =
                        cluster.run(
                                new Cluster.Request(
                                        new Intent.Restore(
                                                cluster.record().incarnation(),
                                                ClusterRegistry.placements(cluster.spec())),
                                        command,
                                        setting.person(),
                                        setting.timeout()),
                                hold,
                                setting.binaries(),
                                Optional.of(
                                        new EtcdutlRestore(
                                                setting.binaries(), store.rebuilt().file())),
                                listeners.steps());
                var started = setting.clock().instant();
                placing = report.placing();
                start = Duration.between(placed, started).minus(placing);
                var proof =
                        new RestoreVerifier(manifest.clusterId(), store.rebuilt()).prove(cluster);
                prove = Duration.between(started, setting.clock().instant());
                hashKv = proof.hashKv();
                compare(cluster, materials, proof);
            }
        }

        private Cluster prepare() throws IOException {
            try (var _ = home.choosingPorts()) {
                var clusters =
                        new ClusterRegistry(scratchHome, setting.clock(), new SecureRandom());
                return clusters.prepare(specification(), Restorer.origin(plan), Optional.empty());
            }
        }

        private ClusterSpec specification() throws IOException {
            var known =
                    new ClusterRegistry(home, setting.clock(), new SecureRandom())
                            .readableSpecifications();
            return new LocalClusterSpec(setting.ports(), LocalClusterSpec.portsOf(known))
                    .create(
                            manifest.cluster(),
                            setting.members(),
                            plan.shape().version(),
                            scratchHome.root().resolve("data"));
        }

        private void compare(Cluster cluster, StagedInputs materials, RestoreVerification proof)
                throws IOException, InterruptedException {
            var from = setting.clock().instant();
            listeners.transfer().begun("comparing all keys", 0);
            var endpoints = cluster.spec().hosts().stream().map(Observer::endpoint).toList();
            try (var served =
                    KeyValueClient.of(endpoints, Cluster.tls(cluster.pki()), READ_DEADLINE)) {
                var kept = new BackupKeys(materials.rebuild(), KeyScope.all());
                var comparison = new KeyVerifier(kept, served, proof.revision()).compare();
                keys = comparison.keys();
                problem =
                        comparison
                                .problem()
                                .map(summary ->
                                        redaction.problem(
                                                summary,
                                                comparison.differing(),
                                                listeners.transfer()));
            } catch (EtcdException unanswered) {
                problem =
                        Optional.of(
                                "cannot read from the restored cluster: "
                                        + unanswered.getMessage());
            }
            compared = Duration.between(from, setting.clock().instant());
        }

        DrillRecord record() {
            var route = plan.choice().route();
            return new DrillRecord(
                    manifest.cluster(),
                    route.lineage(),
                    manifest.id(),
                    route.revision(),
                    redaction.target(plan.choice().target()),
                    plan.shape().version().toString(),
                    setting.members(),
                    keys,
                    redaction.hashKv(hashKv),
                    problem,
                    new DrillRecord.Phases(fetch, rebuild, placing, start, prove),
                    compared,
                    route.storedBytes(),
                    setting.toolVersion(),
                    began);
        }
    }
}
