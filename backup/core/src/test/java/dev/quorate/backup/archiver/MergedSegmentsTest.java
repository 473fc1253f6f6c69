package dev.quorate.backup.archiver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.status.CleanupRefusal;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.WatchClient.AuthState;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Tests merging, with one revision per segment and three segments per merge.
class MergedSegmentsTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final SigningKey KEY = SigningKey.create();

    @TempDir private Path root;
    private Spool spool;
    private ArchiverProgress progress;
    private BackupStore store;
    private ChangeLog log;
    private SegmentUploader uploader;
    private MergedSegmentCleaner cleaner;
    private ActiveSegment tail;

    @BeforeEach
    void open() throws IOException {
        spool = new Spool(new StoredClusterState(root), "store");
        store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
        log = ChangeLog.open(store, "test", KEY.verifyingKey());
        progress = new ArchiverProgress(spool);
        uploader = new SegmentUploader(spool, log, () -> {}, progress);
        cleaner = new MergedSegmentCleaner("store", () -> {}, root.resolve("spool"), refusal());
        tail = ActiveSegment.open(spool.activeFile(), LogPosition.start(LINEAGE, 0));
    }

    private StateRecord<CleanupRefusal> refusal() {
        return CleanupRefusal.ofPrimary(new StoredClusterState(root));
    }

    @AfterEach
    void close() throws IOException {
        tail.close();
        store.close();
    }

    private static void add(ActiveSegment to) throws IOException {
        to.begin(to.revision() + 1);
        to.event(false, new byte[] {1});
        to.end(Instant.EPOCH, Instant.EPOCH);
    }

    private LocalSegment seal(ActiveSegment of) throws IOException {
        return of.finish(
                spool.of(LINEAGE),
                new ActiveSegment.FooterData(
                        AuthState.UNKNOWN, List.of(), new WriterId("0a0b0c0d", "ops1")),
                KEY);
    }

    private LocalSegment spoolOne() throws IOException {
        add(tail);
        var sealed = seal(tail);
        spool.add(sealed);
        return sealed;
    }

    private void spoolThreeAndMerge() throws IOException {
        var parts = new ArrayList<LocalSegment>();
        for (int i = 0; i < 3; i++) {
            parts.add(spoolOne());
        }
        spool.addMerged(tail.merge(spool.of(LINEAGE), KEY), parts);
    }

    private void publishAll() throws InterruptedException {
        while (spool.size() > 0) {
            assertThat(uploader.next(Duration.ZERO)).isTrue();
        }
    }

    /// Segments from a previous run are uploaded while the resume point is still being resolved.
    @Test
    void countsUploadsMadeBeforeResumePointIsKnown() throws Exception {
        spoolOne();
        publishAll();

        progress.startFrom(LINEAGE, 1, 0);

        assertThat(progress.status().archivedRevision()).isOne();
    }

    private static String range(Entry entry) {
        return entry.first() + "-" + entry.last();
    }

    private LogCatalog stored(String... ranges) throws IOException {
        var catalog = log.catalog();
        assertThat(catalog.segments())
                .extracting(MergedSegmentsTest::range)
                .containsExactlyInAnyOrder(ranges);
        assertThat(catalog.runsMissingStart(_ -> ChainKey.NONE)).isEmpty();
        return catalog;
    }

    @Test
    void recordsARefusalToDeleteUntilARetrySucceeds() throws Exception {
        var immutable =
                new ForwardingStore(store) {
                    @Override
                    public void delete(ObjectKey key) {
                        throw ErrorCode.STORE_DENIED.error("a policy protects it", Remedy.RETRY);
                    }
                };
        var refusing = ChangeLog.open(immutable, "test", KEY.verifyingKey());
        spoolThreeAndMerge();
        publishAll();
        cleaner.cleanUp(refusing);

        assertThatThrownBy(() -> cleaner.cleanUp(refusing)).hasMessageContaining("a policy");

        assertThat(refusal().readIfValid())
                .contains(new CleanupRefusal(1, "store", "a policy protects it"));
        assertThat(cleaner.unfinished()).isTrue();
        // The first pass after a restart deletes nothing, so it proves nothing.
        new MergedSegmentCleaner("store", () -> {}, root.resolve("spool"), refusal())
                .cleanUp(refusing);
        assertThat(refusal().readIfValid()).isPresent();

        cleaner.deleteDue(log);

        stored("1-3");
        assertThat(refusal().readIfValid()).isEmpty();
        assertThat(cleaner.unfinished()).isFalse();
    }

    @Test
    void deletesPartsThatWereRedundantInPreviousPass() throws Exception {
        spoolThreeAndMerge();
        publishAll();
        cleaner.cleanUp(log);
        spoolThreeAndMerge();
        spoolOne();
        publishAll();

        var runs = stored("1-1", "2-2", "3-3", "1-3", "4-4", "5-5", "6-6", "4-6", "7-7").runs();
        assertThat(runs).hasSize(1);
        assertThat(runs.getFirst().segments())
                .extracting(MergedSegmentsTest::range)
                .containsExactly("1-3", "4-6", "7-7");

        cleaner.cleanUp(log);
        stored("1-3", "4-4", "5-5", "6-6", "4-6", "7-7");
        cleaner.cleanUp(log);
        stored("1-3", "4-6", "7-7");
    }

    @Test
    void keepsPartsOfCorruptMergedSegment() throws Exception {
        spoolThreeAndMerge();
        publishAll();
        var merged =
                root.resolve("store")
                        .resolve(log.catalog().replaced().keySet().iterator().next().key().text());
        var bytes = Files.readAllBytes(merged);
        bytes[bytes.length / 4] ^= 1;
        Files.write(merged, bytes);

        cleaner.cleanUp(log);
        cleaner.cleanUp(log);

        stored("1-1", "2-2", "3-3", "1-3");
    }

    /// The buffer is read again for the merge, possibly hours later.
    @Test
    void refusesToMergeCorruptBuffer() throws Exception {
        var parts = List.of(spoolOne(), spoolOne(), spoolOne());
        try (var file = new RandomAccessFile(spool.activeFile().toFile(), "rw")) {
            file.seek(parts.size());
            file.write(~file.read());
        }

        assertThatThrownBy(() -> tail.merge(spool.of(LINEAGE), KEY))
                .hasMessageContaining("checksum mismatch in the local segment buffer");
        assertThat(spool.leftovers(KEY.verifyingKey())).hasSameSizeAs(parts);
    }

    @Test
    void keepsPartsFromWhichAnotherArchiverContinued() throws Exception {
        var parts = List.of(spoolOne(), spoolOne(), spoolOne());
        spool.addMerged(tail.merge(spool.of(LINEAGE), KEY), parts);
        publishAll();
        try (var other = ActiveSegment.open(root.resolve("other"), parts.get(1).end())) {
            for (int revision = 3; revision <= 9; revision++) {
                add(other);
            }
            log.publish(seal(other));
        }

        cleaner.cleanUp(log);
        cleaner.cleanUp(log);

        var runs = stored("1-1", "2-2", "3-3", "1-3", "3-9").runs();
        assertThat(runs).hasSize(1);
        assertThat(runs.getFirst().last()).isEqualTo(9);
    }

    @Test
    void replacesSpooledPartsImmediately() throws Exception {
        for (int i = 0; i < 10; i++) {
            spoolThreeAndMerge();
            spool.dropParts();
        }

        assertThat(spool.size()).isEqualTo(3 + 1 + 9);
        try (var files = Files.list(spool.of(LINEAGE))) {
            assertThat(files).hasSize(13);
        }
    }

    /// This happens after an interrupted cleanup or after retention.
    @Test
    void leftoverPartsDoNotAffectRuns() throws Exception {
        spoolThreeAndMerge();
        spoolOne();
        publishAll();

        var catalog = log.catalog();
        var first = catalog.segments().stream().filter(entry -> entry.last() == 1).toList();
        var left = catalog.without(first);

        assertThat(left.runs()).hasSize(1);
        assertThat(left.runsMissingStart(_ -> ChainKey.NONE)).isEmpty();
        assertThat(left.accountsFor(first.getFirst())).isTrue();
    }
}
