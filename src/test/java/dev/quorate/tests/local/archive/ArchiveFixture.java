package dev.quorate.tests.local.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.Archiver;
import dev.quorate.backup.archiver.TestArchiveSettings;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.etcd.grpc.GrpcWatchClient;
import dev.quorate.manager.etcd.proto.KeyValue;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.EtcdProcesses;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.jspecify.annotations.Nullable;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/// A test fixture with a real etcd cluster, a backup store and the archivers between them.
public final class ArchiveFixture implements AutoCloseable {
    static final Duration DEADLINE = Duration.ofSeconds(90);

    /// Shorter intervals than in production, to keep the tests fast.
    static final ArchiveSettings SETTINGS =
            TestArchiveSettings.withPolling(
                    ArchiveSettings.DEFAULT.withFlush(Duration.ofMillis(200), 64 << 10),
                    Duration.ofMillis(200),
                    Duration.ofMinutes(10));

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final JsonMapper JSON = new JsonMapper();

    public final EtcdProcesses cluster;
    public final Path root;
    final SigningKey key;
    final BackupStore store;
    public final Etcd etcd;
    final WatchClient changes;
    final BackupRepository backups;
    public final ChangeLog log;
    final LineageId lineage;
    final AgeRecipients recipients;
    final AgeIdentities identities;
    private final List<RunningArchiver> running = new ArrayList<>();

    private ArchiveFixture(
            EtcdProcesses cluster,
            Path root,
            SigningKey key,
            BackupStore store,
            Etcd etcd,
            WatchClient changes,
            LineageId lineage,
            AgeRecipients recipients,
            AgeIdentities identities) {
        this.recipients = recipients;
        this.identities = identities;
        this.cluster = cluster;
        this.root = root;
        this.key = key;
        this.store = store;
        this.etcd = etcd;
        this.changes = changes;
        this.backups = BackupRepository.open(store, ArchiverContext.CLUSTER);
        this.log =
                ChangeLog.open(store, ArchiverContext.CLUSTER, key.verifyingKey())
                        .withIdentities(identities);
        this.lineage = lineage;
    }

    public static ArchiveFixture start(Path root, String version, int members, String... flags)
            throws Exception {
        var address = new StoreAddress.Directory(root.resolve("store"));
        return start(
                root, version, members, Stores.openOrCreate(address, StoreSettings.DEFAULT), flags);
    }

    public static ArchiveFixture start(
            Path root, String version, int members, BackupStore store, String... flags)
            throws Exception {
        return start(root, version, members, store, AgeRecipients.NONE, AgeIdentities.NONE, flags);
    }

    /// Starts a fixture with encrypted backups. Assertions decrypt them with `identities`.
    static ArchiveFixture startEncrypted(
            Path root,
            String version,
            int members,
            AgeRecipients recipients,
            AgeIdentities identities,
            String... flags)
            throws Exception {
        var address = new StoreAddress.Directory(root.resolve("store"));
        var store = Stores.openOrCreate(address, StoreSettings.DEFAULT);
        return start(root, version, members, store, recipients, identities, flags);
    }

    private static ArchiveFixture start(
            Path root,
            String version,
            int members,
            BackupStore store,
            AgeRecipients recipients,
            AgeIdentities identities,
            String... flags)
            throws Exception {
        var cluster =
                EtcdProcesses.start(
                        EtcdTestBinaries.of(version),
                        Files.createDirectory(root.resolve("cluster")),
                        members,
                        flags);
        var changes = new GrpcWatchClient(cluster.tls());
        var id = changes.revision(cluster.member(1).endpoint(), CALL_TIMEOUT).clusterId();
        return new ArchiveFixture(
                cluster,
                root,
                SigningKey.create(),
                store,
                new GrpcEtcd(cluster.tls()),
                changes,
                LineageId.of(
                        id,
                        new Incarnation("bench-" + UUID.randomUUID().toString().substring(0, 8))),
                recipients,
                identities);
    }

    /// An archiver that runs in its own thread.
    static final class RunningArchiver implements AutoCloseable {
        final Archiver archiver;
        private final Thread thread;
        private volatile @Nullable Throwable failure;

        private RunningArchiver(Archiver archiver) {
            this.archiver = archiver;
            this.thread =
                    Thread.ofVirtual()
                            .start(() -> {
                                try {
                                    archiver.run();
                                } catch (InterruptedException interrupted) {
                                    Thread.currentThread().interrupt();
                                } catch (Throwable thrown) {
                                    failure = thrown;
                                }
                            });
        }

        ArchiverStatus status() {
            return archiver.status();
        }

        void awaitArchived(long revision) {
            await("revision %d archived".formatted(revision))
                    .atMost(DEADLINE)
                    .pollInterval(Duration.ofMillis(50))
                    .failFast("the archiver failed", () -> failure != null)
                    .until(() -> status().archivedRevision() >= revision);
        }

        void awaitState(ArchiverStatus.State state) {
            await(state.toString())
                    .atMost(DEADLINE)
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> status().state() == state);
        }

        @Nullable Throwable failure() {
            return failure;
        }

        /// Interrupts the archiver without letting it flush.
        void interrupt() throws InterruptedException {
            thread.interrupt();
            thread.join();
        }

        @Override
        public void close() {
            archiver.stop();
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    public RunningArchiver archiver() {
        return archiver("spool", SETTINGS);
    }

    public RunningArchiver archiver(String spool, ArchiveSettings settings) {
        return archiver(context(), spool, settings);
    }

    public RunningArchiver archiver(
            ArchiverContext context, String spool, ArchiveSettings settings) {
        return run(context.archiver(spool, settings));
    }

    public RunningArchiver run(Archiver archiver) {
        var started = new RunningArchiver(archiver);
        running.add(started);
        return started;
    }

    ArchiverContext context() {
        return new ArchiverContext(
                root, key, store, etcd, changes, lineage, this::endpoints, recipients);
    }

    public List<Endpoint> endpoints() {
        return cluster.members().stream()
                .filter(EtcdProcess::isRunning)
                .map(EtcdProcess::endpoint)
                .toList();
    }

    /// Returns the cluster's current revision from any member that responds.
    public long revision() {
        return await("a linearizable read")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(100))
                .until(this::revisionOrZero, revision -> revision > 0);
    }

    private long revisionOrZero() throws InterruptedException {
        for (var endpoint : endpoints()) {
            try {
                return changes.revision(endpoint, CALL_TIMEOUT).revision();
            } catch (EtcdException unreachable) {
                System.err.println(unreachable.getMessage());
            }
        }
        return 0;
    }

    /// Waits for a leader and returns it.
    EtcdProcess leader() {
        return await("a leader")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(100))
                .ignoreException(IllegalStateException.class)
                .until(cluster::leader, found -> true);
    }

    LogCatalog catalog() throws IOException {
        return log.catalog();
    }

    RecoveryWindow window() throws IOException {
        return RecoveryWindow.of(backups.catalog().markedFor(key.verifyingKey()), catalog());
    }

    /// Returns the archived changes after a revision, by revision. Fails if a revision is missing.
    TreeMap<Long, List<Archived>> archived(LineageId of, long after) throws IOException {
        var byRevision = new TreeMap<Long, List<Archived>>();
        var scratch = ScratchDirectory.at(Files.createDirectories(root.resolve("scratch")));
        try (var cursor = log.read(catalog(), of, after, scratch)) {
            var expected = after + 1;
            while (cursor.nextRevision()) {
                assertThat(cursor.revision()).isEqualTo(expected++);
                var events = new ArrayList<Archived>();
                while (cursor.nextEvent()) {
                    events.add(
                            new Archived(cursor.deletion(), KeyValue.parseFrom(cursor.keyValue())));
                }
                assertThat(cursor.notBefore()).isBeforeOrEqualTo(cursor.notAfter());
                byRevision.put(cursor.revision(), events);
            }
            assertThat(cursor.unusable()).isEmpty();
        }
        return byRevision;
    }

    record Archived(boolean deletion, KeyValue keyValue) {}

    /// Asserts that every acknowledged write is archived at its revision and that the archive has
    /// reached the cluster's revision.
    void expectAllArchived(Map<Long, String> acknowledged) throws IOException {
        var archived = new TreeMap<Long, String>();
        archived(lineage, 1)
                .forEach((revision, events) ->
                        archived.put(
                                revision, events.getFirst().keyValue().getValue().toStringUtf8()));
        assertThat(acknowledged).isNotEmpty();
        assertThat(archived.lastKey()).isEqualTo(revision());
        var missing = new TreeMap<>(acknowledged);
        missing.entrySet().removeAll(archived.entrySet());
        assertThat(missing).isEmpty();
    }

    /// Replays the archive into an empty keyspace and compares keys, values, revisions, versions
    /// and leases with the output of etcdctl. The archive must start at the cluster's first
    /// revision.
    void expectReplayMatchesCluster(LineageId of) throws Exception {
        var revision = revision();
        var state = new TreeMap<String, KeyValue>();
        var changes = archived(of, 1);
        assertThat(changes.lastKey()).isEqualTo(revision);
        changes.values()
                .forEach(events ->
                        events.forEach(event -> {
                            var name = base64(event.keyValue().getKey().toByteArray());
                            if (event.deletion()) {
                                assertThat(state.remove(name)).as(name).isNotNull();
                            } else {
                                state.put(name, event.keyValue());
                            }
                        }));
        var member = cluster.members().stream().filter(EtcdProcess::isRunning).findFirst();
        var answer =
                JSON.readTree(
                        cluster.etcdctl(member.orElseThrow(), "get", "", "--prefix", "-w", "json"));
        assertThat(state.values().stream().map(ArchiveFixture::text).sorted().toList())
                .isEqualTo(
                        answer.path("kvs")
                                .valueStream()
                                .map(ArchiveFixture::text)
                                .sorted()
                                .toList());
    }

    private static String text(KeyValue pair) {
        return "%s=%s create %d mod %d version %d lease %d"
                .formatted(
                        base64(pair.getKey().toByteArray()),
                        base64(pair.getValue().toByteArray()),
                        pair.getCreateRevision(),
                        pair.getModRevision(),
                        pair.getVersion(),
                        pair.getLease());
    }

    private static String text(JsonNode pair) {
        return "%s=%s create %d mod %d version %d lease %d"
                .formatted(
                        pair.path("key").asString(),
                        pair.path("value").asString(),
                        pair.path("create_revision").asLong(),
                        pair.path("mod_revision").asLong(),
                        pair.path("version").asLong(),
                        pair.path("lease").asLong());
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    @Override
    public void close() {
        running.forEach(RunningArchiver::close);
        changes.close();
        etcd.close();
        cluster.close();
        store.close();
    }
}
