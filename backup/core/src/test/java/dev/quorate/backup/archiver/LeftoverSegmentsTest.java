package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Clock;
import dev.quorate.backup.archiver.BaseSnapshots.Base;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Tests recovery of the spool after a crash, including when the store's listing is incomplete.
class LeftoverSegmentsTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final SigningKey KEY = SigningKey.create();

    @TempDir private Path root;
    private Spool spool;
    private BackupStore store;
    private ChangeLog log;

    @BeforeEach
    void open() throws IOException {
        open("store");
    }

    /// Returns the spool as a restarted archiver sees it.
    private void open(String name) throws IOException {
        spool = new Spool(new StoredClusterState(root), name);
        store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve(name)), StoreSettings.DEFAULT);
        log = ChangeLog.open(store, "test", KEY.verifyingKey());
    }

    @AfterEach
    void close() {
        store.close();
    }

    private LocalSegment spooled(LogPosition start, int revisions) throws IOException {
        try (var tail = ActiveSegment.open(spool.activeFile(), start)) {
            write(tail, revisions);
            return tail.finish(
                    spool.of(LINEAGE),
                    new ActiveSegment.FooterData(
                            AuthState.UNKNOWN, List.of(), new WriterId("0a0b0c0d", "ops1")),
                    KEY);
        }
    }

    private static void write(ActiveSegment tail, int revisions) throws IOException {
        for (int i = 1; i <= revisions; i++) {
            tail.begin(tail.position().revision() + 1);
            tail.event(false, new byte[] {(byte) i});
            tail.end(Instant.EPOCH, Instant.EPOCH.plusSeconds(i));
        }
    }

    private void publishAll() throws InterruptedException {
        var uploader = new SegmentUploader(spool, log, () -> {}, new ArchiverProgress(spool));
        while (spool.size() > 0) {
            assertThat(uploader.next(Duration.ZERO)).isTrue();
        }
    }

    private ChainStart resume(String name) throws Exception {
        return resume(name, -1);
    }

    /// Restarts the archiver with a snapshot of revision 100 and uploads the queued segments.
    private ChainStart resume(String name, long compactRevision) throws Exception {
        var setup =
                new ArchiverSetup(
                        "uid",
                        LINEAGE,
                        Incarnation.NONE,
                        neverCalled(WatchClient.class),
                        neverCalled(Etcd.class),
                        List::of,
                        (_, _) ->
                                new Base(
                                        LINEAGE,
                                        100,
                                        compactRevision,
                                        Instant.EPOCH,
                                        PublishedDigest.NONE),
                        BackupRepository.open(store, "test"),
                        log,
                        name,
                        KEY,
                        new ChainKeys(new StoredClusterState(root), AgeRecipients.NONE),
                        new StoredClusterState(root),
                        () -> {},
                        ArchiveSettings.DEFAULT,
                        Clock.of(InstantSource.fixed(Instant.EPOCH)),
                        new WriterId("0a0b0c0d", "ops1"));
        var start = new ResumePointResolver(setup, spool, new ArchiverProgress(spool)).resume();
        assertThat(start.position().revision()).isEqualTo(100);
        publishAll();
        return start;
    }

    private static <T> T neverCalled(Class<T> members) {
        return members.cast(
                Proxy.newProxyInstance(
                        members.getClassLoader(),
                        new Class<?>[] {members},
                        (_, method, _) -> {
                            throw new AssertionError("unexpected call: " + method.getName());
                        }));
    }

    private List<Long> stored() throws IOException {
        return log.catalog().segments().stream().map(Entry::first).toList();
    }

    /// The cluster has moved to a bucket, and has begun to encrypt in the same change.
    @Test
    void neverQueuesAnUnencryptedSegmentForANewBucket() throws Exception {
        spooled(LogPosition.start(LINEAGE, 0), 30);
        var gate =
                EncryptionGate.withoutSpec(
                        StoreAddress.parse("s3://backups"), store, "test", KEY.verifyingKey());

        var last =
                new LeftoverSegments(spool, KEY.verifyingKey(), Optional.of(gate))
                        .take(LINEAGE, Optional.empty(), ChainKey.NONE);
        spool.releaseWithheld();

        assertThat(last).isEmpty();
        assertThat(spool.size()).isZero();
    }

    @Test
    void uploadsSegmentsBeforeNewChainEvenIfPredecessorIsNotListed() throws Exception {
        var shown = spooled(LogPosition.start(LINEAGE, 0), 30);
        log.publish(shown);
        var hidden = spooled(shown.end(), 19);
        var waiting = spooled(hidden.end(), 50);
        var afterGap = spooled(LogPosition.start(LINEAGE, 120), 10);
        Files.delete(hidden.file());

        var last =
                new LeftoverSegments(spool, KEY.verifyingKey(), Optional.empty())
                        .take(LINEAGE, Optional.of(shown.segment()), ChainKey.NONE);
        publishAll();

        assertThat(last).contains(afterGap.segment());
        assertThat(stored()).containsExactly(1L, waiting.first(), afterGap.first());
    }

    /// Another manager continued from a snapshot while this one was disconnected.
    @Test
    void uploadsMissingSegmentEvenIfStoreHasLaterOnes() throws Exception {
        var shown = spooled(LogPosition.start(LINEAGE, 0), 30);
        spool.add(shown);
        publishAll();
        var waiting = spooled(shown.end(), 19);
        var others = spooled(LogPosition.start(LINEAGE, 80), 20);
        log.publish(others);
        Files.delete(others.file());

        var last =
                new LeftoverSegments(spool, KEY.verifyingKey(), Optional.empty())
                        .take(LINEAGE, Optional.of(others.segment()), ChainKey.NONE);
        publishAll();

        assertThat(last).isEmpty();
        assertThat(stored()).containsExactly(1L, waiting.first(), others.first());
        assertThat(waiting.file()).doesNotExist();
    }

    @Test
    void withholdsSegmentWhoseRevisionsWillBeFetchedAgain() throws Exception {
        var shown = spooled(LogPosition.start(LINEAGE, 0), 30);
        log.publish(shown);
        var lost = spooled(shown.end(), 19);
        var waiting = spooled(lost.end(), 50);
        Files.delete(lost.file());

        var last =
                new LeftoverSegments(spool, KEY.verifyingKey(), Optional.empty())
                        .take(LINEAGE, Optional.of(shown.segment()), ChainKey.NONE);
        publishAll();

        assertThat(last).isEmpty();
        assertThat(stored()).containsExactly(1L);
        assertThat(waiting.file()).exists();
    }

    /// Otherwise, changes after a rollback would be linked to the old history.
    @Test
    void resumingFromSpoolProvidesHashForRollbackCheck() throws Exception {
        var start = LogPosition.start(LINEAGE, 0);
        spooled(start, 100);
        try (var tail = ActiveSegment.open(root.resolve("tail"), start)) {
            write(tail, 99);

            assertThat(resume("store").beforeLast()).contains(tail.position().hash());
        }
    }

    @Test
    void refetchesChangesCorruptedBeforeFinalization() throws Exception {
        var good = spooled(LogPosition.start(LINEAGE, 0), 100);
        LocalSegment changed;
        try (var tail = ActiveSegment.open(spool.activeFile(), good.end())) {
            write(tail, 3);
            tail.begin(104);
            tail.event(false, new byte[1]);
            // Force the buffered changes into the file.
            tail.abandon();
            try (var file = new RandomAccessFile(spool.activeFile().toFile(), "rw")) {
                file.seek(1 + Long.BYTES + 1 + Integer.BYTES);
                file.write(99);
            }
            changed =
                    tail.finish(
                            spool.of(LINEAGE),
                            new ActiveSegment.FooterData(
                                    AuthState.UNKNOWN, List.of(), new WriterId("0a0b0c0d", "ops1")),
                            KEY);
        }

        resume("store");

        assertThat(stored()).containsExactly(1L);
        assertThat(changed.file()).exists();
    }

    @Test
    void unreadableFileDoesNotBlockOtherUploads() throws Exception {
        spooled(LogPosition.start(LINEAGE, 0), 100);
        var bad = spooled(LogPosition.start(LINEAGE, 300), 10).file();
        Files.delete(bad);
        Files.createDirectory(bad);

        resume("store");

        assertThat(stored()).containsExactly(1L);
    }

    @Test
    void freesUploadedSegmentEvenIfWatermarkCannotBeWritten() throws Exception {
        spool.add(spooled(LogPosition.start(LINEAGE, 0), 30));
        Files.createDirectory(root.resolve("spool/archived.json"));
        var progress = new ArchiverProgress(spool);
        progress.startFrom(LINEAGE, 30, 0);

        new SegmentUploader(spool, log, () -> {}, progress).next(Duration.ZERO);

        assertThat(stored()).containsExactly(1L);
        assertThat(progress.status().archivedRevision()).isEqualTo(30);
        assertThat(spool.size()).isZero();
        assertThat(spool.bytes()).isZero();
    }

    @Test
    void failsArchiverWhenSpooledSegmentIsCorrupt() throws Exception {
        var sealed = spooled(LogPosition.start(LINEAGE, 0), 30);
        spool.add(sealed);
        var bytes = Files.readAllBytes(sealed.file());
        bytes[bytes.length / 2] ^= 1;
        Files.write(sealed.file(), bytes);
        var progress = new ArchiverProgress(spool);

        new SegmentUploader(spool, log, () -> {}, progress).next(Duration.ZERO);

        assertThatThrownBy(progress::throwFailure).hasMessageContaining("missing or corrupt");
        assertThat(stored()).isEmpty();
        assertThat(spool.leftovers(KEY.verifyingKey())).isEmpty();
        assertThat(sealed.file()).doesNotExist();
    }

    @Test
    void keepsRetryingWhileStoreIsUnreachable() throws Exception {
        spool.add(spooled(LogPosition.start(LINEAGE, 0), 30));
        var progress = new ArchiverProgress(spool);

        var done =
                new SegmentUploader(
                                spool,
                                log,
                                () -> {
                                    throw new IOException("away");
                                },
                                progress)
                        .next(Duration.ZERO);

        assertThat(done).isFalse();
        assertThatCode(progress::throwFailure).doesNotThrowAnyException();
    }

    /// The previous store is lost.
    @Test
    void recordsGapForRevisionsInPreviousStore() throws Exception {
        var first = spooled(LogPosition.start(LINEAGE, 0), 30);
        spool.add(first);
        publishAll();
        spooled(first.end(), 19);
        store.close();
        open("another");

        resume("another");

        assertThat(stored()).containsExactly(31L);
        assertThat(log.catalog().runsMissingStart(_ -> ChainKey.NONE)).isEmpty();
        assertThat(log.catalog().gaps())
                .singleElement()
                .satisfies(gap -> {
                    assertThat(gap.first()).isEqualTo(30);
                    assertThat(gap.last()).isEqualTo(30);
                });
    }

    /// The revisions in between are in neither store.
    @Test
    void doesNotAttributeLostRevisionsToPreviousStore() throws Exception {
        var first = spooled(LogPosition.start(LINEAGE, 0), 30);
        spool.add(first);
        publishAll();
        var lost = spooled(first.end(), 30);
        spooled(lost.end(), 10);
        Files.delete(lost.file());
        store.close();
        open("another");

        resume("another");

        assertThat(stored()).containsExactly(61L);
        assertThat(log.catalog().gaps()).isEmpty();
        assertThat(log.catalog().runsMissingStart(_ -> ChainKey.NONE)).hasSize(1);
    }

    @Test
    void recordsGapBeforeChainStartOnlyIfSnapshotIsElsewhere() throws Exception {
        spool.add(spooled(LogPosition.start(LINEAGE, 0), 30));
        publishAll();
        spooled(LogPosition.start(LINEAGE, 20), 20);
        store.close();
        open("another");

        var left = new LeftoverSegments(spool, KEY.verifyingKey(), Optional.empty());
        assertThat(left.elsewhere(LINEAGE, ChainKey.NONE, Set.of(20L), Instant.EPOCH)).isEmpty();
        assertThat(left.elsewhere(LINEAGE, ChainKey.NONE, Set.of(), Instant.EPOCH))
                .hasValueSatisfying(snapshot -> assertThat(snapshot.last()).isEqualTo(20));
    }

    /// The spool filled up while the previous store was down.
    @Test
    void recordsGapForRevisionsCompactedAfterSpooledSegments() throws Exception {
        var first = spooled(LogPosition.start(LINEAGE, 0), 30);
        spool.add(first);
        publishAll();
        spooled(first.end(), 19);
        store.close();
        open("another");

        resume("another", 90);

        assertThat(stored()).containsExactly(31L);
        assertThat(log.catalog().gaps().getLast())
                .satisfies(gap -> {
                    assertThat(gap.first()).isEqualTo(50);
                    assertThat(gap.last()).isEqualTo(89);
                    assertThat(gap.intended()).isFalse();
                });
    }

    @Test
    void stillReportsRevisionsLostByCurrentStore() throws Exception {
        var first = spooled(LogPosition.start(LINEAGE, 0), 30);
        spool.add(first);
        publishAll();
        spooled(first.end(), 19);
        log.delete(log.catalog().segments().getFirst());
        store.close();
        open("store");

        resume("store");

        assertThat(stored()).containsExactly(31L);
        assertThat(log.catalog().gaps()).isEmpty();
        assertThat(log.catalog().runsMissingStart(_ -> ChainKey.NONE)).hasSize(1);
    }
}
