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

/// Restores for practice, by the same steps as in earnest: fetch, rebuild, the official tool,
/// start, prove. Then every key is read back, and all of it is removed. Whatever interrupts it, the
/// next drill of this cluster ends and removes what is left.
public final class DrillRunner {
    private static final Duration READ_DEADLINE = Duration.ofSeconds(60);

    private final StateDirectory home;
    private final RestoreSource archive;
    private final RestorePlan plan;
    private final Setting setting;

    /// What a drill needs beside its plan.
    ///
    /// @param members of the scratch cluster: 1, 3, 5 or 7
    /// @param ports of this machine
    /// @param person who asked for it
    /// @param timeout to start the members
    public record Setting(
            int members,
            EtcdBinaries binaries,
            PortChooser ports,
            String person,
            String toolVersion,
            Duration timeout,
            InstantSource clock) {}

    /// @param home the manager's
    public DrillRunner(
            StateDirectory home, RestoreSource archive, RestorePlan plan, Setting setting) {
        this.home = home;
        this.archive = archive;
        this.plan = plan;
        this.setting = setting;
    }

    /// Who is told how far it is.
    ///
    /// @param damage is told what is wrong with what is kept, and what to do: the record of a drill
    ///   says less of it
    public record Listeners(
            OperationListener steps,
            TransferListener transfer,
            Consumer<OperatorException> damage) {}

    /// @return what was found, also when the content differs or what is kept is damaged; what keeps
    ///   the drill from being held at all, such as a store out of reach, is thrown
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

    /// Snapshot and changes stay beside all that is made of them until every key is compared.
    private long bytesMax() {
        long rebuilt = new SnapshotRebuilder(archive, plan, setting.clock()).bytesMax();
        return plan.choice().route().rawBytes()
                + DiskSpaceCheck.bytesFor(rebuilt, setting.members());
    }

    /// One drill, as far as it came.
    private final class Attempt {
        private final StateDirectory scratchHome;
        private final Manifest manifest;
        private final Listeners listeners;
        private final DrillRedaction discretion;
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
            this.discretion = new DrillRedaction(manifest.seal().isPresent());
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

        /// What is said of damage may tell hashes of what is kept.
        String damage(OperatorException found) {
            listeners.damage().accept(found);
            return discretion.problem(
                    "what is kept cannot be restored", found.problem(), listeners.transfer());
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
                var founded = setting.clock().instant();
                placing = report.placing();
                start = Duration.between(placed, founded).minus(placing);
                var proof =
                        new RestoreVerifier(manifest.clusterId(), store.rebuilt()).prove(cluster);
                prove = Duration.between(founded, setting.clock().instant());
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
            listeners.transfer().begun("reading every key back", 0);
            var endpoints = cluster.spec().hosts().stream().map(Observer::endpoint).toList();
            try (var served =
                    KeyValueClient.of(endpoints, Cluster.tls(cluster.pki()), READ_DEADLINE)) {
                var kept = new BackupKeys(materials.rebuild(), KeyScope.all());
                var comparison = new KeyVerifier(kept, served, proof.revision()).compare();
                keys = comparison.keys();
                problem =
                        comparison
                                .problem()
                                .map(inNumbers ->
                                        discretion.problem(
                                                inNumbers,
                                                comparison.differing(),
                                                listeners.transfer()));
            } catch (EtcdException unanswered) {
                problem = Optional.of("it did not serve: " + unanswered.getMessage());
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
                    discretion.target(plan.choice().target()),
                    plan.shape().version().toString(),
                    setting.members(),
                    keys,
                    discretion.hashKv(hashKv),
                    problem,
                    new DrillRecord.Phases(fetch, rebuild, placing, start, prove),
                    compared,
                    route.storedBytes(),
                    setting.toolVersion(),
                    began);
        }
    }
}
