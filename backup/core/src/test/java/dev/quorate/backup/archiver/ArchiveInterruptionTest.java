package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.quorate.Clock;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.backup.archiver.BaseSnapshots.Base;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog.Run;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchClient.StoreRevision;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.WatchStream.Change;
import dev.quorate.manager.etcd.WatchStream.Message;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;

/// Tests the archiver when revisions are compacted or skipped, or the cluster becomes unavailable.
@Timeout(60)
class ArchiveInterruptionTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final Endpoint MEMBER = new Endpoint("10.0.0.1", 1);

    @TempDir private Path root;
    private final SigningKey key = SigningKey.create();
    private final List<Long> watchedFrom = new ArrayList<>();
    private final ArrayDeque<WatchStream> watches = new ArrayDeque<>();
    private final ArrayDeque<Base> bases = new ArrayDeque<>();
    private WatchSources sources = () -> List.of(MEMBER);
    private BaseSnapshots snapshots = (_, _) -> bases.remove();
    private Duration skipped = Duration.ZERO;
    private final List<Duration> waits = new ArrayList<>();
    private boolean skipsWaits;
    private long revision;
    private BackupStore store;
    private ChangeLog log;
    private SteppedArchiver archiver;

    @BeforeEach
    void open() throws IOException {
        store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
        log = ChangeLog.open(store, "test", key.verifyingKey());
        archiver =
                new SteppedArchiver(
                        new ArchiverSetup(
                                "uid",
                                LINEAGE,
                                Incarnation.NONE,
                                member(WatchClient.class),
                                member(Etcd.class),
                                () -> sources.inOrder(),
                                (reason, findings) -> snapshots.take(reason, findings),
                                BackupRepository.open(store, "test"),
                                log,
                                "store",
                                key,
                                new ChainKeys(new StoredClusterState(root), AgeRecipients.NONE),
                                new StoredClusterState(root),
                                () -> {},
                                ArchiveSettings.DEFAULT.withFlush(Duration.ofMillis(50), 1 << 20),
                                new RecordingClock(),
                                new WriterId("0a0b0c0d", "ops1")));
    }

    @AfterEach
    void close() {
        store.close();
    }

    private final class RecordingClock implements Clock {
        @Override
        public Instant instant() {
            return Instant.now().plus(skipped);
        }

        @Override
        public long nanos() {
            return SYSTEM.nanos();
        }

        @Override
        public boolean await(CountDownLatch signal, Duration timeout) throws InterruptedException {
            waits.add(timeout);
            return Clock.super.await(signal, skipsWaits ? Duration.ZERO : timeout);
        }
    }

    private <T> T member(Class<T> asked) {
        return asked.cast(
                Proxy.newProxyInstance(
                        asked.getClassLoader(),
                        new Class<?>[] {asked},
                        (_, method, words) ->
                                switch (method.getName()) {
                                    case "revision" -> new StoreRevision(0xc1, revision);
                                    case "readable" -> false;
                                    case "watch" -> {
                                        watchedFrom.add((long) words[1]);
                                        yield watches.remove();
                                    }
                                    default -> throw new AssertionError(method);
                                }));
    }

    @FunctionalInterface
    private interface Next {
        Optional<Message> next() throws EtcdException;
    }

    private static WatchStream watchOf(Next next) {
        return new WatchStream() {
            @Override
            public Optional<Message> next(Duration wait) throws EtcdException {
                return next.next();
            }

            @Override
            public void close() {}
        };
    }

    private static OperatorException busy() {
        return ErrorCode.CLUSTER_BUSY.error(
                "the cluster is locked", Remedy.check("quorate daemon status"));
    }

    @Test
    void waitingForAnotherBackupIsAProblemOnlyAfterALongTime() throws Exception {
        var problems = new ArrayList<String>();
        snapshots =
                (_, _) -> {
                    problems.add(archiver.status().problem().map(Problem::text).orElse("none"));
                    if (problems.size() == 2) {
                        skipped = Archiver.LOCK_WAIT_MAX.plusSeconds(1);
                        archiver.stop();
                    }
                    throw busy();
                };

        archiver.archive();

        assertThat(problems).containsExactly("none", "none");
        assertThat(archiver.status().problem().orElseThrow().text())
                .contains(new Problem("the cluster is locked").text());
    }

    @ParameterizedTest
    @CsvSource({"DENIED, PT1M", "UNTRUSTED, PT1M", "OTHER, PT0.5S", "UNREACHABLE, PT0.5S"})
    void reportsAnErrorAtOnceAndBacksOffOnlyIfItIsPermanent(EtcdException.Kind kind, Duration wait)
            throws Exception {
        skipsWaits = true;
        revision = 10;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        var problems = new ArrayList<String>();
        sources =
                () -> {
                    problems.add(archiver.status().problem().map(Problem::text).orElse("none"));
                    watches.add(
                            watchOf(() -> {
                                throw new EtcdException(kind, "the cause");
                            }));
                    if (watchedFrom.size() == 9) {
                        archiver.stop();
                    }
                    return List.of(MEMBER);
                };

        archiver.archive();

        assertThat(problems).endsWith(Collections.nCopies(9, "the cause").toArray(String[]::new));
        assertThat(Collections.max(waits)).isEqualTo(wait);
    }

    @Test
    void responseThatIsTooLargeLeadsToASnapshotAndAGapWithItsCause() throws Exception {
        revision = 100;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        bases.add(new Base(LINEAGE, 100, 50, Instant.EPOCH, PublishedDigest.NONE));
        var first = new ArrayDeque<Message>(List.of(changed(11)));
        watches.add(
                watchOf(() -> {
                    if (first.isEmpty()) {
                        throw new EtcdException(EtcdException.Kind.TOO_LARGE, "the cause");
                    }
                    return Optional.of(first.remove());
                }));
        watches.add(
                watchOf(() -> {
                    archiver.stop();
                    return Optional.empty();
                }));

        archiver.archive();

        assertThat(watchedFrom).containsExactly(11L, 101L);
        assertThat(log.catalog().gaps())
                .singleElement()
                .returns(12L, Gap::first)
                .returns(49L, Gap::last)
                .returns("the cause", Gap::reason);
    }

    /// Uploading a large snapshot can take longer than etcd retains its history.
    @Test
    void startsChainBeforeSnapshotWhenCompactionOutrunsIt() throws Exception {
        revision = 100;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        bases.add(new Base(LINEAGE, 120, 50, Instant.EPOCH, PublishedDigest.NONE));
        watches.add(watchOf(() -> Optional.of(new Message.Canceled(50, "compacted"))));
        watches.add(
                watchOf(() -> {
                    archiver.stop();
                    return Optional.of(changed(101));
                }));

        archiver.archive();
        assertThat(archiver.publish()).isTrue();

        assertThat(watchedFrom).containsExactly(11L, 101L);
        assertThat(bases).as("the next snapshot is taken in the background").hasSize(1);
        assertThat(archiver.status().archivedRevision())
                .as("later revisions are not restorable yet")
                .isEqualTo(10);

        snapshots =
                (_, _) -> {
                    throw busy();
                };
        assertThatThrownBy(archiver::takePendingSnapshot).hasMessageContaining("locked");
        assertThat(archiver.status().problem()).isEmpty();
        snapshots = (_, _) -> bases.remove();
        archiver.takePendingSnapshot();
        archiver.takePendingSnapshot();

        assertThat(bases).isEmpty();
        assertThat(archiver.status().archivedRevision()).isEqualTo(101);
        assertThat(log.catalog().gaps())
                .singleElement()
                .returns(11L, Gap::first)
                .returns(49L, Gap::last);
    }

    @Test
    void tellsLostRevisionsFromThoseThatOnlyLackASnapshot() throws Exception {
        revision = 100;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        watches.add(watchOf(() -> Optional.of(new Message.Canceled(50, "compacted"))));
        watches.add(
                watchOf(() -> {
                    archiver.stop();
                    return Optional.of(changed(101));
                }));
        archiver.archive();
        snapshots =
                (_, _) -> {
                    throw new IOException("connection reset");
                };
        assertThatThrownBy(archiver::takePendingSnapshot).hasMessage("connection reset");

        snapshots = (_, _) -> new Base(LINEAGE, 5_000, 4_000, Instant.EPOCH, PublishedDigest.NONE);
        archiver.takePendingSnapshot();

        List<Gap> gaps = log.catalog().gaps();
        assertThat(gaps)
                .extracting(Gap::first, Gap::last)
                .containsExactly(tuple(11L, 100L), tuple(101L, 3_999L));
        assertThat(gaps.getFirst().reason()).contains("compacted at revision 50");
        assertThat(gaps.getLast().reason()).contains("the changes are archived");
    }

    @Test
    void gapEndsAtTheFirstSnapshotAfterAFailedOne() throws Exception {
        revision = 100;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        watches.add(watchOf(() -> Optional.of(new Message.Canceled(50, "compacted"))));
        watches.add(
                watchOf(() -> {
                    archiver.stop();
                    return Optional.of(changed(101));
                }));
        archiver.archive();
        snapshots =
                (_, _) -> {
                    throw new IOException("connection reset");
                };
        assertThatThrownBy(archiver::takePendingSnapshot).hasMessage("connection reset");

        storeScheduledSnapshot(120, 50);
        storeScheduledSnapshot(5_000, 4_000);
        archiver.takePendingSnapshot();

        assertThat(log.catalog().gaps())
                .extracting(Gap::first, Gap::last)
                .containsExactly(tuple(11L, 49L));
    }

    /// Stores a manifest and an object of the signed size, which is all that the catalog reads.
    private void storeScheduledSnapshot(long at, long compactRevision) throws Exception {
        var digest = new ContentDigest("0".repeat(64), 1);
        var taken = Instant.EPOCH.plusSeconds(at);
        var manifest =
                new Manifest(
                        "test",
                        "uid",
                        LINEAGE,
                        LINEAGE.clusterId(),
                        "3.6.16",
                        "3.6.0",
                        new Manifest.Source("test-1", new MemberId(1), at),
                        at,
                        compactRevision,
                        10,
                        42,
                        digest,
                        digest,
                        Optional.empty(),
                        new Manifest.Auth(false, 1),
                        "test",
                        taken,
                        taken,
                        List.of(),
                        new Manifest.Keyspace(
                                PublishedDigest.NONE, false, new WriterId("0a0b0c0d", "ops1")),
                        Optional.empty());
        var layout = new RepositoryLayout("test");
        store.put(layout.data(manifest), ObjectSource.of(new byte[1]), PutCondition.IF_ABSENT);
        store.put(
                layout.manifest(LINEAGE, manifest.id()),
                ObjectSource.of(SignedJson.write(manifest, key)),
                PutCondition.IF_ABSENT);
    }

    @Test
    void followsTheLineageThatItsPendingSnapshotOpens() throws Exception {
        var repository = BackupRepository.open(store, "test");
        revision = 100;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        watches.add(watchOf(() -> Optional.of(new Message.Canceled(50, "compacted"))));
        watches.add(
                watchOf(() -> {
                    snapshots =
                            (_, _) ->
                                    new Base(
                                            openSuccessor(repository),
                                            100,
                                            50,
                                            Instant.EPOCH,
                                            PublishedDigest.NONE);
                    assertThatCode(archiver::takePendingSnapshot).doesNotThrowAnyException();
                    return Optional.empty();
                }));
        watches.add(
                watchOf(() -> {
                    archiver.stop();
                    return Optional.of(changed(101));
                }));

        assertTimeoutPreemptively(Duration.ofMinutes(1), archiver::archive);
        publishAll();

        assertThat(log.newest(LINEAGE)).isEmpty();
        assertThat(log.newest(repository.lineages(key.verifyingKey()).current(LINEAGE)))
                .isPresent();
        assertThat(log.catalog().gaps()).isEmpty();
    }

    private LineageId openSuccessor(BackupRepository repository)
            throws IOException, InterruptedException {
        var successor = new LineageId(LINEAGE.clusterId() + "-bb");
        repository.openLineage(
                new LineageManifest(
                        successor,
                        new Incarnation("aa"),
                        LINEAGE.clusterId(),
                        Optional.of(new LineageOrigin("test", LINEAGE, 10)),
                        Instant.EPOCH),
                key);
        new HistoryLedger(new StoredClusterState(root), "store")
                .remember(
                        successor,
                        new HistoryLedger.NewSnapshot(
                                new BackupId(Instant.EPOCH, 100),
                                PublishedDigest.NONE,
                                Incarnation.NONE),
                        false);
        return successor;
    }

    @Test
    void takesSnapshotFirstWhenAnIdleChainIsCompacted() throws Exception {
        revision = 10;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        bases.add(new Base(LINEAGE, 100, 50, Instant.EPOCH, PublishedDigest.NONE));
        watches.add(
                watchOf(() -> {
                    revision = 100;
                    return Optional.of(new Message.Canceled(50, "compacted"));
                }));
        watches.add(
                watchOf(() -> {
                    archiver.stop();
                    return Optional.of(changed(101));
                }));

        archiver.archive();

        assertThat(bases).isEmpty();
    }

    @Test
    void refetchesRevisionSkippedByOneWatch() throws Exception {
        revision = 13;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        watches.add(only(11, 13));
        watches.add(only(12, 13));

        archiver.archive();
        publishAll();

        assertThat(watchedFrom).containsExactly(11L, 12L);
        assertThat(log.catalog().runs())
                .singleElement()
                .returns(11L, Run::first)
                .returns(13L, Run::last);
        assertThat(log.catalog().gaps()).isEmpty();
    }

    @Test
    void recordsGapAndTakesSnapshotWhenAllWatchesSkipRevision() throws Exception {
        revision = 13;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        bases.add(new Base(LINEAGE, 13, 13, Instant.EPOCH, PublishedDigest.NONE));
        watches.add(only(11, 13));
        for (int again = 1; again < Archiver.SKIPS_MAX; again++) {
            watches.add(only(13));
        }
        watches.add(only(14));

        archiver.archive();
        publishAll();

        assertThat(log.catalog().runs())
                .extracting(Run::first, Run::last)
                .containsExactly(tuple(11L, 11L), tuple(14L, 14L));
        assertThat(log.catalog().gaps())
                .singleElement()
                .returns(12L, Gap::first)
                .returns(12L, Gap::last)
                .returns("the members' watches skipped revisions 12 to 12", Gap::reason);
    }

    private void publishAll() throws InterruptedException {
        while (archiver.status().spooledSegments() > 0) {
            assertThat(archiver.publish()).isTrue();
        }
    }

    /// Returns a watch that delivers these revisions and then stops the archiver.
    private WatchStream only(long... revisions) {
        var left = Arrays.stream(revisions).iterator();
        return watchOf(() -> {
            if (left.hasNext()) {
                return Optional.of(changed(left.nextLong()));
            }
            archiver.stop();
            return Optional.empty();
        });
    }

    /// A restore needs these last changes most.
    @Test
    void finalizesLastChangesWhileNoMemberIsHealthy() throws Exception {
        revision = 11;
        bases.add(new Base(LINEAGE, 10, -1, Instant.EPOCH, PublishedDigest.NONE));
        var said = new ArrayDeque<Message>();
        said.add(changed(11));
        watches.add(
                watchOf(() -> {
                    if (said.isEmpty()) {
                        sources = this::noMembers;
                        throw new EtcdException(EtcdException.Kind.UNREACHABLE, "it is gone");
                    }
                    return Optional.of(said.remove());
                }));

        archiver.archive();

        assertThat(archiver.status().spooledSegments()).isOne();
    }

    private static Message changed(long revision) {
        return new Message.Changed(
                List.of(new Change(false, revision, 0, new byte[] {0x0a, 1, 'k'})), false);
    }

    private List<Endpoint> noMembers() {
        if (archiver.status().spooledSegments() > 0) {
            archiver.stop();
        }
        return List.of();
    }
}
