package dev.quorate.backup.copy;

import static dev.quorate.backup.log.segment.Segments.NOON;
import static dev.quorate.backup.log.segment.StoredCluster.LINEAGE;
import static dev.quorate.backup.repository.GoldenBackup.CLUSTER;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.archiver.MergedSegmentCleaner;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.VerificationEvidence;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.log.segment.Segments;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.CrashingStore;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.EndorsementScan;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.status.CleanupRefusal;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Tests the copy between two directories, also while an attacker writes to the source. All
/// snapshots have revision 142, and revision r is timestamped r seconds after noon.
class RepositoryCopyTest {
    private static final RepositoryLayout LAYOUT = new RepositoryLayout(CLUSTER);

    @TempDir private Path root;
    private StoredCluster source;
    private BackupStore target;
    private Manifest base;
    private List<LocalSegment> segments;
    private StoreAddress address = new StoreAddress.Directory(Path.of("/copy"));
    private boolean secondary = true;
    private HighWatermark expected = HighWatermark.NONE;
    private final Map<StoredObject, String> rejected = new HashMap<>();

    @BeforeEach
    void store() throws Exception {
        source = new StoredCluster(root);
        target =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("copy")), StoreSettings.DEFAULT);
        base = source.snapshot(NOON.plusSeconds(1000));
        segments = source.segments(source.start(base.revision() - 20), 4);
    }

    @AfterEach
    void close() {
        source.close();
        target.close();
    }

    private RepositoryCopy.Result copy() throws Exception {
        return copy(source.store, target);
    }

    private RepositoryCopy.Result copy(BackupStore from, BackupStore to) throws Exception {
        return copy(from, to, source.key);
    }

    private RepositoryCopy.Result copy(BackupStore from, BackupStore to, SigningKey key)
            throws Exception {
        return new RepositoryCopy(from, to, CLUSTER, key.verifyingKey())
                .run(
                        new RepositoryCopy.Context(
                                Optional.of(key),
                                secondary,
                                expected,
                                rejected,
                                ScratchDirectory.at(root.resolve("scratch")),
                                () -> {},
                                EncryptionGate.withoutSpec(
                                        address, to, CLUSTER, key.verifyingKey()),
                                TransferListener.none(),
                                InstantSource.system()));
    }

    @Test
    void copiesUnencryptedBackupsOnlyToABucketThatHasSome() throws Exception {
        StoreAddress directory = address;
        StoreAddress bucket = StoreAddress.parse("s3://copy");
        address = bucket;

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(this::copy)
                .extracting(OperatorException::code)
                .isEqualTo(ErrorCode.ENCRYPTION_REQUIRED);
        assertThat(content(target)).isEmpty();

        address = directory;
        copy();
        source.snapshot(NOON.plusSeconds(2000));
        address = bucket;

        assertThat(copy().backups()).isEqualTo(1);
    }

    @Test
    void plantedBackupDoesNotOpenABucketToUnencryptedData() throws Exception {
        address = StoreAddress.parse("s3://copy");
        for (ObjectKey key :
                List.of(LAYOUT.data(base), LAYOUT.manifest(base.lineage(), base.id()))) {
            target.put(
                    key,
                    ObjectSource.of("{}".getBytes(StandardCharsets.UTF_8)),
                    PutCondition.ALWAYS);
        }

        RepositoryCopy.Result result = copy();

        assertThat(result.backups() + result.segments()).isZero();
        assertThat(result.unencrypted()).isEqualTo(1 + segments.size());
    }

    /// Returns the digest of each object.
    private static Map<String, String> content(BackupStore store) throws IOException {
        var content = new TreeMap<String, String>();
        try (var objects = store.list("")) {
            for (var object : objects.toList()) {
                try (var in = store.open(object.key(), 0)) {
                    content.put(object.key().text(), ContentDigest.of(in).sha256());
                }
            }
        }
        return content;
    }

    private Path file(Object key) {
        return root.resolve("store").resolve(key.toString());
    }

    private void plant(Object key, byte[] bytes) throws IOException {
        StoredCluster.replace(file(key), bytes);
    }

    private BackupRepository backups() {
        return BackupRepository.open(target, CLUSTER);
    }

    private ChangeLog log() {
        return ChangeLog.open(target, CLUSTER, source.key.verifyingKey());
    }

    private RecoveryWindow window() throws IOException {
        return RecoveryWindow.of(
                backups().catalog().markedFor(source.key.verifyingKey()), log().catalog());
    }

    /// Keeps the snapshot of the fixture's time and all later ones, and the segments after them.
    private Pruner.Result prune(BackupStore store) throws Exception {
        var pruner =
                new Pruner(
                        BackupRepository.open(store, CLUSTER),
                        ChangeLog.open(store, CLUSTER, source.key.verifyingKey()),
                        source.key,
                        new RetentionPolicy(1, Duration.ofSeconds(1000)),
                        InstantSource.fixed(NOON.plusSeconds(6000)));
        return pruner.execute(pruner.plan(), () -> {});
    }

    private void verifyTarget() throws Exception {
        assertThat(source.verify(target, HighWatermark.NONE, Optional.empty(), 100).problems())
                .isEmpty();
    }

    private LocalSegment segment(LogPosition start, int revisions) throws Exception {
        var segment = Segments.write(root.resolve("local"), start, revisions, source.key);
        source.log.publish(segment);
        return segment;
    }

    private void clusterManifest(String spec, int second) throws Exception {
        var manifest =
                new ClusterManifest(
                        CLUSTER,
                        "uid",
                        LINEAGE,
                        spec,
                        List.of(),
                        Map.of(),
                        NOON.plusSeconds(second),
                        new FencingToken(Claim.FIRST, SettingsVersion.NONE));
        plant(LAYOUT.clusterManifest(), SignedJson.write(manifest, source.key));
    }

    private void escrow(String content, long sequence, int second) throws Exception {
        var bytes = content.getBytes(StandardCharsets.UTF_8);
        var digest = ContentDigest.of(new ByteArrayInputStream(bytes));
        plant(LAYOUT.escrow(), bytes);
        var fields =
                new Escrow.Position(
                        sequence,
                        NOON,
                        NOON.plusSeconds(second),
                        digest.sha256(),
                        digest.bytes(),
                        new FencingToken(Claim.FIRST, SettingsVersion.NONE));
        plant(LAYOUT.escrowSequence(), SignedJson.write(fields, source.key));
    }

    private void record(
            BackupRepository in, Manifest of, VerificationLevel level, boolean sampled, int second)
            throws Exception {
        in.record(
                new VerificationRecord(
                        of.id(),
                        LINEAGE,
                        of.stored(),
                        level,
                        Optional.of("differs")
                                .filter(_ -> level == VerificationLevel.CORRUPT)
                                .map(Problem::new),
                        Optional.<VerificationEvidence>of(
                                        new VerificationEvidence.Sampled(
                                                List.of(new MemberId(1)), of.revision(), 1, NOON))
                                .filter(_ -> sampled),
                        "test",
                        NOON.plusSeconds(second)),
                source.key);
    }

    @Test
    void resumesAfterCrashAtEveryCallAndNeverListsBackupWithoutData() throws Exception {
        clusterManifest("spec", 1);
        escrow("keys", 1, 1);
        source.backups.holds().hold(base, "", source.key);
        record(source.backups, base, VerificationLevel.HASHKV, true, 2000);
        source.log.record(Gap.ofLoss(LINEAGE, 900, 901, "compacted", NOON), source.key);

        var crashes = 0;
        for (var done = false; !done; crashes++) {
            DurableFiles.deleteTree(root.resolve("copy").resolve(CLUSTER));
            try {
                var _ = copy(source.store, new CrashingStore(target, crashes));
                done = true;
            } catch (CrashingStore.Crash _) {
                assertThat(backups().catalog().backups())
                        .allMatch(at -> at.complete() && at.held());
            }
            assertThat(copy().rejected()).isZero();
            assertThat(content(target)).isEqualTo(content(source.store));
        }

        assertThat(crashes).isGreaterThan(20);
        assertThat(copy().objects()).isZero();
    }

    @Test
    void copiesNothingThatIsForgedOrReplayedUnderAnotherName() throws Exception {
        var authentic = content(source.store);
        var attacker = SigningKey.create();
        var forged = source.snapshot(NOON.plusSeconds(2000), attacker);
        source.segments(segments.getLast().end(), 1, attacker);
        source.log.record(Gap.ofLoss(LINEAGE, 1, 999, "forged", NOON), attacker);
        plant(
                LAYOUT.clusterManifest(),
                SignedJson.write(GoldenBackup.clusterManifest("uid"), attacker));
        var manifest = Files.readAllBytes(source.file(base, "manifest.json"));
        // A manifest has a signed ID, like a hold, which would keep the backup forever.
        plant(LAYOUT.part(LINEAGE, base.id(), "hold.json"), manifest);
        plant(LAYOUT.manifest(LINEAGE, base.id()).text().replace("-0011", "-ff11"), manifest);
        plant(LAYOUT.lineage(LINEAGE), manifest);
        plant(
                LAYOUT.verifications(LINEAGE, base.id()) + "hashkv-20260101T000000.000Z.json",
                manifest);
        var first = source.file(segments.getFirst());
        StoredCluster.copy(
                first, Path.of(first.toString().replaceAll("\\w{8}\\.qlog", "00000000.qlog")));
        plant(CLUSTER + "/other/large", new byte[1 << 20]);
        plant(
                LAYOUT.succession(source.key.verifyingKey()),
                SignedJson.write(
                        Map.of(
                                "format",
                                1,
                                "predecessors",
                                List.of(source.key.verifyingKey().toBase64())),
                        attacker));
        // The signature does not cover white space.
        plant(
                LAYOUT.manifest(LINEAGE, base.id()),
                (new String(manifest, StandardCharsets.UTF_8) + " ".repeat(500_000))
                        .getBytes(StandardCharsets.UTF_8));

        var result = copy();

        assertThat(content(target))
                .isEqualTo(authentic)
                .doesNotContainKey(LAYOUT.data(forged).text());
        assertThat(result.rejected()).isEqualTo(9);
    }

    @Test
    void neitherCopiesNorRejectsFilesWithForeignNames() throws Exception {
        for (String folder :
                List.of(LAYOUT.gaps(), LAYOUT.lineages(), LAYOUT.controlPlaneFiles())) {
            plant(folder + "Thumbs.db", new byte[100]);
        }

        assertThat(copy().rejected()).isZero();
        assertThat(content(target).keySet()).noneMatch(key -> key.endsWith("Thumbs.db"));
    }

    @Test
    void keepsOnlyCountAndFewShortExamplesOfRejectedObjects() throws Exception {
        var intact = source.window();
        for (int i = 0; i < 1100; i++) {
            plant(
                    "%s%s/%020d-%020d.json".formatted(LAYOUT.gaps(), LINEAGE, i, i),
                    ("{\"%s\":1,\"%1$s\":1}".formatted("x".repeat(5000)))
                            .getBytes(StandardCharsets.UTF_8));
        }

        var result = copy();

        assertThat(result.rejected()).isEqualTo(1100);
        assertThat(result.examples()).hasSize(3);
        assertThat(rejected.values()).hasSize(1000).allMatch(problem -> problem.length() < 500);
        assertThat(window()).isEqualTo(intact);
    }

    @Test
    void skipsCorruptDataDownloadsItOnceAndReportsWhatIsMissing() throws Exception {
        var newest = source.snapshot(NOON.plusSeconds(2000));
        var last = segments.getLast();
        for (var file : List.of(source.file(newest, "data.zst"), source.file(last))) {
            var bytes = Files.readAllBytes(file);
            bytes[200] ^= 1;
            StoredCluster.replace(file, bytes);
        }
        var opened = new ArrayList<ObjectKey>();
        var observed =
                new ForwardingStore(source.store) {
                    @Override
                    public InputStream open(ObjectKey key, long offset) throws IOException {
                        opened.add(key);
                        return super.open(key, offset);
                    }
                };

        expected = new HighWatermark(Optional.of(newest.id()), Optional.empty());
        var first = copy();
        expected =
                new HighWatermark(
                        Optional.of(base.id()),
                        Optional.of(new HighWatermark.Archived(LINEAGE, last.last())));
        var second = copy(observed, target);

        assertThat(first.missing().map(Problem::text))
                .contains(new Problem("backup " + newest.id()).text());
        assertThat(second.missing().map(Problem::text))
                .contains(new Problem("revision " + last.last()).text());
        assertThat(second.rejected()).isEqualTo(first.rejected()).isEqualTo(2);
        assertThat(opened).isEmpty();
        assertThat(backups().catalog().orphans()).isEmpty();
        verifyTarget();
    }

    @Test
    void deletingAndOverwritingTheSourceChangesNothingInTheTarget() throws Exception {
        clusterManifest("spec", 1);
        escrow("keys", 1, 1);
        source.backups.holds().hold(base, "", source.key);
        var _ = copy();
        var copied = content(target);

        for (var key : copied.keySet()) {
            plant(key, new byte[10]);
        }
        var _ = copy();
        DurableFiles.deleteTree(file(CLUSTER));
        var _ = copy();

        assertThat(content(target)).isEqualTo(copied);
    }

    @Test
    void neverRollsBackClusterManifestOrEscrow() throws Exception {
        var escrow = root.resolve("copy").resolve(LAYOUT.escrow().text());
        clusterManifest("old", 1);
        escrow("first", 1, 1);
        var _ = copy();
        clusterManifest("new", 2);
        // The manager uses a number again if escrow.json was deleted.
        escrow("second", 1, 2);
        var _ = copy();

        clusterManifest("old", 1);
        escrow("first", 1, 1);
        var _ = copy();
        assertThat(backups().spec(source.key.verifyingKey())).contains("new");
        assertThat(escrow).hasContent("second");

        escrow("third", 2, 3);
        plant(LAYOUT.escrow(), "first".getBytes(StandardCharsets.UTF_8));
        assertThat(copy().examples())
                .singleElement()
                .asString()
                .contains("escrow.age does not match");
        assertThat(escrow).hasContent("second");
    }

    @Test
    void damageThatWasFoundInOneStoreDoesNotApplyToTheOther() throws Exception {
        var wrong = source.snapshot(NOON.plusSeconds(2000));
        var damaged = source.snapshot(NOON.plusSeconds(3000));
        var _ = copy();
        record(source.backups, base, VerificationLevel.CORRUPT, false, 4000);
        record(source.backups, wrong, VerificationLevel.CORRUPT, true, 4000);
        record(backups(), damaged, VerificationLevel.CORRUPT, false, 4000);
        record(source.backups, damaged, VerificationLevel.HASHKV, true, 5000);

        var _ = copy();

        assertThat(backups().catalog().backups())
                .extracting(Backup::level)
                .containsExactly(
                        VerificationLevel.STRUCTURE,
                        VerificationLevel.CORRUPT,
                        VerificationLevel.CORRUPT);
    }

    @Test
    void copiesNoDeletionOrGapOfRetention() throws Exception {
        source.snapshot(NOON.plusSeconds(10));
        source.snapshot(NOON.plusSeconds(5000));
        var _ = copy();
        var copied = content(target);

        var pruned = prune(source.store);
        var _ = copy();

        assertThat(pruned.backups()).hasSize(1);
        assertThat(source.log.catalog().gaps())
                .extracting(Gap::kind)
                .containsExactly(Gap.Kind.RETENTION);
        assertThat(content(target)).containsAllEntriesOf(copied);
        assertThat(content(target).keySet())
                .filteredOn(name -> !copied.containsKey(name))
                .singleElement()
                .asString()
                .startsWith("prod/prunes/");
    }

    @Test
    void copyOfPrunedRepositoryPassesVerification() throws Exception {
        source.snapshot(NOON.plusSeconds(5000));
        assertThat(prune(source.store).segments()).isEqualTo(2);

        var _ = copy();

        assertThat(log().catalog().gaps())
                .extracting(Gap::kind)
                .containsExactly(Gap.Kind.PREVIOUS_STORE);
        assertThat(window()).isEqualTo(source.window());
        verifyTarget();
    }

    @Test
    void doesNotCopyAgainWhatTargetHasPrunedUnlessItIsHeld() throws Exception {
        var held = source.snapshot(NOON.plusSeconds(10));
        var expired = source.snapshot(NOON.plusSeconds(20));
        source.snapshot(NOON.plusSeconds(5000));
        source.backups.holds().hold(held, "", source.key);
        var _ = copy();
        // An attacker deletes the hold in the source.
        assertThat(source.backups.holds().release(held)).isTrue();
        var _ = copy();

        var pruned = prune(target);

        assertThat(pruned.backups()).containsExactly(expired);
        assertThat(pruned.segments()).isEqualTo(2);
        assertThat(copy().objects()).isZero();

        // A backup that was lost rather than pruned is copied again, however old it is.
        backups().delete(held);
        source.backups.holds().hold(expired, "too late", source.key);
        assertThat(copy().backups()).isEqualTo(2);
        assertThat(prune(target).backups()).isEmpty();
    }

    @Test
    void doesNotCopyAgainABackupWhoseHoldHasExpiredInTheTarget() throws Exception {
        Manifest held = holdBriefly();
        var _ = copy();
        assertThat(copy().objects()).isZero();

        assertThat(prune(target).backups()).containsExactly(held);

        assertThat(copy().objects()).isZero();
    }

    @Test
    void copiesAHoldThatHasLostItsEndButNeverShortensOne() throws Exception {
        Manifest held = holdBriefly();
        byte[] brief = Files.readAllBytes(source.file(held, "hold.json"));
        var _ = copy();

        source.backups.holds().hold(held, "", source.key);
        var _ = copy();
        StoredCluster.replace(source.file(held, "hold.json"), brief);
        var _ = copy();

        assertThat(prune(target).backups()).isEmpty();
        assertThat(backups().trusting(source.key.verifyingKey()).catalog().find("old").manifest())
                .isEqualTo(held);
    }

    @Test
    void copyingLostDataAgainDoesNotShortenTheTargetsHold() throws Exception {
        Manifest held = holdBriefly();
        var _ = copy();
        var _ = backups().holds().hold(held, "audit", source.key);
        target.delete(LAYOUT.data(held));

        assertThat(copy().backups()).isEqualTo(1);

        assertThat(prune(target).backups()).doesNotContain(held);
    }

    @Test
    void copiesAHoldThatIsPlacedWhileTheDataIsCopied() throws Exception {
        BackupStore holding =
                new ForwardingStore(target) {
                    @Override
                    public PutResult put(
                            ObjectKey key, ObjectSource content, PutCondition condition)
                            throws IOException, InterruptedException {
                        if (key.equals(LAYOUT.manifest(LINEAGE, base.id()))) {
                            var _ = source.backups.holds().hold(base, "late", source.key);
                        }
                        return super.put(key, content, condition);
                    }
                };

        var _ = copy(source.store, holding);

        assertThat(backups().holds().held(base, source.key.verifyingKey())).isTrue();
    }

    private Manifest holdBriefly() throws Exception {
        Manifest held = source.snapshot(NOON.plusSeconds(10));
        source.snapshot(NOON.plusSeconds(5000));
        var terms = new HoldTerms(Optional.of("old"), "", Optional.of(NOON.plusSeconds(20)));
        assertThat(source.backups.holds().place(held, terms, source.key)).isTrue();
        return held;
    }

    @Test
    void targetDeletesPartsOfMergedSegmentAndDoesNotCopyThemAgain() throws Exception {
        var _ = copy();
        var last = segment(segments.getLast().end(), 10);
        var merged = segment(source.start(base.revision() - 20), 50);
        assertThat(merged.end()).isEqualTo(last.end());
        assertThat(copy().segments()).isEqualTo(2);

        var cleaner =
                new MergedSegmentCleaner(
                        "target",
                        () -> {},
                        root.resolve("scratch"),
                        CleanupRefusal.ofSecondary(new StoredClusterState(root)));
        cleaner.cleanUp(log());
        cleaner.cleanUp(log());

        assertThat(copy().objects()).isZero();
        assertThat(log().catalog().segments())
                .extracting(LogCatalog.Entry::name)
                .containsExactly(merged.name());
    }

    @Test
    void followsSecondArchiverThroughRevisionsThatTargetAlreadyHas() throws Exception {
        segment(segments.getLast().end(), 10);
        var _ = copy();
        var one = segment(segments.getLast().end(), 3);
        var two = segment(one.end(), 3);
        var three = segment(two.end(), 10);

        var _ = copy();

        assertThat(window().ranges())
                .singleElement()
                .matches(range -> range.last() == three.last());
    }

    @Test
    void objectPlantedInTargetDoesNotStopSegments() throws Exception {
        var name = "%020d-%020d-00000000.qlog.zst".formatted(1, 9999);
        StoredCluster.replace(
                root.resolve("copy").resolve(LAYOUT.log(LINEAGE) + name), new byte[100]);

        assertThat(copy().segments()).isEqualTo(4);
    }

    @Test
    void deletesObjectThatTargetStoredWrongly() throws Exception {
        var faulty =
                new ForwardingStore(target) {
                    @Override
                    public PutResult put(
                            ObjectKey key, ObjectSource content, PutCondition condition)
                            throws IOException, InterruptedException {
                        return super.put(key, ObjectSource.of(new byte[1]), condition);
                    }
                };

        assertThatThrownBy(() -> copy(source.store, faulty))
                .hasMessageContaining("did not return the bytes");
        assertThat(content(target)).isEmpty();
    }

    @Test
    void refusesTargetOfAnotherCluster() throws Exception {
        backups().recordOwner(GoldenBackup.clusterManifest("other"), SigningKey.create());
        var before = content(target);

        assertThatThrownBy(this::copy).hasMessageContaining("belongs to another cluster");
        assertThat(content(target)).isEqualTo(before);
    }

    @Test
    void copiesSuccessionSoThatNewKeyAloneIsEnoughInTheTarget() throws Exception {
        var scan = new EndorsementScan(CLUSTER, source.key.verifyingKey(), Optional.empty());
        scan.add(source.store, source.backups.index());
        var next =
                SigningKey.create().replacing(List.of(source.key.verifyingKey()), scan.endorsed());
        source.backups.recordOwner(GoldenBackup.clusterManifest("uid"), next);

        var _ = copy(source.store, target, next);

        var trusted = backups().successions().trust(List.of(next.verifyingKey().fingerprint()));
        assertThat(backups().catalog().markedFor(trusted.orElseThrow()).latest()).isPresent();
    }

    @Test
    void targetThatIsNotTheSecondaryReceivesBackupsOlderThanItsPrunedOnes() throws Exception {
        source.snapshot(NOON.plusSeconds(20));
        source.snapshot(NOON.plusSeconds(5000));
        var _ = copy();
        assertThat(prune(target).backups()).hasSize(1);
        var weekly = source.snapshot(NOON.plusSeconds(10));
        secondary = false;

        var _ = copy();

        assertThat(backups().catalog().backups()).extracting(Backup::id).contains(weekly.id());
    }

    @Test
    void replacesWhatWasOverwrittenInTheTarget() throws Exception {
        clusterManifest("spec", 1);
        escrow("keys", 1, 1);
        var _ = copy();
        for (var key : content(target).keySet()) {
            StoredCluster.replace(root.resolve("copy").resolve(key), new byte[10]);
        }

        assertThat(copy().rejected()).isZero();

        assertThat(content(target)).isEqualTo(content(source.store));
    }

    @Test
    void catalogsKeepFewCopiesOfASegmentAndOneOfABackup() throws Exception {
        var first = source.file(segments.getFirst());
        for (int i = 0; i < 100; i++) {
            StoredCluster.copy(
                    first,
                    Path.of(
                            first.toString()
                                    .replaceAll("\\w{8}\\.qlog", "%08d.qlog".formatted(i))));
        }

        assertThat(source.log.catalog().segments()).hasSize(segments.size() + 7);
        assertThat(BackupId.ofFolder("%020d-20261130T000000.000Z".formatted(1))).isPresent();
        assertThat(BackupId.ofFolder("%020d-20261131T000000.000Z".formatted(1))).isEmpty();
    }
}
