package dev.quorate.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoredObject;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tests that no type of object counts as damaged or missing because the store does not return it.
class UnreadableObjectsTest {
    @TempDir private Path root;
    private CompleteRepository stored;

    @BeforeEach
    void createRepository() throws Exception {
        stored = new CompleteRepository(root);
        stored.scan(stored.asOwner(stored.store));
    }

    /// Refuses to return some objects until they are written again.
    private static BackupStore refusing(
            BackupStore store, Collection<ObjectKey> keys, ErrorCode code) {
        Set<ObjectKey> refused = ConcurrentHashMap.newKeySet();
        refused.addAll(keys);
        return new ForwardingStore(store) {
            @Override
            public InputStream open(ObjectKey key, long offset) throws IOException {
                if (refused.contains(key)) {
                    throw code.error("the store says " + code, Remedy.check("ask the store"));
                }
                return super.open(key, offset);
            }

            @Override
            public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
                    throws IOException, InterruptedException {
                if (condition == PutCondition.ALWAYS) {
                    refused.remove(key);
                }
                return super.put(key, source, condition);
            }
        };
    }

    private static BackupStore refusingAll(BackupStore store, ErrorCode code) throws IOException {
        try (var listed = store.list("")) {
            return refusing(store, listed.map(StoredObject::key).toList(), code);
        }
    }

    @Test
    void noTypeOfObjectIsDamagedOrMissingBecauseItIsUnreadable() throws Exception {
        // Verification does not need the content of these.
        var unchecked =
                Set.of(
                        "claim",
                        "endorsement",
                        "escrowSequence",
                        "index",
                        "part",
                        "pruned",
                        "succession",
                        "summary");
        for (var object : stored.objects.entrySet()) {
            var repository =
                    stored.withoutIndex(
                            refusing(
                                    stored.store,
                                    List.of(object.getValue()),
                                    ErrorCode.STORE_DENIED));

            var report = stored.verify(repository, Optional.empty());

            assertThat(report.problems()).as(object.getKey()).isEmpty();
            assertThat(stored.scan(repository).loss()).as(object.getKey()).isEmpty();
            if (!unchecked.contains(object.getKey())) {
                assertThat(report.unread().keys()).containsExactly(object.getValue());
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"OBJECT_IN_COLD_STORAGE", "STORE_DENIED"})
    void storeThatReturnsNothingLeavesNoTrace(ErrorCode code) throws Exception {
        var before = stored.withoutIndex(stored.store).catalog();
        var shown = refusingAll(stored.store, code);

        for (var repository : List.of(stored.asOwner(shown), stored.withoutIndex(shown))) {
            var report = stored.verify(repository, Optional.of(stored.key));

            assertThat(report.problems()).isEmpty();
            assertThat(report.verdicts()).isEmpty();
            assertThat(report.unread().allCold())
                    .isEqualTo(code == ErrorCode.OBJECT_IN_COLD_STORAGE);
            var inventory = stored.scan(repository, shown);
            assertThat(inventory.loss()).isEmpty();
            assertThat(inventory.unread()).isPresent();
        }
        assertThat(stored.withoutIndex(stored.store).catalog()).isEqualTo(before);
    }

    @Test
    void throttlingEndsAScanInsteadOfShorteningIt() throws Exception {
        var shown = refusingAll(stored.store, ErrorCode.STORE_UNREACHABLE);

        assertThatThrownBy(() -> stored.withoutIndex(shown).catalog())
                .hasMessage("the store says STORE_UNREACHABLE");
    }

    @Test
    void backupsContinueWhenEverythingIsInColdStorage() throws Exception {
        var repository =
                stored.asOwner(refusingAll(stored.store, ErrorCode.OBJECT_IN_COLD_STORAGE));

        assertThat(stored.writeAsBackupDoes(repository)).isEmpty();

        var history = stored.read(repository);
        assertThat(history.unread().any()).isFalse();
        assertThat(history.lineages().manifests()).hasSize(1);
        assertThat(repository.log(stored.key.verifyingKey()).newest(GoldenBackup.LINEAGE, true))
                .isEqualTo(history.log().newest());
        assertThat(repository.clusterManifest(stored.key.verifyingKey())).isPresent();
    }

    @Test
    void copiesContinueWhenOldObjectsOfBothStoresAreInColdStorage() throws Exception {
        stored.copy(stored.store, stored.secondStore());
        var old = stored.objects.values();
        var source = refusing(stored.store, old, ErrorCode.OBJECT_IN_COLD_STORAGE);
        var target = refusing(stored.secondStore(), old, ErrorCode.OBJECT_IN_COLD_STORAGE);
        stored.writeAsBackupDoes(stored.asOwner(source));
        stored.history.pass(1);

        var result = stored.copy(source, target);

        assertThat(result.examples()).isEmpty();
        assertThat(List.of(result.backups(), result.segments())).containsOnly(1);
    }

    @Test
    void copyAcceptsAFolderThatTheDaemonClaimsAtTheSameTime() throws Exception {
        stored.writeAsBackupDoes(stored.withoutIndex(stored.secondStore()));
        var firstRead = new AtomicBoolean(true);
        var target =
                new ForwardingStore(stored.secondStore()) {
                    @Override
                    public InputStream open(ObjectKey key, long offset) throws IOException {
                        if (key.equals(stored.object("clusterManifest"))
                                && firstRead.getAndSet(false)) {
                            throw new NoSuchFileException(key.text());
                        }
                        return super.open(key, offset);
                    }
                };

        assertThat(stored.copy(stored.store, target).backups()).isPositive();
        assertThat(firstRead).isFalse();
    }

    @Test
    void deletionIsStillNoticedBesideAndAfterUnreadableObjects() throws Exception {
        var repository = stored.withoutIndex(refusingAll(stored.store, ErrorCode.STORE_DENIED));
        assertThat(stored.scan(repository).unread()).isPresent();

        stored.store.delete(stored.object("manifest"));
        stored.store.delete(stored.object("segment"));

        assertThat(stored.scan(repository).loss()).contains(lossOfBoth());
    }

    @Test
    void backupWithAnUnreadRecordOfCorruptionDisplacesNoOther() throws Exception {
        var newest = stored.history.snapshots.getLast();
        var now = stored.history.now().plusSeconds(60);
        var record =
                new VerificationRecord(
                        newest.id(),
                        newest.lineage(),
                        newest.stored(),
                        VerificationLevel.CORRUPT,
                        Optional.of(new Problem("checksum mismatch")),
                        "test",
                        now);
        stored.withoutIndex(stored.store).record(record, stored.key);
        var name = new RepositoryLayout(GoldenBackup.CLUSTER).verification(record);
        var repository =
                stored.withoutIndex(refusing(stored.store, List.of(name), ErrorCode.STORE_DENIED));

        var plan =
                new Pruner(
                                repository,
                                repository.log(stored.key.verifyingKey()),
                                stored.key,
                                new RetentionPolicy(1, Duration.ZERO),
                                InstantSource.fixed(now))
                        .plan();

        assertThat(plan.expired()).isNotEmpty().doesNotContain(stored.history.snapshots.get(4));
    }

    /// Ransomware encrypts the objects in place, with a key that the store does not keep.
    @Test
    void objectThatWasOverwrittenAndIsUnreadableIsLost() throws Exception {
        var victims = List.of(stored.object("manifest"), stored.object("segment"));
        for (var victim : victims) {
            Files.setLastModifiedTime(
                    stored.file(victim), FileTime.from(Instant.now().plusSeconds(60)));
        }
        var repository = stored.asOwner(refusing(stored.store, victims, ErrorCode.STORE_FAILED));
        stored.read(repository);

        assertThat(stored.scan(repository).loss()).contains(lossOfBoth());
    }

    private String lossOfBoth() {
        return "the segment with revision %d, backup %s"
                .formatted(
                        stored.history.segments.get(3).last(),
                        stored.history.snapshots.get(2).id());
    }
}
