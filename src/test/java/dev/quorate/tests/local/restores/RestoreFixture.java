package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;

import dev.quorate.Clock;
import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.archiver.ClusterArchiver;
import dev.quorate.backup.archiver.TestArchiveSettings;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.backup.status.ArchiverStatus.State;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.rebuild.RestoreRepository;
import dev.quorate.tests.local.snapshots.RandomChanges;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.InProcessCli;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Gatherers;
import java.util.stream.LongStream;

/// Runs an archived cluster named `dev`, and records its keys at many revisions as the expected
/// results of restores.
final class RestoreFixture implements AutoCloseable {
    static final Duration DEADLINE = Duration.ofSeconds(90);

    /// Uses intervals much shorter than in production, and samples HashKV continuously.
    private static final ArchiveSettings SETTINGS =
            TestArchiveSettings.withLists(
                    TestArchiveSettings.withPolling(
                            ArchiveSettings.DEFAULT.withFlush(Duration.ofMillis(150), 16 << 10),
                            Duration.ofMillis(150),
                            Duration.ofMillis(500)),
                    Duration.ofMillis(500));

    private static final JsonMapper JSON = new JsonMapper();

    final InProcessCli manager;
    final List<ExpectedState> expectedStates = new ArrayList<>();
    private final EtcdTestBinaries programs;
    final Cluster cluster;
    private final StoreAddress address;
    final BackupStore store;
    private @Nullable Archiving archiving;

    /// The cluster's keys at one revision.
    ///
    /// @param pairs in the format of [#pairs]
    record ExpectedState(long revision, List<String> pairs) {}

    private record Archiving(ClusterArchiver archiver, Thread thread) {}

    private RestoreFixture(InProcessCli manager, EtcdTestBinaries programs, Cluster cluster)
            throws IOException {
        this.manager = manager;
        this.programs = programs;
        this.cluster = cluster;
        this.address = new StoreAddress.Directory(manager.stateRoot().resolve("store"));
        this.store = Stores.openOrCreate(address, StoreSettings.DEFAULT);
    }

    static RestoreFixture start(Path stateRoot, String version) throws Exception {
        return start(stateRoot, version, "--local", "1", "--etcd-version", version);
    }

    /// @param create options for `cluster create`
    static RestoreFixture start(Path stateRoot, String version, String... create) throws Exception {
        var manager = new InProcessCli(stateRoot);
        var command = new ArrayList<>(List.of("cluster", "create", "dev"));
        command.addAll(List.of(create));
        manager.succeed(command.toArray(String[]::new));
        var bench =
                new RestoreFixture(
                        manager, EtcdTestBinaries.of(version), open(manager.stateRoot(), "dev"));
        bench.startArchiver();
        return bench;
    }

    static Cluster open(Path root, String name) throws IOException {
        var stateRoot = ManagerState.open(root);
        return ClusterConnector.system(InstantSource.system())
                .open(stateRoot, stateRoot.cluster(name).orElseThrow());
    }

    /// Starts the archiver.
    void startArchiver() throws Exception {
        startArchiver(SETTINGS);
    }

    void startArchiver(ArchiveSettings settings) throws Exception {
        var archiver =
                ClusterArchiver.of(
                        cluster,
                        new ClusterArchiver.Context(
                                store,
                                address,
                                "test",
                                "test",
                                () -> {},
                                Clock.of(InstantSource.system())),
                        settings,
                        ChangeListener.NONE);
        var thread =
                Thread.ofVirtual()
                        .start(() -> {
                            try {
                                archiver.archiver().run();
                            } catch (InterruptedException e) {
                                Thread.currentThread().interrupt();
                            } catch (IOException e) {
                                throw new IllegalStateException(e);
                            }
                        });
        archiving = new Archiving(archiver, thread);
        await("the archiver")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> archiver.archiver().status().state() == State.STREAMING);
    }

    /// Stops the archiver after it has uploaded all received changes.
    void stopArchiver() throws InterruptedException {
        if (archiving != null) {
            archiving.archiver().archiver().stop();
            archiving.thread().join();
            archiving.archiver().close();
            archiving = null;
        }
    }

    void awaitArchived(long revision) {
        var now =
                Objects.requireNonNull(archiving, "the archiver is not running")
                        .archiver()
                        .archiver();
        await("revision %d archived".formatted(revision))
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> now.status().archivedRevision() >= revision);
    }

    /// Makes random changes, and records the cluster's keys at regular intervals.
    void makeRandomChanges(long seed, int changes, int every) throws Exception {
        try (var random =
                RandomChanges.of(endpoint(cluster), ManagedCluster.tls(cluster.pki()), seed)) {
            for (int i = 1; i <= changes; i++) {
                random.next();
                if (i % every == 0) {
                    expectedStates.add(new ExpectedState(random.revision(), pairs(cluster)));
                }
            }
        }
    }

    /// Writes until the archive has a HashKV sample of a new revision, and then records the
    /// cluster's keys. A fast machine makes all other changes between two samples.
    void changeUntilSampled() throws Exception {
        long first = change("put", "sampled", "first");
        await("a HashKV sample in the archive")
                .atMost(DEADLINE)
                .until(() -> {
                    awaitArchived(change("put", "sampled", "next"));
                    return hasSampleFrom(first);
                });
        expectedStates.add(new ExpectedState(change("put", "sampled", "last"), pairs(cluster)));
    }

    private boolean hasSampleFrom(long revision) throws IOException {
        return archived().catalog().segments().stream()
                .flatMap(entry -> entry.segment().samples().stream())
                .anyMatch(sample -> sample.revision() >= revision);
    }

    private static Endpoint endpoint(Cluster cluster) throws IOException {
        return Observer.endpoint(cluster.spec().hosts().getFirst());
    }

    String etcdctl(String... arguments) throws Exception {
        return etcdctl(cluster, arguments);
    }

    private String etcdctl(Cluster of, String... arguments) throws Exception {
        return new Etcdctl(programs, ManagedCluster.tls(of.pki())).run(endpoint(of), "", arguments);
    }

    /// Grants a lease with a given ID, which etcdctl cannot do.
    void grant(long lease, long seconds) throws IOException {
        var channel = channel();
        try {
            grant(channel, lease, seconds);
        } finally {
            channel.shutdownNow();
        }
    }

    /// Grants the leases 1 to `count`, and attaches a key to each.
    void grantWithKeys(int count, long seconds) throws IOException {
        var channel = channel();
        try {
            var _ =
                    LongStream.rangeClosed(1, count)
                            .boxed()
                            .gather(
                                    Gatherers.mapConcurrent(
                                            200,
                                            lease -> {
                                                grant(channel, lease, seconds);
                                                return KVGrpc.newBlockingStub(channel)
                                                        .withDeadlineAfter(DEADLINE)
                                                        .put(
                                                                PutRequest.newBuilder()
                                                                        .setKey(
                                                                                ByteString
                                                                                        .copyFromUtf8(
                                                                                                "session/"
                                                                                                        + lease))
                                                                        .setLease(lease)
                                                                        .build());
                                            }))
                            .toList();
        } finally {
            channel.shutdownNow();
        }
    }

    private static void grant(ManagedChannel channel, long lease, long seconds) {
        var _ =
                LeaseGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(DEADLINE)
                        .leaseGrant(
                                LeaseGrantRequest.newBuilder()
                                        .setID(lease)
                                        .setTTL(seconds)
                                        .build());
    }

    private ManagedChannel channel() throws IOException {
        var tls = ManagedCluster.tls(cluster.pki());
        return NettyChannelBuilder.forTarget(endpoint(cluster).toString())
                .sslContext(
                        GrpcSslContexts.forClient()
                                .trustManager(tls.caFile().orElseThrow().toFile())
                                .keyManager(
                                        tls.client().orElseThrow().certFile().toFile(),
                                        tls.client().orElseThrow().keyFile().toFile())
                                .build())
                .build();
    }

    /// Runs etcdctl against another cluster in the same state directory.
    String etcdctlOf(String name, String... arguments) throws Exception {
        try (var other = open(manager.stateRoot(), name)) {
            return etcdctl(other, arguments);
        }
    }

    /// Writes a value that is too large for a command line.
    ///
    /// @return its revision
    long put(String key, byte[] value) throws Exception {
        var tls = ManagedCluster.tls(cluster.pki());
        try (var keys = KeyValueClient.of(List.of(endpoint(cluster)), tls, DEADLINE)) {
            return keys.put(key, value);
        }
    }

    /// Makes one change and returns its revision.
    long change(String... arguments) throws Exception {
        var command = new ArrayList<>(List.of(arguments));
        command.addAll(List.of("-w", "json"));
        return JSON.readTree(etcdctl(command.toArray(String[]::new)))
                .path("header")
                .path("revision")
                .asLong();
    }

    /// Returns all keys of the named cluster, as reported by etcdctl.
    List<String> pairs(String name) throws Exception {
        try (var other = open(manager.stateRoot(), name)) {
            return pairs(other);
        }
    }

    private List<String> pairs(Cluster of) throws Exception {
        return JSON.readTree(etcdctl(of, "get", "", "--prefix", "-w", "json"))
                .path("kvs")
                .valueStream()
                .map(RestoreFixture::text)
                .sorted()
                .toList();
    }

    /// Returns the granted TTL of a lease in the named cluster.
    long grantedSeconds(String name, long lease) throws Exception {
        try (var other = open(manager.stateRoot(), name)) {
            return JSON.readTree(
                            etcdctl(
                                    other,
                                    "lease",
                                    "timetolive",
                                    Long.toHexString(lease),
                                    "-w",
                                    "json"))
                    .path("granted-ttl")
                    .asLong();
        }
    }

    private static String text(JsonNode pair) {
        return text(
                pair.path("key").asString(),
                pair.path("value").asString(),
                pair.path("create_revision").asLong(),
                pair.path("mod_revision").asLong(),
                pair.path("version").asLong(),
                pair.path("lease").asLong());
    }

    private static String text(
            String key, String value, long created, long modified, long version, long lease) {
        return "%s=%s create %d mod %d version %d lease %d"
                .formatted(key, value, created, modified, version, lease);
    }

    /// Returns the live keys in a snapshot file at a revision; 0 means the last revision.
    static List<String> pairs(Path file, long revision) throws Exception {
        var pairs = new ArrayList<String>();
        try (var snapshot = SnapshotFile.open(file)) {
            Rebuild.from(snapshot)
                    .upTo(revision)
                    .forEachLive(entry ->
                            pairs.add(
                                    text(
                                            base64(entry.key()),
                                            base64(entry.value()),
                                            entry.createRevision(),
                                            entry.modRevision(),
                                            entry.version(),
                                            entry.lease())));
        }
        return pairs.stream().sorted().toList();
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    /// Returns the leases that keys in a snapshot file use, and asserts that the file contains them
    /// all.
    static Set<Long> leases(Path file) throws Exception {
        var used = new HashSet<Long>();
        var known = new HashSet<Long>();
        try (var snapshot = SnapshotFile.open(file)) {
            Rebuild.from(snapshot)
                    .forEachLive(entry -> {
                        if (entry.lease() != 0) {
                            used.add(entry.lease());
                        }
                    });
            snapshot.forEachLease(lease -> {
                assertThat(lease.ttlSeconds()).isEqualTo(3600);
                known.add(lease.id());
            });
        }
        assertThat(known).containsAll(used);
        return used;
    }

    /// Opens the backups and the archive as a restore source.
    RestoreRepository archived() throws IOException {
        var log = ChangeLog.open(store, "dev", cluster.pki().signer().verifyingKey());
        return new RestoreRepository(BackupRepository.open(store, "dev"), log, log.catalog());
    }

    /// Returns the segment file that contains a revision.
    Path segment(long revision) throws IOException {
        var entry =
                archived().catalog().segments().stream()
                        .filter(at -> at.first() <= revision && revision <= at.last())
                        .findFirst()
                        .orElseThrow();
        return manager.stateRoot().resolve("store").resolve(entry.key().text());
    }

    /// Returns the backup and segments that restore a revision.
    RestoreChain chain(long revision) throws IOException {
        var startArchiver = archived();
        var holdings =
                new RestorableCatalog(
                        new StoredHistory(
                                startArchiver
                                        .backups()
                                        .catalog()
                                        .markedFor(cluster.pki().signer().verifyingKey()),
                                startArchiver.catalog(),
                                Lineages.NONE));
        return holdings.chain(holdings.lineages().getFirst(), revision).orElseThrow();
    }

    @Override
    public void close() throws Exception {
        stopArchiver();
        cluster.close();
        store.close();
        for (var name : ManagerState.open(manager.stateRoot()).clusters()) {
            manager.run("cluster", "destroy", name, "--confirm", name);
        }
    }
}
