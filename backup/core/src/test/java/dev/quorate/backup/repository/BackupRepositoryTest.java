package dev.quorate.backup.repository;

import static dev.quorate.backup.repository.GoldenBackup.CLUSTER;
import static dev.quorate.backup.repository.GoldenBackup.LINEAGE;
import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class BackupRepositoryTest {
    @TempDir private Path directory;

    private final SigningKey key = SigningKey.create();
    private BackupStore store;
    private BackupRepository backups;

    @BeforeEach
    void open() throws IOException {
        Files.createDirectory(directory.resolve("store"));
        store = Stores.open(new StoreAddress.Directory(directory.resolve("store")));
        backups = BackupRepository.open(store, CLUSTER);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private Manifest publish(Instant takenAt) throws Exception {
        var file = directory.resolve("3.6.16-history.db");
        Files.deleteIfExists(file);
        return GoldenBackup.publish(
                store, GoldenBackup.unpack("3.6.16-history", directory), takenAt, key);
    }

    private Path objectFile(Manifest manifest, String name) {
        return directory.resolve("store").resolve(backups.location(manifest)).resolve(name);
    }

    private static void flipBit(Path file, int at) throws IOException {
        var bytes = Files.readAllBytes(file);
        bytes[at] ^= 1;
        Files.delete(file);
        Files.write(file, bytes);
    }

    @Test
    void listsPublishedBackup() throws Exception {
        var manifest = publish(NOON);

        var listed = backups.catalog().backups();

        assertThat(listed).hasSize(1);
        assertThat(listed.getFirst().manifest()).isEqualTo(manifest);
        assertThat(backups.trusting(key.verifyingKey()).catalog().backups().getFirst().selectable())
                .isTrue();
        assertThat(listed.getFirst().level()).isEqualTo(VerificationLevel.STRUCTURE);
    }

    @Test
    void fetchHashesTheDatabaseOnce() throws Exception {
        var manifest = publish(NOON);
        try (var hashed = new HashedBytes()) {
            backups.reader()
                    .fetch(manifest, directory.resolve("fetched.db"), TransferListener.none());
            assertThat(hashed.count())
                    .isEqualTo(manifest.stored().bytes() + manifest.raw().bytes());
        }
    }

    @Test
    void stageHashesOnlyTheStoredObject() throws Exception {
        var manifest = publish(NOON);
        var staged = directory.resolve("staged.db");
        try (var hashed = new HashedBytes()) {
            backups.reader().stage(manifest, staged, TransferListener.none());
            assertThat(hashed.count()).isEqualTo(manifest.stored().bytes());
        }
        assertThat(staged).hasSameBinaryContentAs(directory.resolve("3.6.16-history.db"));
    }

    @Test
    void stageRejectsAChangedObject() throws Exception {
        var manifest = publish(NOON);
        flipBit(objectFile(manifest, "data.zst"), 100);

        assertThatThrownBy(() ->
                        backups.reader()
                                .stage(
                                        manifest,
                                        directory.resolve("staged.db"),
                                        TransferListener.none()))
                .hasMessageContaining("data is corrupt: sha256 is");
    }

    @Test
    void reusesOnlyTheLastStagedSnapshotAndLeavesNoFile() throws Exception {
        var first = publish(NOON);
        var second = publish(NOON.plusSeconds(1));
        var scratch = Files.createDirectory(directory.resolve("scratch"));
        var file = scratch.resolve("staged.db");

        try (var _ = backups.reader().reuse().open();
                var hashed = new HashedBytes()) {
            for (var manifest : List.of(first, first, second, second)) {
                try (var _ = backups.reader().reuse().open()) {
                    backups.reader().stage(manifest, file, TransferListener.none());
                }
                assertThat(file).hasSameBinaryContentAs(directory.resolve("3.6.16-history.db"));
                Files.delete(file);
            }
            assertThat(hashed.count()).isEqualTo(first.stored().bytes() + second.stored().bytes());
        }

        assertThat(scratch).isEmptyDirectory();
    }

    @Test
    void failsWhenSnapshotFileChangesOnDisk() throws Exception {
        var file = GoldenBackup.unpack("3.6.16-history", directory);
        var draft = GoldenBackup.draft(file, NOON);
        flipBit(file, 5000);

        assertThatThrownBy(() -> backups.publish(file, draft, key, GoldenBackup.context()))
                .hasMessageContaining("changed on the local disk");
        assertThat(backups.catalog().backups()).isEmpty();
    }

    @Test
    void storesNothingWhenCheckFailsDuringUpload() throws Exception {
        var file = GoldenBackup.unpack("3.6.16-history", directory);
        var valid = GoldenBackup.draft(file, NOON);
        var corrupt =
                dev.quorate.ErrorCode.SNAPSHOT_CORRUPT
                        .error("torn", "as it was", Remedy.check("look"))
                        .as(Failure.MISMATCH);
        var draft =
                new Draft(
                        valid.clusterUid(),
                        valid.lineage(),
                        valid.clusterId(),
                        valid.etcdVersion(),
                        valid.source(),
                        valid.revision(),
                        valid.toolVersion(),
                        valid.takenAt(),
                        valid.recipients(),
                        () -> {
                            throw corrupt;
                        });

        assertThatThrownBy(() -> backups.publish(file, draft, key, GoldenBackup.context()))
                .isSameAs(corrupt);
        try (var objects = store.list("")) {
            assertThat(objects).isEmpty();
        }
    }

    @Test
    void fetchReturnsStoredSnapshot() throws Exception {
        var manifest = publish(NOON);
        var target = directory.resolve("out.db");

        backups.reader().fetch(manifest, target, TransferListener.none());

        assertThat(target).hasSameBinaryContentAs(directory.resolve("3.6.16-history.db"));
        assertThat(directory).isDirectoryNotContaining("glob:**.partial");
    }

    @Test
    void fetchDoesNotOverwriteFileCreatedConcurrently() throws Exception {
        var manifest = publish(NOON);
        var target = directory.resolve("out.db");
        var other = Files.writeString(directory.resolve("out.db.partial"), "not ours");
        var meanwhile =
                new TransferListener() {
                    @Override
                    public void started(String what, long bytes) {
                        if (bytes == 0) {
                            write(target, "user data");
                        }
                    }

                    @Override
                    public void transferred(long bytes) {}
                };

        assertThatThrownBy(() -> backups.reader().fetch(manifest, target, meanwhile))
                .isInstanceOf(FileAlreadyExistsException.class);

        assertThat(target).hasContent("user data");
        assertThat(other).hasContent("not ours");
    }

    private static void write(Path file, String content) {
        try {
            Files.writeString(file, content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void fetchDetectsAnyFlippedBitAndWritesNoFile() throws Exception {
        var manifest = publish(NOON);
        var data = objectFile(manifest, "data.zst");
        var target = directory.resolve("out.db");
        int size = (int) Files.size(data);

        for (int at = 0; at < size; at += Math.max(1, size / 40)) {
            flipBit(data, at);
            assertThatThrownBy(
                            () -> backups.reader().fetch(manifest, target, TransferListener.none()))
                    .as("bit of byte %d", at)
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refused -> {
                                assertThat(refused.failure()).isEqualTo(Failure.MISMATCH);
                                assertThat(refused).hasMessageContaining("data.zst");
                            });
            assertThat(target).doesNotExist();
            flipBit(data, at);
        }

        backups.reader().fetch(manifest, target, TransferListener.none());
        assertThat(target).exists();
    }

    @Test
    void reportsMissingOrTruncatedData() throws Exception {
        var manifest = publish(NOON);
        var data = objectFile(manifest, "data.zst");
        var bytes = Files.readAllBytes(data);
        Files.delete(data);

        assertThat(inspect(manifest, VerificationLevel.CHECKSUM))
                .get()
                .extracting(BackupCorruption::problem)
                .asString()
                .isEqualTo("object not found");

        Files.write(data, Arrays.copyOf(bytes, bytes.length - 1));
        assertThat(inspect(manifest, VerificationLevel.CHECKSUM))
                .get()
                .extracting(BackupCorruption::problem)
                .asString()
                .startsWith("data is truncated: ")
                .contains("of %d bytes".formatted(bytes.length));
    }

    private Optional<BackupCorruption> inspect(Manifest manifest, VerificationLevel level)
            throws Exception {
        return backups.reader()
                .inspect(
                        manifest,
                        level,
                        ScratchDirectory.at(directory.resolve("scratch")),
                        TransferListener.none());
    }

    @Test
    void detectsIntactSnapshotOfAnotherBackup() throws Exception {
        var manifest = publish(NOON);
        var other =
                GoldenBackup.publish(
                        store,
                        GoldenBackup.unpack("3.7.3-history", directory),
                        NOON.plusSeconds(1),
                        key);
        var data = objectFile(manifest, "data.zst");
        Files.delete(data);
        Files.copy(objectFile(other, "data.zst"), data);

        assertThat(inspect(manifest, VerificationLevel.STRUCTURE)).isPresent();
        assertThat(inspect(other, VerificationLevel.STRUCTURE)).isEmpty();
    }

    @Test
    void crashAtAnyCallLeavesCompleteBackupOrNone() throws Exception {
        var file = GoldenBackup.unpack("3.6.16-compacted", directory);
        int completed = 0;
        for (int calls = 0; completed == 0; calls++) {
            assertThat(calls).isLessThan(20);
            var crashing = new CrashingStore(store, calls);
            var before = backups.catalog().backups().size();
            try {
                GoldenBackup.publish(crashing, file, NOON.plusSeconds(calls), key);
                completed++;
            } catch (CrashingStore.Crash _) {
                var after = backups.catalog().backups();
                assertThat(after.size()).isBetween(before, before + 1);
                for (var backup : after) {
                    assertThat(inspect(backup.manifest(), VerificationLevel.STRUCTURE)).isEmpty();
                }
            }
        }

        assertThat(backups.catalog().backups()).isNotEmpty();
        assertThat(backups.catalog().orphans()).isNotEmpty();
    }

    @Test
    void deletesOnlyOldOrphansThatStillHaveNoManifest() throws Exception {
        var kept = publish(NOON);
        var orphaned = publish(NOON.plusSeconds(1));
        Files.delete(objectFile(orphaned, "manifest.json"));
        var orphans = backups.catalog().orphans();
        var stale =
                List.of(
                        orphans.getFirst(),
                        new Catalog.Orphan(
                                new ObjectKey(backups.location(kept) + "data.zst"),
                                1,
                                Instant.EPOCH));

        backups.deleteOrphans(orphans, Instant.EPOCH);
        assertThat(objectFile(orphaned, "data.zst")).exists();

        backups.deleteOrphans(stale, Instant.now().plusSeconds(60));
        assertThat(objectFile(orphaned, "data.zst")).doesNotExist();
        assertThat(objectFile(kept, "data.zst")).exists();
    }

    @Test
    void refusesRepositoryOfAnotherCluster() throws Exception {
        backups.recordOwner(GoldenBackup.clusterManifest("uid-1"), key);

        assertThatThrownBy(() ->
                        backups.recordOwner(
                                GoldenBackup.clusterManifest("uid-2"), SigningKey.create()))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.failure()).isEqualTo(Failure.REFUSED));
        assertThat(backups.clusterManifest().orElseThrow().manifest())
                .isEqualTo(GoldenBackup.clusterManifest("uid-1"));
        backups.recordOwner(GoldenBackup.clusterManifest("uid-1"), key);
    }

    @Test
    void lineageKeepsItsOriginalParent() throws Exception {
        var origin = new LineageOrigin("old", new LineageId("00000000000000aa-ff"), 4711);
        var card =
                new LineageManifest(
                        LINEAGE,
                        new Incarnation("prod-0011"),
                        ClusterId.parse("cdf818194e3a8c32"),
                        Optional.of(origin),
                        NOON);
        backups.openLineage(card, key);
        backups.openLineage(
                new LineageManifest(
                        LINEAGE,
                        new Incarnation("prod-0011"),
                        ClusterId.parse("cdf818194e3a8c32"),
                        Optional.empty(),
                        NOON),
                key);

        assertThat(backups.lineages(key.verifyingKey()).manifest(LINEAGE)).contains(card);
        assertThat(backups.lineages(SigningKey.create().verifyingKey()).manifest(LINEAGE))
                .isEmpty();
        assertThat(LineageOrigin.parse(origin.toString())).contains(origin);
        assertThat(LineageOrigin.parse("20260102T120000.000Z-4")).isEmpty();
    }

    @Test
    void acceptsCorruptionRecordOnlyFromBackupSigner() throws Exception {
        var manifest = publish(NOON);
        var verification =
                new VerificationRecord(
                        manifest.id(),
                        LINEAGE,
                        manifest.stored(),
                        VerificationLevel.CORRUPT,
                        Optional.of(new Problem("gone")),
                        "0.1.0",
                        NOON.plusSeconds(100));

        backups.record(verification, SigningKey.create());
        assertThat(backups.catalog().backups().getFirst().level())
                .isEqualTo(VerificationLevel.STRUCTURE);

        backups.record(
                new VerificationRecord(
                        manifest.id(),
                        LINEAGE,
                        manifest.stored(),
                        VerificationLevel.CORRUPT,
                        Optional.of(new Problem("gone")),
                        "0.1.0",
                        NOON.plusSeconds(200)),
                key);
        assertThat(backups.catalog().backups().getFirst().level())
                .isEqualTo(VerificationLevel.CORRUPT);
        assertThat(backups.trusting(key.verifyingKey()).catalog().latest()).isEmpty();
    }

    @Test
    void checksumVerificationDoesNotLowerLevel() throws Exception {
        var manifest = publish(NOON);
        for (var level : List.of(VerificationLevel.STRUCTURE, VerificationLevel.CHECKSUM)) {
            backups.record(
                    new VerificationRecord(
                            manifest.id(),
                            LINEAGE,
                            manifest.stored(),
                            level,
                            Optional.empty(),
                            "0.1.0",
                            NOON.plusSeconds(level == VerificationLevel.STRUCTURE ? 100 : 200)),
                    key);
        }

        var backup = backups.catalog().backups().getFirst();

        assertThat(backup.verifiedAt(VerificationLevel.STRUCTURE)).isEqualTo(NOON.plusSeconds(100));
        assertThat(backup.checkedAt()).isEqualTo(NOON.plusSeconds(200));
    }

    @Test
    void deletionRemovesManifestDataAndRecordsButKeepsRetainedBackup() throws Exception {
        var old = publish(NOON);
        var newest = publish(NOON.plusSeconds(1));

        var removed =
                new BackupDeleter(backups, key.verifyingKey(), Map.of(LINEAGE, newest), () -> {})
                        .remove(List.of(old));

        assertThat(removed).containsExactly(old);
        assertThat(objectFile(old, "data.zst")).doesNotExist();
        assertThat(backups.catalog().backups())
                .extracting(Backup::manifest)
                .containsExactly(newest);
        assertThat(
                        new BackupDeleter(
                                        backups,
                                        key.verifyingKey(),
                                        Map.of(LINEAGE, newest),
                                        () -> {})
                                .remove(List.of(old)))
                .isEmpty();
    }

    @Test
    void deletionStopsWhenRetainedBackupIsMissing() throws Exception {
        var old = publish(NOON);
        var newest = publish(NOON.plusSeconds(1));
        Files.delete(objectFile(newest, "data.zst"));

        assertThatThrownBy(() ->
                        new BackupDeleter(
                                        backups,
                                        key.verifyingKey(),
                                        Map.of(LINEAGE, newest),
                                        () -> {})
                                .remove(List.of(old)))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.UNSAFE));
        assertThat(backups.catalog().backups())
                .extracting(Backup::manifest)
                .containsExactly(old, newest);
    }

    @Test
    void neverOverwritesExistingObject() throws Exception {
        var manifest = publish(NOON);
        store.put(
                new ObjectKey(CLUSTER + "/snapshots/strange.txt"),
                ObjectSource.of(new byte[] {1}),
                PutCondition.ALWAYS);

        var file = GoldenBackup.unpack("3.6.16-compacted", directory);
        var draft = GoldenBackup.draft(file, NOON);
        var data =
                new ObjectKey(
                        "%s/snapshots/%s/%s/data.zst"
                                .formatted(CLUSTER, LINEAGE, draft.id().folder()));
        store.put(data, ObjectSource.of(new byte[] {1}), PutCondition.ALWAYS);

        assertThatThrownBy(() -> backups.publish(file, draft, key, GoldenBackup.context()))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.FAILED));
        assertThat(backups.catalog().backups())
                .extracting(Backup::manifest)
                .containsExactly(manifest);
    }
}
