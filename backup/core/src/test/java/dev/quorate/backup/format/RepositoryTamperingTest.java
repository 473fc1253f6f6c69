package dev.quorate.backup.format;

import static dev.quorate.backup.log.segment.StoredCluster.copy;
import static dev.quorate.backup.log.segment.StoredCluster.replace;
import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.archiver.PendingBaseSnapshot;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.log.segment.SegmentEncryption;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.backup.verify.RepositoryCheck.LocalState;
import dev.quorate.backup.verify.RepositoryProblem;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Simulates an attacker who can write to the store but does not have the cluster's key. Tampering
/// is reported, planted objects are never selected, and intact backups remain available.
class RepositoryTamperingTest {
    private static final SigningKey UNTRUSTED_KEY = SigningKey.create();

    @TempDir private Path root;
    private StoredCluster stored;
    private Manifest good;
    private Manifest newest;
    private List<LocalSegment> segments;

    @BeforeEach
    void store() throws Exception {
        stored = new StoredCluster(root);
        good = stored.snapshot(NOON);
        newest = stored.snapshot(NOON.plusSeconds(3600));
        segments = stored.segments(stored.start(good.revision()), 4);
        assertThat(stored.verify().ok()).isTrue();
    }

    @AfterEach
    void close() {
        stored.close();
    }

    @Test
    void listsButNeverSelectsPlantedSnapshot() throws Exception {
        var planted = stored.snapshot(NOON.plusSeconds(7200), UNTRUSTED_KEY);

        stored.expectProblem("signed by another key");

        assertThat(stored.selected()).contains(newest.id()).isNotEqualTo(Optional.of(planted.id()));
    }

    @Test
    void doesNotSelectManifestResignedWithUntrustedKey() throws Exception {
        var file = stored.file(newest, "manifest.json");
        var fields = CanonicalJson.read(Files.readAllBytes(file));
        fields.remove("signature");
        fields.remove("signer");
        fields.put("suspicions", List.of());
        replace(file, SignedJson.write(fields, UNTRUSTED_KEY));

        stored.expectProblem("signed by another key");

        assertThat(stored.selected()).contains(good.id());
    }

    @Test
    void doesNotSelectManifestWithSignatureRemoved() throws Exception {
        var file = stored.file(newest, "manifest.json");
        var fields = CanonicalJson.read(Files.readAllBytes(file));
        fields.remove("signature");
        replace(file, CanonicalJson.bytes(fields));

        stored.expectProblem("not signed");

        assertThat(stored.selected()).contains(good.id());
    }

    /// The second value overflows a long when multiplied by 100.
    @ParameterizedTest
    @ValueSource(longs = {1L << 50, 1_050_000_000_000_000_000L, Long.MAX_VALUE})
    void plantedSizeDoesNotAffectSampling(long bytes) throws Exception {
        var planted = stored.snapshot(NOON.plusSeconds(7200), UNTRUSTED_KEY);
        var file = stored.file(planted, "manifest.json");
        var fields = CanonicalJson.read(Files.readAllBytes(file));
        fields.remove("signature");
        fields.put("stored", Map.of("sha256", planted.stored().sha256(), "bytes", bytes));
        fields.put("verifiedAt", Instant.EPOCH.toString());
        replace(file, CanonicalJson.bytes(fields));

        var share = stored.verify(HighWatermark.NONE, Optional.empty(), 10);
        var whole = stored.verify();

        assertThat(share.verdicts())
                .extracting(at -> at.backup().id())
                .containsOnlyOnce(planted.id());
        assertThat(share.verdicts()).hasSize(2);
        assertThat(whole.verdicts())
                .extracting(at -> at.backup().id())
                .containsExactlyInAnyOrder(good.id(), newest.id(), planted.id());
        assertThat(whole.bytes()).isBetween(1L, 1L << 30);
    }

    @Test
    void detectsDataSwappedWithAnotherBackup() throws Exception {
        var other = GoldenBackup.unpack("3.7.3-history", Files.createDirectory(root.resolve("x")));
        var planted =
                stored.backups.publish(
                        other,
                        GoldenBackup.draft(other, NOON.plusSeconds(60)),
                        stored.key,
                        GoldenBackup.context());
        copy(stored.file(planted, "data.zst"), stored.file(newest, "data.zst"));

        var findings = stored.expectProblem(newest.id().toString());

        assertThat(findings.good()).contains(planted.id());
        assertThat(stored.selected()).contains(planted.id());
        assertThatThrownBy(() ->
                        stored.backups
                                .reader()
                                .fetch(newest, root.resolve("out.db"), TransferListener.none()))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.failure()).isEqualTo(Failure.MISMATCH));
    }

    @Test
    void rejectsOldManifestReplayedAsNewerBackup() throws Exception {
        // Copy the backup to a later time, so that it would be the newest.
        var later = new BackupId(NOON.plusSeconds(9000), good.revision());
        var folder =
                Objects.requireNonNull(
                                Objects.requireNonNull(stored.file(good, "x").getParent())
                                        .getParent())
                        .resolve(later.folder());
        copy(stored.file(good, "manifest.json"), folder.resolve("manifest.json"));
        copy(stored.file(good, "data.zst"), folder.resolve("data.zst"));

        stored.expectProblem("stored under the wrong name");

        assertThat(stored.selected()).contains(newest.id());
    }

    @Test
    void rejectsBackupOfAnotherClusterOrLineage() throws Exception {
        var elsewhere = root.resolve("store/prod/snapshots/00000000000000ff-ffff");
        copy(
                stored.file(newest, "manifest.json"),
                elsewhere.resolve(newest.id().folder()).resolve("manifest.json"));

        stored.expectProblem("stored under the wrong name");

        assertThat(stored.selected()).contains(newest.id());
    }

    @Test
    void ignoresPlantedSegment() throws Exception {
        stored.segments(segments.getLast().end(), 2, UNTRUSTED_KEY);

        stored.expectProblem("signed by another key");

        assertThat(stored.window().ranges().getFirst().last()).isEqualTo(segments.getLast().last());
    }

    @Test
    void ignoresSegmentStoredUnderWrongName() throws Exception {
        copy(stored.file(segments.get(1)), stored.file(segments.get(2)));

        var findings = stored.expectProblem("is stored under the wrong name");

        assertThat(findings.problems())
                .anySatisfy(problem -> assertThat(problem.affected()).isNotEmpty());
        assertThat(stored.window().ranges().getFirst().last()).isEqualTo(segments.get(1).last());
    }

    @Test
    void doesNotMixInTrustedSegmentFromAnotherChain() throws Exception {
        // Validly signed and with the same revisions, but from a history that was rolled back.
        Files.delete(stored.file(segments.get(2)));
        stored.segments(
                new LogPosition(
                        StoredCluster.LINEAGE,
                        segments.get(1).last(),
                        ChainHash.start(StoredCluster.LINEAGE, 1, ChainKey.NONE)),
                1);

        var findings = stored.verify();

        assertThat(findings.ok()).isFalse();
        assertThat(stored.window().ranges().getFirst().last()).isEqualTo(segments.get(1).last());
    }

    @Test
    void reportsTruncatedSegment() throws Exception {
        var file = stored.file(segments.get(3));
        var bytes = Files.readAllBytes(file);
        replace(file, Arrays.copyOf(bytes, bytes.length - 100));

        stored.expectProblem("truncated");
    }

    @Test
    void reportsMissingMiddleSegment() throws Exception {
        Files.delete(stored.file(segments.get(1)));

        var findings = stored.verify();

        assertThat(findings.ok()).isFalse();
        assertThat(findings.problems())
                .anySatisfy(problem -> assertThat(problem.problem()).contains("missing"));
        assertThat(stored.window().ranges().getFirst().last()).isEqualTo(segments.get(0).last());
    }

    @Test
    void reportsMissingFirstSegment() throws Exception {
        Files.delete(stored.file(segments.get(0)));

        stored.expectProblem("missing");
    }

    /// The chain key is enough to detect this; no identity is needed.
    @Test
    void reportsMissingFirstSegmentOfEncryptedArchive() throws Exception {
        var encryption = new SegmentEncryption(ChainKey.random(), AgeTestKeys.RECIPIENTS);
        try (var encrypted =
                new StoredCluster(Files.createDirectory(root.resolve("sealed")), encryption)) {
            var revision = encrypted.snapshot(NOON).revision();
            var behind = encrypted.segments(encrypted.start(revision), 3);
            var known =
                    new LocalState(
                            HighWatermark.NONE,
                            Optional.empty(),
                            Optional.empty(),
                            _ -> encryption.key(),
                            Optional.empty());
            assertThat(encrypted.verify(known).ok()).isTrue();
            Files.delete(encrypted.file(behind.getFirst()));

            assertThat(encrypted.verify(known).problems())
                    .singleElement()
                    .satisfies(problem ->
                            assertThat(problem.problem())
                                    .startsWith(
                                            "segments before revision %d are missing"
                                                    .formatted(behind.get(1).first())));
        }
    }

    /// Because of compaction, later snapshots do not contain the history of the first ones.
    @Test
    void reportsMissingFirstSnapshots() throws Exception {
        try (var compacted = new StoredCluster(Files.createDirectory(root.resolve("compacted")))) {
            var behind = compacted.segments(compacted.start(40), 4);
            GoldenBackup.publish(
                    compacted.store,
                    GoldenBackup.unpack("3.6.16-compacted", root),
                    NOON,
                    compacted.key);

            assertThat(compacted.verify().problems())
                    .singleElement()
                    .satisfies(problem -> {
                        assertThat(problem.problem())
                                .startsWith("snapshots before revision 81 are missing");
                        assertThat(problem.affected())
                                .singleElement()
                                .satisfies(lost -> {
                                    assertThat(lost.first()).isEqualTo(41);
                                    assertThat(lost.last()).isEqualTo(behind.getLast().last());
                                });
                    });

            compacted.log.recordRemoved(
                    Gap.ofRetention(StoredCluster.LINEAGE, 80, NOON), compacted.key);
            assertThat(compacted.verify().problems()).isEmpty();
        }
    }

    @Test
    void doesNotReportPendingBaseSnapshotAsMissing() throws Exception {
        long kept = segments.getLast().last();
        long start = kept + 50;
        stored.segments(stored.start(start), 1);
        var due =
                new PendingBaseSnapshot.Due(StoredCluster.LINEAGE, kept, start, "it was compacted");

        var findings =
                stored.verify(
                        new LocalState(
                                HighWatermark.NONE,
                                Optional.empty(),
                                Optional.empty(),
                                _ -> ChainKey.NONE,
                                Optional.of(due)));

        assertThat(findings.problems()).isEmpty();
        assertThat(findings.awaited())
                .singleElement()
                .returns(kept + 1, MissingRange::first)
                .returns(start + 10, MissingRange::last);
        stored.expectProblem("missing, and no gap is recorded");
    }

    @Test
    void laterGapDoesNotExplainMissingFirstSegment() throws Exception {
        long last = segments.getLast().last();
        stored.log.record(
                Gap.ofLoss(
                        StoredCluster.LINEAGE,
                        last + 1,
                        last + 9,
                        "the store was unreachable",
                        NOON),
                stored.key);
        Files.delete(stored.file(segments.get(0)));

        stored.expectProblem("missing");
    }

    @Test
    void detectsRolledBackStore() throws Exception {
        var highest =
                new HighWatermark(
                        Optional.of(newest.id()),
                        Optional.of(
                                new HighWatermark.Archived(
                                        StoredCluster.LINEAGE, segments.getLast().last())));
        assertThat(stored.verify(highest, Optional.empty(), 100).ok()).isTrue();
        Files.delete(stored.file(newest, "manifest.json"));
        Files.delete(stored.file(newest, "data.zst"));
        Files.delete(stored.file(segments.get(3)));

        var findings = stored.verify(highest, Optional.empty(), 100);

        assertThat(findings.problems())
                .anySatisfy(
                        problem -> assertThat(problem.object()).isEqualTo(newest.id().toString()))
                .anySatisfy(problem -> {
                    assertThat(problem.object()).startsWith("log/");
                    assertThat(problem.problem()).contains("rolled back");
                    assertThat(problem.affected().getFirst().first())
                            .isEqualTo(segments.get(3).first());
                });
        assertThat(findings.good()).contains(good.id());
    }

    /// Only the recovery recipients can decrypt the escrow, and they may need it much later.
    @Test
    void reportsEscrowThatThisManagerDidNotUpload() throws Exception {
        var stateRoot = ManagerState.open(root.resolve("home")).newCluster("prod");
        var known =
                LocalState.of(
                        stateRoot, new HighWatermark(Optional.of(newest.id()), Optional.empty()));
        ClusterPki.createSigner(stateRoot.pki());
        stateRoot.write(
                new ClusterRecord(
                        ClusterRecord.FORMAT,
                        "prod",
                        "uid",
                        new Incarnation("prod-1"),
                        Instant.EPOCH,
                        ClusterRecord.State.ACTIVE,
                        "",
                        true));
        var spec =
                new AdoptedSpec(
                                "prod",
                                new AdoptedAccess(
                                        List.of(URI.create("http://127.0.0.1:2379")),
                                        Optional.empty(),
                                        Optional.empty(),
                                        Optional.empty(),
                                        AdoptedAccess.InstallationKind.OTHER),
                                SpecReader.defaults().policies(),
                                ClusterSpec.ReplacementSettings.OFF)
                        .withEscrow(AgeTestKeys.RECIPIENTS.texts());
        assertThat(stored.backups.escrow().update(stateRoot, spec, true, Instant.EPOCH)).isEmpty();
        assertThat(stored.verify(known).ok()).isTrue();

        replace(root.resolve("store/prod/escrow.age"), new byte[] {1});

        assertThat(stored.verify(known).problems())
                .extracting(RepositoryProblem::object)
                .containsExactly("prod/escrow.age");
    }

    @Test
    void ignoresPlantedGap() throws Exception {
        Files.delete(stored.file(segments.get(1)));
        stored.log.record(
                Gap.ofRetention(StoredCluster.LINEAGE, segments.get(1).last(), NOON),
                UNTRUSTED_KEY);

        var findings = stored.expectProblem("the document is signed by another key");

        assertThat(findings.problems())
                .anySatisfy(problem -> assertThat(problem.problem()).contains("missing"));
    }

    @Test
    void reportsOversizedOrMaliciousDocumentsAndStillListsOthers() throws Exception {
        var deep = "[".repeat(200_000).getBytes(StandardCharsets.UTF_8);
        replace(stored.file(newest, "manifest.json"), deep);
        stored.expectProblem("manifest.json");
        replace(stored.file(newest, "manifest.json"), new byte[3 << 20]);
        stored.expectProblem("manifest.json");

        assertThat(stored.selected()).contains(good.id());
    }

    @Test
    void distinguishesWrongIdentityFromCorruption() throws Exception {
        var encryption = new SegmentEncryption(ChainKey.random(), AgeTestKeys.RECIPIENTS);
        try (var encrypted =
                new StoredCluster(Files.createDirectory(root.resolve("sealed")), encryption)) {
            var manifest = encrypted.snapshot(NOON);
            encrypted.segments(encrypted.start(manifest.revision()), 2);
            assertThat(encrypted.verify().ok()).isTrue();

            assertThatThrownBy(() ->
                            encrypted
                                    .backups
                                    .withIdentities(AgeTestKeys.wrong(root))
                                    .reader()
                                    .fetch(
                                            manifest,
                                            root.resolve("out.db"),
                                            TransferListener.none()))
                    .isInstanceOfSatisfying(
                            OperatorException.class,
                            refused -> assertThat(refused.failure()).isEqualTo(Failure.WRONG_KEY));
        }
    }
}
