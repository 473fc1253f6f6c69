package dev.quorate.tests.simulation;

import dev.quorate.Clock;
import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.adoption.ConnectionCheck;
import dev.quorate.app.adoption.EtcdChecks;
import dev.quorate.app.recovery.Installations;
import dev.quorate.app.wiring.InstalledNodes;
import dev.quorate.app.wiring.Ports;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.simulation.Keyspace;
import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.file.FileStateStore;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;

/// The [Ports] of one simulated process.
final class ModelPorts {
    private static final Duration IDLE_STEP = Duration.ofSeconds(1);

    final ModelProgram program;
    private final Deployment deployment;
    private final boolean deposed;

    /// The work of the process's other threads, which runs while it waits for a watch or a retry.
    ModelProgram.Body whileIdle = () -> {};

    Runnable afterCopy = () -> {};

    ModelPorts(Deployment deployment, String name) {
        this(deployment, name, false);
    }

    ModelPorts(Deployment deployment, String name, boolean deposed) {
        this.deposed = deposed;
        this.deployment = deployment;
        this.program =
                deposed
                        ? deployment.site.newDeposedProgram(name)
                        : deployment.site.newProgram(name);
    }

    ModelInstallation installation() {
        return new ModelInstallation(deployment, program, this::copyData);
    }

    Ports ports() {
        Installations installations = _ -> Optional.of(installation());
        return new Ports(
                new ClusterConnector(
                                credentials -> new DataClient(deployment, this, credentials),
                                owner ->
                                        program.hosts(
                                                owner, deployment.tls::installed, this::copyData),
                                program.fanOut(),
                                new VirtualClock())
                        .withNodes(new InstalledNodes(installations, Map.of(), new VirtualClock())),
                root -> new ManagerState(root, new ModelState(new FileStateStore(root), program)),
                installations,
                (address, settings) ->
                        new Store(
                                deployment.stores.wrap(
                                        Stores.open(address, settings), address, deposed)),
                new Installer(),
                (_, snapshot, _) -> new Etcdutl(snapshot),
                () -> deployment.starved,
                new Checks(),
                deployment.random);
    }

    void idle() throws InterruptedException {
        try {
            whileIdle.run();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        program.clock().pause(IDLE_STEP);
    }

    private void copyData(HostSpec host, Optional<String> quarantined, Path target)
            throws IOException {
        ModelSite site = deployment.site;
        int index = site.hostOf(host);
        MemberImage member =
                site.logged(index, quarantined)
                        .orElseThrow(() -> new NoSuchFileException(host.dataDir().toString()));
        // Only an owner's members can bootstrap again. With a whole log, the rescue of a damaged
        // database would need a real etcd.
        if (deployment.adopted() && !site.hasCorruptData(index)) {
            MemberFiles.writeWithHistory(
                    member, site.history(index, quarantined).orElseThrow(), target);
        } else {
            MemberFiles.write(member, target);
        }
        if (quarantined.isEmpty() && site.hasCorruptData(site.hostOf(host))) {
            MemberFiles.overwritePages(target);
        }
        deployment.copiedData.damage(host.name(), target);
        afterCopy.run();
    }

    private final class VirtualClock implements Clock {
        @Override
        public Instant instant() {
            return program.clock().instant();
        }

        @Override
        public long nanos() {
            return program.clock().nanos();
        }

        @Override
        public void pause(Duration duration) throws InterruptedException {
            program.clock().pause(duration);
        }

        @Override
        public boolean await(CountDownLatch signal, Duration timeout) throws InterruptedException {
            var deadline = Deadline.after(timeout, this);
            while (signal.getCount() > 0 && !deadline.expired()) {
                idle();
            }
            return signal.getCount() == 0;
        }
    }

    /// A real directory store with a crash point before each change.
    private final class Store extends ForwardingStore {
        private final BackupStore opened;

        Store(BackupStore opened) {
            super(opened);
            this.opened = opened;
        }

        @Override
        public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
                throws IOException, InterruptedException {
            program.beforeEffect();
            if (condition == PutCondition.ALWAYS) {
                deployment.storeAudit.destroying(key, deposed);
            }
            PutResult result = super.put(key, source, condition);
            deployment.storeAudit.written(this, key);
            return result;
        }

        @Override
        public Stream<StoredObject> listAfter(String folder, ObjectKey start) throws IOException {
            return opened.listAfter(folder, start);
        }

        @Override
        public StoreProtection protection() throws IOException {
            return opened.protection();
        }

        @Override
        public void delete(ObjectKey key) throws IOException {
            program.beforeEffect();
            deployment.storeAudit.destroying(key, deposed);
            super.delete(key);
        }
    }

    /// Reports the first serving member, whatever the endpoints are.
    private final class Checks implements EtcdChecks {
        @Override
        public ConnectionCheck.Result connection(AdoptedAccess spec) {
            MemberImage member = deployment.site.served(deployment.serving().getFirst());
            return new ConnectionCheck.Result(
                    member.clusterId(),
                    deployment.version,
                    member.members().size(),
                    member.keys().revision(),
                    MemberFiles.database(member, deployment.transactions).array().length,
                    List.of());
        }

        @Override
        public ConnectionCheck.Result keyspace(
                AdoptedAccess spec, ConnectionCheck.Result found, ScratchDirectory scratch) {
            return found;
        }
    }

    private final class Installer implements EtcdInstaller {
        @Override
        public EtcdBinaries binaries(
                EtcdVersion version, Platform platform, ProgressListener progress) {
            return find(version, platform)
                    .orElseThrow(() ->
                            ErrorCode.ETCD_NOT_FOUND.error(
                                    "cannot download etcd " + version, Remedy.RETRY));
        }

        @Override
        public Optional<EtcdBinaries> find(EtcdVersion version, Platform platform) {
            return deployment.etcdInstalled
                    ? Optional.of(ModelSite.binaries(version))
                    : Optional.empty();
        }

        @Override
        public void verify(EtcdBinaries binaries) {}

        @Override
        public Set<String> flags(EtcdVersion version, ProgressListener progress) {
            if (version.minor() >= 6) {
                return Set.of(
                        "max-txn-ops",
                        "auto-compaction-mode",
                        "auto-compaction-retention",
                        "feature-gates");
            }
            return Set.of("max-txn-ops", "auto-compaction-retention");
        }
    }

    private final class Etcdutl implements RestoredData {
        private final Path snapshot;

        Etcdutl(Path snapshot) {
            this.snapshot = snapshot;
        }

        @Override
        public Path prepare(String member, NewCluster formed, Path near) throws IOException {
            program.beforeEffect();
            Keyspace keys = MemberFiles.read(snapshot, deployment.transactions);
            if (deployment.restoreToolLosesKey) {
                keys.writes().pollFirstEntry();
            }
            Path directory = near.resolve(member);
            deployment.site.prepare(
                    directory.resolve("member"),
                    member,
                    formed.peers(),
                    formed.clusterToken(),
                    keys);
            return directory;
        }

        @Override
        public Path workDirectory(HostSpec host) throws IOException {
            return host.local() ? RestoredData.near(host) : snapshot.resolveSibling(host.name());
        }

        @Override
        public void delete(String member, Path near) {}
    }
}
