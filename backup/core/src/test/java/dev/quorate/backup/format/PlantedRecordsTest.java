package dev.quorate.backup.format;

import static dev.quorate.backup.log.segment.StoredCluster.copy;
import static dev.quorate.backup.log.segment.StoredCluster.replace;
import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.FaultyObjectStore;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Simulates an attacker who can write to the store but does not have the cluster's key, and who
/// tampers with cluster and lineage manifests, holds and verification records.
class PlantedRecordsTest {
    private static final SigningKey UNTRUSTED_KEY = SigningKey.create();

    private static final RepositoryLayout LAYOUT = new RepositoryLayout(GoldenBackup.CLUSTER);

    @TempDir private Path root;
    private StoredCluster stored;
    private Manifest good;
    private Manifest newest;

    @BeforeEach
    void store() throws Exception {
        stored = new StoredCluster(root);
        good = stored.snapshot(NOON);
        newest = stored.snapshot(NOON.plusSeconds(3600));
        stored.segments(stored.start(good.revision()), 4);
        assertThat(stored.verify().ok()).isTrue();
    }

    @AfterEach
    void close() {
        stored.close();
    }

    @Test
    void filesWithNamesThatQuorateNeverWritesAreNoDamage() throws Exception {
        Path repository = root.resolve("store/prod");
        for (String folder : List.of("lineages", "gaps", "matches", "control-plane/cp1")) {
            Files.createDirectories(repository.resolve(folder));
        }
        List<Path> paths;
        try (var walk = Files.walk(repository)) {
            paths = walk.toList();
        }
        for (Path path : paths) {
            if (Files.isDirectory(path)) {
                Files.writeString(path.resolve("Thumbs.db"), "thumbnails");
                Files.writeString(path.resolve("notes.json"), "{}");
            } else {
                Files.copy(path, path.resolveSibling(path.getFileName() + ".bak"));
            }
        }

        assertThat(stored.verify().problems()).isEmpty();
        assertThat(stored.backups.lineages(stored.key.verifyingKey()).untrusted()).isEmpty();
    }

    @Test
    void untrustedClusterManifestDoesNotBlockOwnRepository() throws Exception {
        var file = root.resolve("store/prod/cluster.json");
        var ours = GoldenBackup.clusterManifest("uid-1");
        assertThat(stored.backups.recordOwner(ours, stored.key)).isEmpty();
        assertThat(stored.verify().ok()).isTrue();

        for (var planted :
                List.of(
                        SignedJson.write(GoldenBackup.clusterManifest("uid-2"), UNTRUSTED_KEY),
                        SignedJson.write(ours, UNTRUSTED_KEY),
                        CanonicalJson.bytes(
                                RecordBinding.fields(GoldenBackup.clusterManifest("uid-2"))),
                        new byte[3 << 20],
                        new byte[0])) {
            replace(file, planted);

            stored.expectProblem("prod/cluster.json");
            assertThat(stored.backups.requireOwner("uid-1", stored.key.verifyingKey())).isPresent();
            assertThat(stored.backups.recordOwner(ours, stored.key)).isPresent();
            assertThat(
                            stored.backups
                                    .clusterManifest()
                                    .orElseThrow()
                                    .signatureStatus()
                                    .isSignedBy(stored.key.verifyingKey()))
                    .isTrue();
            assertThat(stored.verify().ok()).isTrue();
        }
    }

    @Test
    void untrustedClusterManifestBlocksRepositoryWithoutOwnBackups() throws Exception {
        stored.backups.recordOwner(GoldenBackup.clusterManifest("uid-1"), stored.key);

        assertThatThrownBy(() ->
                        stored.backups.recordOwner(
                                GoldenBackup.clusterManifest("uid-2"), UNTRUSTED_KEY))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> {
                            assertThat(refused.code())
                                    .isEqualTo(ErrorCode.STORE_OF_ANOTHER_CLUSTER);
                            assertThat(refused.remedy().text())
                                    .contains("quorate cluster apply -c prod -f prod.new.yaml");
                        });
        assertThat(stored.backups.namedSigner()).contains(stored.key.verifyingKey());
        replace(root.resolve("store/prod/cluster.json"), new byte[0]);
        assertThat(stored.backups.namedSigner()).isEmpty();
        assertThatThrownBy(() ->
                        stored.backups.recordOwner(
                                GoldenBackup.clusterManifest("uid-2"), UNTRUSTED_KEY))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused ->
                                assertThat(refused.code())
                                        .isEqualTo(ErrorCode.STORE_OF_ANOTHER_CLUSTER));
    }

    @Test
    void backupsResumeAfterEveryObjectWasOverwritten() throws Exception {
        try (var objects = stored.store.list("")) {
            for (var object : objects.toList()) {
                replace(root.resolve("store").resolve(object.key().text()), new byte[6]);
            }
        }
        replace(root.resolve("store/prod/cluster.json"), new byte[6]);

        assertThat(stored.backups.recordOwner(GoldenBackup.clusterManifest("uid"), stored.key))
                .isPresent();

        assertThat(stored.backups.namedSigner()).contains(stored.key.verifyingKey());
    }

    /// A cluster that took over the repository would overwrite the owner's only copy of some
    /// objects.
    @Test
    void backupsDetermineOwnerWhenClusterManifestIsMissing() throws Exception {
        assertThatThrownBy(() ->
                        stored.backups.recordOwner(
                                GoldenBackup.clusterManifest("uid-2"), UNTRUSTED_KEY))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused ->
                                assertThat(refused.code())
                                        .isEqualTo(ErrorCode.STORE_OF_ANOTHER_CLUSTER));
        assertThat(stored.backups.clusterManifest()).isEmpty();

        assertThat(stored.backups.recordOwner(GoldenBackup.clusterManifest("uid-1"), stored.key))
                .isEmpty();
        assertThat(stored.backups.clusterManifest()).isPresent();
    }

    @Test
    void ignoresHoldSignedByAnotherKey() throws Exception {
        stored.backups.holds().hold(good, "wanted", stored.key);
        assertThat(stored.verify().ok()).isTrue();
        expectHeld(stored.store, true);

        stored.backups.holds().hold(good, "planted", UNTRUSTED_KEY);

        stored.expectProblem("hold.json: the hold is signed by another key");
        expectHeld(stored.store, false);
        assertThat(stored.backups.holds().release(good)).isTrue();
        assertThat(stored.verify().ok()).isTrue();
    }

    @Test
    void corruptHoldStillProtectsBackup() throws Exception {
        stored.backups.holds().hold(good, "wanted", stored.key);
        var file = stored.file(good, "hold.json");
        var bytes = Files.readAllBytes(file);
        var changed = CanonicalJson.read(bytes);
        changed.put("reason", "changed");
        var unsigned = CanonicalJson.read(bytes);
        unsigned.remove("signature");
        stored.backups.holds().hold(newest, "wanted", stored.key);
        var others = Files.readAllBytes(stored.file(newest, "hold.json"));

        for (var damaged :
                List.of(
                        new byte[0],
                        Arrays.copyOf(bytes, bytes.length - 1),
                        CanonicalJson.bytes(changed),
                        CanonicalJson.bytes(unsigned),
                        others)) {
            replace(file, damaged);

            stored.expectProblem("hold.json");
            expectHeld(stored.store, true);
        }
        replace(file, bytes);
        expectHeld(FaultyObjectStore.unreadable(stored.store, "hold.json", 0), true);
    }

    /// Checks both the catalog and the direct check that precedes a deletion.
    private void expectHeld(BackupStore store, boolean held) throws IOException {
        var backups = BackupRepository.open(store, GoldenBackup.CLUSTER);
        assertThat(backups.catalog().backups())
                .filteredOn(backup -> backup.manifest().equals(good))
                .extracting(Backup::held)
                .containsExactly(held);
        assertThat(backups.holds().held(good, stored.key.verifyingKey())).isEqualTo(held);
    }

    @Test
    void ignoresPlantedLineageManifest() throws Exception {
        var planted = Lineages.successor(StoredCluster.LINEAGE);
        stored.backups.openLineage(
                new LineageManifest(
                        planted,
                        new Incarnation("token"),
                        planted.clusterId(),
                        Optional.of(new LineageOrigin("prod", StoredCluster.LINEAGE, 5)),
                        NOON),
                UNTRUSTED_KEY);

        stored.expectProblem("%s.json: the document is signed by another key".formatted(planted));
        assertThat(
                        stored.backups
                                .lineages(stored.key.verifyingKey())
                                .current(StoredCluster.LINEAGE))
                .isEqualTo(StoredCluster.LINEAGE);
    }

    @Test
    void followsOnlyTheNewestTrustedRestoreThatKeptTheClusterId() throws Exception {
        var first = StoredCluster.LINEAGE;
        var restored = new ArrayList<LineageId>();
        for (var token :
                List.of("prod-g1700000001-a1", "prod-g1700000002-b2", "prod-g1700000003-c3")) {
            restored.add(LineageId.of(first.clusterId().value(), new Incarnation(token)));
            stored.backups.openLineage(
                    new LineageManifest(
                            restored.getLast(),
                            new Incarnation(token),
                            first.clusterId(),
                            Optional.of(new LineageOrigin("prod", first, 5)),
                            NOON),
                    restored.size() < 3 ? stored.key : UNTRUSTED_KEY);
        }
        var lineages = stored.backups.lineages(stored.key.verifyingKey());
        var newer = LineageId.of(first.clusterId().value(), new Incarnation("d4"));

        assertThat(lineages.current(first)).isEqualTo(first);
        assertThat(lineages.serving(first, new Incarnation("prod-0a"))).isEqualTo(restored.get(1));
        assertThat(lineages.serving(newer, new Incarnation("prod-g1700000004-d4")))
                .isEqualTo(newer);
        assertThat(
                        lineages.serving(
                                LineageId.of(7, new Incarnation("0a")), new Incarnation("prod-0a")))
                .isEqualTo(LineageId.of(7, new Incarnation("0a")));
    }

    @Test
    void plantedVerificationRecordNeitherHidesCorruptionNorRaisesLevel() throws Exception {
        stored.backups.record(verification(VerificationLevel.CORRUPT, 10), stored.key);
        stored.backups.record(verification(VerificationLevel.STRUCTURE, 20), UNTRUSTED_KEY);
        stored.backups.record(verification(VerificationLevel.RESTORED, 30), UNTRUSTED_KEY);

        assertThat(level(newest)).isEqualTo(VerificationLevel.CORRUPT);
        assertThat(stored.selected()).contains(good.id());
    }

    @Test
    void damagedRecordOfCorruptionCountsUntilTheHashIsVerified() throws Exception {
        stored.backups.record(verification(VerificationLevel.CORRUPT, 5), UNTRUSTED_KEY);
        assertThat(level(newest)).isEqualTo(VerificationLevel.STRUCTURE);
        VerificationRecord corrupt = verification(VerificationLevel.CORRUPT, 10);
        stored.backups.record(corrupt, stored.key);

        damage(LAYOUT.verification(corrupt));

        assertThat(stored.selected()).contains(good.id());
        stored.backups.record(verification(VerificationLevel.STRUCTURE, 20), stored.key);
        assertThat(stored.selected()).contains(good.id());
        assertThat(stored.find(newest).problem().orElseThrow().text()).contains("may report");
        stored.backups.record(verification(VerificationLevel.HASHKV, 30), stored.key);
        assertThat(stored.selected()).contains(newest.id());
    }

    @Test
    void damagedGapRecordCountsAsAMismatch() throws Exception {
        long first = good.revision() + 1;
        Gap mismatch = Gap.ofMismatch(StoredCluster.LINEAGE, first, first + 1, first + 1, NOON);
        stored.log.record(mismatch, UNTRUSTED_KEY);
        assertThat(stored.log.catalog().mismatch(StoredCluster.LINEAGE, first, first)).isEmpty();

        damage(LAYOUT.gap(mismatch));

        LogCatalog log = stored.log.catalog();
        assertThat(log.reach(good, log.runs().getFirst())).isEqualTo(good.revision());
        assertThat(log.withMismatchAllowed(true).reach(good, log.runs().getFirst()))
                .isGreaterThan(first);
    }

    private void damage(ObjectKey key) throws IOException {
        replace(root.resolve("store").resolve(key.text()), new byte[] {'{'});
    }

    @Test
    void reportsPlantedVerificationRecordOlderThanTrustedOne() throws Exception {
        stored.backups.record(verification(VerificationLevel.STRUCTURE, -3600), UNTRUSTED_KEY);

        stored.expectProblem(".json: the record is signed by another key");

        assertThat(stored.verify(stored.find(newest)).problems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.object()).contains("/verifications/"));
        assertThat(stored.verify(stored.find(good)).ok()).isTrue();
        assertThat(stored.selected()).contains(newest.id());
    }

    @Test
    void reportsPlantedDrillRecord() throws Exception {
        var file =
                root.resolve("store/prod/verifications")
                        .resolve(StoredCluster.LINEAGE.text())
                        .resolve("drills/20260102T130000.000Z.json");

        replace(file, SignedJson.write(Map.of("format", 1), UNTRUSTED_KEY));
        stored.expectProblem(
                "drills/20260102T130000.000Z.json: the record is signed by another key");

        replace(file, new byte[] {1});
        stored.expectProblem("drills/20260102T130000.000Z.json: cannot be read");

        replace(file, SignedJson.write(Map.of("format", 2), stored.key));
        assertThat(stored.verify().problems()).as("a record in a newer format").isEmpty();
    }

    @Test
    void ignoresVerificationRecordStoredUnderWrongName() throws Exception {
        stored.backups.record(verification(VerificationLevel.HASHKV, 10), stored.key);
        assertThat(level(newest)).isEqualTo(VerificationLevel.HASHKV);
        var own =
                root.resolve("store/prod/verifications")
                        .resolve(StoredCluster.LINEAGE.text())
                        .resolve(newest.id().folder());
        Path verification;
        try (var files = Files.list(own)) {
            verification =
                    files.filter(file -> file.getFileName().toString().startsWith("hashkv-"))
                            .findFirst()
                            .orElseThrow();
        }
        copy(
                verification,
                own.resolveSibling(good.id().folder()).resolve(verification.getFileName()));
        copy(verification, own.resolve("restored-20260102T130000.000Z.json"));

        assertThat(level(good)).isEqualTo(VerificationLevel.STRUCTURE);
        assertThat(level(newest)).isEqualTo(VerificationLevel.HASHKV);
        assertThat(stored.verify().problems())
                .hasSize(2)
                .allSatisfy(problem ->
                        assertThat(problem.problem()).contains("stored under the wrong name"));
    }

    private VerificationRecord verification(VerificationLevel level, long seconds) {
        return new VerificationRecord(
                newest.id(),
                newest.lineage(),
                newest.stored(),
                level,
                Optional.empty(),
                "test",
                Instant.now().plusSeconds(seconds).truncatedTo(ChronoUnit.MILLIS));
    }

    private VerificationLevel level(Manifest of) throws IOException {
        return stored.find(of).level();
    }
}
