package dev.quorate.restore.drill;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.RangeReader;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortChooser;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.ClusterStarter;
import dev.quorate.restore.DiskSpaceCheck;
import dev.quorate.restore.PhaseClock;
import dev.quorate.restore.PhaseClock.Part;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.restore.install.RestoreTool.Input;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.rebuild.RestoreRepository;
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
import java.util.Set;
import java.util.function.Consumer;

/// Runs a restore drill with the steps of a real restore, which are those of [SnapshotRebuilder]
/// and [ClusterStarter]. It then compares every key, decodes Kubernetes objects, and removes the
/// scratch cluster.
public final class DrillRunner {
    private static final Duration READ_DEADLINE = Duration.ofSeconds(60);

    private final ManagerState managerState;
    private final RestoreRepository source;
    private final RestorePlan plan;
    private final Settings settings;
    private final ObjectCheck objects;

    /// The settings of a drill.
    ///
    /// @param members the size of the scratch cluster: 1, 3, 5 or 7
    /// @param user the user who started the drill
    /// @param timeout the time allowed for the members to start
    public record Settings(
            int members,
            EtcdBinaries binaries,
            PortChooser ports,
            String user,
            String toolVersion,
            Duration timeout,
            InstantSource clock) {}

    public DrillRunner(
            ManagerState managerState,
            RestoreRepository source,
            RestorePlan plan,
            Settings settings,
            ObjectCheck objects) {
        this.managerState = managerState;
        this.source = source;
        this.plan = plan;
        this.settings = settings;
        this.objects = objects;
    }

    /// The receivers of progress.
    ///
    /// @param corruption receives the full error for a corrupt backup, including the remedy, which
    ///   the drill record omits
    public record Listeners(
            OperationListener steps,
            TransferListener transfer,
            Consumer<OperatorException> corruption) {}

    /// Runs the drill. Different contents or a corrupt backup yield a failed record. A problem that
    /// prevents the drill, such as an unreachable backup store, is thrown.
    public DrillRecord run(Listeners listeners) throws IOException, InterruptedException {
        var manifest = plan.point().chain().base().manifest();
        source.backups().reader().requireDecryptable(manifest);
        // An invalid setting for the ports must not cost a restore, or count against the backup.
        var _ = settings.ports().choose(settings.members(), Set.of());
        try (var workspace = DrillWorkspace.acquire(managerState, manifest.cluster())) {
            var drill =
                    new Attempt(workspace.managerState(settings.binaries()), manifest, listeners);
            try {
                drill.run();
            } catch (OperatorException failed) {
                if (failed.failure() == Failure.INTERRUPTED
                        || failed.code() == ErrorCode.CONFIG_INVALID
                        || failed.code() == ErrorCode.SCRATCH_SPACE
                        || (!drill.rebuilt && failed.failure() != Failure.MISMATCH)) {
                    throw failed;
                }
                drill.problem =
                        Optional.of(
                                new Problem(
                                        drill.rebuilt ? failed.problem() : drill.damage(failed)));
            }
            return drill.record();
        }
    }

    /// Returns the disk space that the drill needs at most. It includes the fetched snapshot and
    /// changes, which stay on disk until every key is compared.
    private long bytesMax() {
        long rebuilt = SnapshotRebuilder.bytesMax(plan);
        return plan.point().chain().rawBytes()
                + DiskSpaceCheck.bytesFor(rebuilt, settings.members());
    }

    /// The progress and measurements of one drill.
    private final class Attempt {
        private final ManagerState scratchState;
        private final Manifest manifest;
        private final Listeners listeners;
        private final DrillRedaction redaction;
        private final Instant began = settings.clock().instant().truncatedTo(ChronoUnit.MILLIS);
        private final PhaseClock time = new PhaseClock(settings.clock());
        private Duration compared = Duration.ZERO;
        private boolean rebuilt;
        private long keys;
        private long hashKv;
        private Optional<Problem> problem = Optional.empty();

        Attempt(ManagerState scratchState, Manifest manifest, Listeners listeners) {
            this.scratchState = scratchState;
            this.manifest = manifest;
            this.listeners = listeners;
            this.redaction = new DrillRedaction(manifest.encryption().isPresent());
        }

        void run() throws IOException, InterruptedException {
            var rebuilder = new SnapshotRebuilder(source, plan, settings.clock());
            var scratch = ScratchDirectory.at(scratchState.root().resolve("scratch"));
            scratch.requireSpace(bytesMax());
            var file = scratch.newFile();
            time.skip();
            // The inputs stay until every key is compared with them.
            try (var inputs = rebuilder.fetch(scratch, listeners.transfer())) {
                time.end(Part.FETCH);
                var store = rebuilder.write(inputs, file, Trailer.OMITTED, listeners.transfer());
                time.end(Part.REBUILD);
                rebuilt = true;
                serve(store, inputs);
            } finally {
                Files.deleteIfExists(file);
            }
        }

        /// Redacts the error, which may contain hashes of the data.
        String damage(OperatorException found) {
            listeners.corruption().accept(found);
            return redaction.problem(
                    "cannot restore the backup", found.problem(), listeners.transfer());
        }

        private void serve(RebuiltSnapshot store, StagedInputs inputs)
                throws IOException, InterruptedException {

            var command = "dr drill -c " + manifest.cluster();
            try (var cluster = prepare();
                    var lock = cluster.lock(Role.OPERATION, command, settings.user())) {
                var tool =
                        new EtcdutlRestore(
                                settings.binaries(),
                                store.rebuilt().file(),
                                /* unprivileged= */ true,
                                Input.DISPOSABLE);
                var starter =
                        new ClusterStarter(
                                settings.binaries(),
                                tool,
                                RestoreVerifier::new,
                                command,
                                settings.user(),
                                settings.timeout(),
                                settings.clock());
                RestoreVerification verification =
                        starter.start(cluster, lock, store, listeners.steps(), time);
                hashKv = verification.hashKv();
                compare(cluster, inputs, verification);
            }
        }

        private ManagedCluster prepare() throws IOException {
            try (var _ = managerState.lockPorts()) {
                var clusters =
                        new ClusterRegistry(
                                scratchState,
                                ClusterConnector.system(settings.clock()),
                                new SecureRandom());
                return clusters.prepare(spec(), Restorer.origin(plan), Optional.empty());
            }
        }

        private ManagedSpec spec() throws IOException {
            var known =
                    new ClusterRegistry(
                                    managerState,
                                    ClusterConnector.system(settings.clock()),
                                    new SecureRandom())
                            .readableSpecs();
            return new LocalClusterSpec(settings.ports(), LocalClusterSpec.portsOf(known))
                    .create(
                            manifest.cluster(),
                            settings.members(),
                            settings.binaries().version(),
                            scratchState.root().resolve("data"));
        }

        private void compare(
                ManagedCluster cluster, StagedInputs inputs, RestoreVerification verification)
                throws IOException, InterruptedException {
            var from = settings.clock().instant();
            listeners.transfer().started("comparing all keys", 0);
            try (var served =
                    new RangeReader(
                            Observer.endpoint(cluster.spec().hosts().getLast()),
                            cluster.credentials(),
                            READ_DEADLINE)) {

                var comparison =
                        new KeyVerifier(inputs.rebuild(), served::forEach, verification.revision())
                                .compare(key -> objects.add(key.key(), key.value()));
                keys = comparison.keys();
                problem =
                        comparison
                                .problem()
                                .map(summary ->
                                        redaction.problem(
                                                summary.text(),
                                                comparison.differing(),
                                                listeners.transfer()))
                                .map(Problem::new);
                if (problem.isEmpty()) {

                    problem =
                            objects.result()
                                    .filter(found -> found.undecryptable() > 0)
                                    .map(found ->
                                            "the saved encryption keys cannot decrypt "
                                                    + Text.count(
                                                            found.undecryptable(),
                                                            "Kubernetes object"))
                                    .map(Problem::new);
                }
            } catch (EtcdException unanswered) {
                problem =
                        Optional.of(
                                new Problem(
                                        "cannot read from the restored cluster: "
                                                + unanswered.getMessage()));
            }
            compared = Duration.between(from, settings.clock().instant());
        }

        DrillRecord record() {
            var chain = plan.point().chain();
            return new DrillRecord(
                    manifest.cluster(),
                    chain.lineage(),
                    manifest.id(),
                    chain.revision(),
                    redaction.target(plan.point().target()),
                    settings.binaries().version().toString(),
                    settings.members(),
                    keys,
                    redaction.hashKv(hashKv),
                    problem,
                    objects.result(),
                    new DrillRecord.Timing(time.phases(), compared),
                    chain.storedBytes(),
                    settings.toolVersion(),
                    began);
        }
    }
}
