package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Clock;
import dev.quorate.TransferListener;
import dev.quorate.backup.copy.RepositoryCopy;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/// The stores, the nodes that write to them, and every history that any of their clusters has had.
final class HistoryWorld implements Clock, Closeable {
    static final String CLUSTER = "payments";

    /// Thins all but the newest hour, and expires what is older than a day.
    private static final RetentionPolicy POLICY =
            new RetentionPolicy(1, Duration.ofDays(1), 1, 0, 0);

    /// The nodes that are running.
    final List<Node> nodes = new ArrayList<>();

    /// The nodes that have run since an operator last chose a branch.
    final List<Node> writers = new ArrayList<>();

    final List<SmallEtcd> histories = new ArrayList<>();
    final BackupStore primary;
    final BackupStore secondary;
    final SigningKey key;
    final AgeIdentities identities;
    final ScratchDirectory scratch;

    /// The state directory as `cluster adopt` has left it.
    final Path newState;

    private final Path root;
    private final Random random;

    private final AtomicLong millis =
            new AtomicLong(Instant.parse("2026-03-02T00:00:00Z").toEpochMilli());
    private final StringBuilder trace = new StringBuilder();
    private int serial;
    private int nodesAdded;

    HistoryWorld(Path parent, long seed, boolean encrypted, UnaryOperator<BackupStore> wrapper)
            throws IOException {
        root = Files.createTempDirectory(parent, "world");
        random = new Random(seed);
        primary = wrapper.apply(store(root.resolve("primary")));
        secondary = store(root.resolve("secondary"));
        identities = AgeTestKeys.right(root);
        scratch = ScratchDirectory.at(root.resolve("scratch"));
        newState = root.resolve("adopted");
        key = adopt(newState, root.resolve("primary"), encrypted);
    }

    private static BackupStore store(Path directory) throws IOException {
        return Stores.openOrCreate(new StoreAddress.Directory(directory), StoreSettings.DEFAULT);
    }

    private static SigningKey adopt(Path state, Path store, boolean encrypted) throws IOException {
        var yaml =
                """
                apiVersion: quorate.dev/v1
                kind: EtcdCluster
                metadata: {name: %s}
                spec:
                  external: {endpoints: ["http://127.0.0.1:1", "http://127.0.0.1:2", "http://127.0.0.1:3"]}
                  backup:
                    store: "file://%s"
                """
                        .formatted(CLUSTER, store);
        if (encrypted) {
            yaml += "    encryption: {recipients: [%s]}\n".formatted(AgeTestKeys.RECIPIENT);
        }
        var spec = ((SpecResult.Valid) new SpecReader(state).readStored("spec", yaml)).spec();
        var registry =
                new ClusterRegistry(
                        ManagerState.open(state),
                        ClusterConnector.system(() -> Instant.EPOCH),
                        new Random(0));
        try (var cluster =
                registry.adopt(
                        (AdoptedSpec) spec,
                        Map.of(),
                        Optional.empty(),
                        Optional.empty(),
                        SettingsConfirmation.NONE)) {
            return cluster.pki().signer();
        }
    }

    /// Each reading advances the time, so that no two backups have the same ID.
    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis.incrementAndGet());
    }

    @Override
    public long nanos() {
        return Duration.ofMillis(millis.get()).toNanos();
    }

    @Override
    public void pause(Duration time) {
        pass(time);
    }

    void pass(Duration time) {
        millis.addAndGet(time.toMillis());
    }

    Node add(SmallEtcd data, Path stateToCopy) throws IOException {
        // The copied heartbeat must be stale, as it is after a machine has booted.
        pass(Duration.ofMinutes(1));
        var node = new Node(this, "node" + nodesAdded++, data, stateToCopy);
        nodes.add(node);
        writers.add(node);
        return node;
    }

    /// Stops a node for good.
    void stop(Node node) throws Exception {
        node.stopDaemon();
        nodes.remove(node);
    }

    /// Ends a fork after the operator has chosen the branch of one node.
    void stopAllExcept(Node real) throws Exception {
        for (Node node : List.copyOf(nodes)) {
            if (!node.equals(real)) {
                stop(node);
            }
        }
        writers.retainAll(nodes);
    }

    boolean hasSeveralWriters() {
        return writers.size() > 1;
    }

    /// Adds a node with some data and one backup.
    Node addProduction() throws Exception {
        var node = add(emptyHistory(), newState);
        node.write(12);
        node.backUp();
        return node;
    }

    SmallEtcd emptyHistory() {
        histories.add(new SmallEtcd(new Random(random.nextLong())));
        return histories.getLast();
    }

    SmallEtcd fork(SmallEtcd data, int revisionsBack) {
        histories.add(
                data.fork(
                        Math.max(1, data.revision() - revisionsBack),
                        new Random(random.nextLong())));
        return histories.getLast();
    }

    String newValue() {
        return "%s %d.".formatted(ModelCluster.RIGHT, serial++);
    }

    WriterId newWriter(String host) {
        return new WriterId("%08x".formatted(serial++), host);
    }

    Path copyOf(Path directory) throws IOException {
        var copy = root.resolve("state" + serial++);
        try (var files = Files.walk(directory)) {
            for (var file : files.toList()) {
                Files.copy(
                        file,
                        copy.resolve(directory.relativize(file).toString()),
                        StandardCopyOption.COPY_ATTRIBUTES,
                        LinkOption.NOFOLLOW_LINKS);
            }
        }
        return copy;
    }

    /// Returns the repository as a daemon sees it, without an identity.
    BackupRepository repository() {
        return repository(primary);
    }

    BackupRepository repository(BackupStore store) {
        return BackupRepository.open(store, CLUSTER).trusting(key.verifyingKey());
    }

    StoredHistory stored(BackupStore store) throws IOException {
        var repository = repository(store);
        return StoredHistory.read(
                repository, repository.log(key.verifyingKey()), key.verifyingKey());
    }

    Branches branches() throws IOException {
        return Branches.of(stored(primary));
    }

    void choose(LineageId lineage) throws Exception {
        var branches = branches();
        assertThat(
                        repository()
                                .recordChoice(
                                        branches.choose(
                                                branches.named(lineage.text()), "test", instant()),
                                        key))
                .isTrue();
    }

    Pruner.Result prune(Node node, BackupStore store) throws Exception {
        var repository = repository(store);
        var pruner =
                new Pruner(repository, repository.log(key.verifyingKey()), key, POLICY, this)
                        .recordingIn(node.cluster().state())
                        .thinningIn(scratch.directory());
        return pruner.execute(pruner.plan(), () -> {});
    }

    void copyToSecondary() throws Exception {
        var context =
                new RepositoryCopy.Context(
                        Optional.of(key),
                        true,
                        HighWatermark.NONE,
                        new HashMap<>(),
                        scratch,
                        () -> {},
                        EncryptionGate.withoutSpec(
                                new StoreAddress.Directory(Path.of("/copy")),
                                secondary,
                                CLUSTER,
                                key.verifyingKey()),
                        TransferListener.none(),
                        this);
        assertThat(
                        new RepositoryCopy(primary, secondary, CLUSTER, key.verifyingKey())
                                .run(context)
                                .examples())
                .isEmpty();
    }

    void log(String line) {
        trace.append(line).append('\n');
    }

    String trace() {
        return trace.toString();
    }

    @Override
    public void close() throws IOException {
        try (primary;
                secondary) {
            for (var node : nodes) {
                node.stopDaemon();
            }
        } catch (Exception failed) {
            throw new IOException(failed);
        }
        DurableFiles.deleteTree(root);
    }
}
