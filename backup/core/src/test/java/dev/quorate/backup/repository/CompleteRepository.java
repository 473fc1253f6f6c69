package dev.quorate.backup.repository;

import static dev.quorate.backup.repository.GoldenBackup.CLUSTER;
import static dev.quorate.backup.repository.GoldenBackup.LINEAGE;
import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.ArchiveMatch;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.catalog.BranchChoice;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.PruneSummary;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.copy.RepositoryCopy;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.backup.verify.VerificationReport;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.DigestSet;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.SignedSettings;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A directory store with one object of every type that [RepositoryLayout] names, and the state of
/// its manager.
final class CompleteRepository {
    private static final RepositoryLayout LAYOUT = new RepositoryLayout(CLUSTER);
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              version: 3.6.16
              members: 1
              hosts: [{name: a, local: true, address: 127.0.0.1, clientPort: 2379, peerPort: 2380, dataDir: /srv/a}]
            """;

    /// An object for each method of the layout.
    final Map<String, ObjectKey> objects = new TreeMap<>();

    final BackupStore store;
    final StoredClusterState state;
    final SigningKey key;
    final HourlyHistory history;
    private final Path root;
    private final ClusterSpec spec;

    CompleteRepository(Path root) throws Exception {
        this.root = root;
        store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
        spec =
                new SpecReader(root)
                        .readStored("spec", SPEC)
                        .orThrow()
                        .withEscrow(AgeTestKeys.RECIPIENTS.texts());
        state = ManagerState.open(root.resolve("home")).newCluster(CLUSTER);
        var validity = new ClusterPki.Validity(Duration.ofDays(9), Duration.ofDays(9));
        var predecessor = SigningKey.create().verifyingKey();
        key =
                ClusterPki.create(state.pki(), CLUSTER, validity, Instant.now())
                        .signer()
                        .replacing(List.of(predecessor), DigestSet.EMPTY);
        new SettingsGate(state).store(spec, SettingsConfirmation.NONE);
        state.write(
                new ClusterRecord(
                        ClusterRecord.FORMAT,
                        CLUSTER,
                        "uid-1",
                        new Incarnation("prod-1"),
                        NOON,
                        ClusterRecord.State.ACTIVE,
                        ""));
        history =
                new HourlyHistory(
                        store, CLUSTER, key, Files.createDirectory(root.resolve("work")), NOON);
        history.pass(6);
        objects.put("succession", LAYOUT.succession(predecessor));
        objects.put("endorsement", LAYOUT.endorsement(key.verifyingKey(), 0));
        addRecords(history.snapshots.get(2));

        var types =
                Stream.of(RepositoryLayout.class.getMethods())
                        .filter(method -> method.getReturnType() == ObjectKey.class)
                        .map(Method::getName)
                        .collect(Collectors.toSet());
        assertThat(objects.keySet()).as("a new type of object must be added here").isEqualTo(types);
        assertThat(objects.values()).allSatisfy(object -> assertThat(file(object)).exists());
    }

    private void addRecords(Manifest backup) throws Exception {
        var repository = asOwner(store);
        writeAsBackupDoes(repository);
        objects.put("clusterManifest", LAYOUT.clusterManifest());
        objects.put("claim", LAYOUT.claim());
        objects.put("escrow", LAYOUT.escrow());
        objects.put("escrowSequence", LAYOUT.escrowSequence());
        objects.put("lineage", LAYOUT.lineage(LINEAGE));
        objects.put("controlPlaneFiles", LAYOUT.controlPlaneFiles("h1", NOON));
        objects.put("manifest", LAYOUT.manifest(LINEAGE, backup.id()));
        objects.put("data", LAYOUT.data(backup));
        objects.put("segment", LAYOUT.segment(LINEAGE, history.segments.get(3).name()));
        objects.put(
                "verification",
                LAYOUT.verification(
                        repository.catalog().backups().get(2).lastVerification().orElseThrow()));
        repository.holds().hold(backup, "audit", key);
        objects.put("part", LAYOUT.part(LINEAGE, backup.id(), RepositoryLayout.HOLD));
        repository.recordPruned(List.of(history.snapshots.getFirst()), List.of(), key);
        objects.put("pruned", LAYOUT.pruned(LINEAGE));
        var summary = new PruneSummary(CLUSTER, "file:///store", NOON, 0, 1, NOON, NOON, "");
        put("summary", LAYOUT.summary(summary), summary);
        var choice = new BranchChoice(1, LINEAGE, List.of(), "jane", NOON);
        put("choice", LAYOUT.choice(choice), choice);
        var gap = Gap.ofRetention(LINEAGE, 10, NOON);
        put("gap", LAYOUT.gap(gap), gap);
        var match =
                new ArchiveMatch(
                        LINEAGE, backup.revision(), "0a0b0c0d", backup.keyspace().digest());
        put("match", LAYOUT.match(match), match);
        var change =
                new AuthChange(
                        LINEAGE,
                        "0a0b0c0d",
                        backup.auth(),
                        backup.revision(),
                        NOON,
                        Optional.empty());
        put("authChange", LAYOUT.authChange(change), change);
        var acceptance = Suspicion.Acceptance.of(backup, "jane", NOON);
        put("acceptance", LAYOUT.acceptance(acceptance), acceptance);
        put("drill", LAYOUT.drill(drill(backup)), drill(backup));
        read(repository);
        repository.index().publish(key);
        objects.put("index", LAYOUT.index());
    }

    private void put(String type, ObjectKey object, Record content) throws Exception {
        store.put(object, ObjectSource.of(SignedJson.write(content, key)), PutCondition.IF_ABSENT);
        objects.put(type, object);
    }

    private static DrillRecord drill(Manifest backup) {
        var second = Duration.ofSeconds(1);
        var timing =
                new DrillRecord.Timing(
                        new DrillRecord.Phases(second, second, second, second, second), second);
        return new DrillRecord(
                CLUSTER,
                LINEAGE,
                backup.id(),
                backup.revision(),
                "latest",
                "3.6.16",
                1,
                9,
                0,
                Optional.empty(),
                Optional.empty(),
                timing,
                100,
                "test",
                NOON);
    }

    ObjectKey object(String type) {
        return Objects.requireNonNull(objects.get(type));
    }

    Path file(ObjectKey object) {
        return root.resolve("store").resolve(object.text());
    }

    Path localIndex() {
        return root.resolve("index");
    }

    ScratchDirectory scratch() throws IOException {
        return ScratchDirectory.at(root.resolve("scratch"));
    }

    BackupRepository withoutIndex(BackupStore shown) {
        return BackupRepository.open(shown, CLUSTER).trusting(key.verifyingKey());
    }

    BackupRepository asOwner(BackupStore shown) {
        return withoutIndex(shown).indexed(key.verifyingKey(), localIndex());
    }

    StoredHistory read(BackupRepository repository) throws IOException {
        return StoredHistory.read(
                repository, repository.log(key.verifyingKey()), key.verifyingKey());
    }

    /// Makes the writes that precede a snapshot, and returns the complaint about `cluster.json`.
    Optional<Catalog.Unreadable> writeAsBackupDoes(BackupRepository repository) throws Exception {
        var replaced =
                repository.recordOwner(
                        new ClusterManifest(
                                CLUSTER,
                                "uid-1",
                                LINEAGE,
                                SPEC,
                                List.of(),
                                Map.of(),
                                NOON,
                                new FencingToken(Claim.FIRST, SettingsVersion.NONE)),
                        key);
        repository.openLineage(
                new LineageManifest(
                        LINEAGE,
                        new Incarnation("prod-1"),
                        LINEAGE.clusterId(),
                        Optional.empty(),
                        NOON),
                key);
        assertThat(repository.escrow().update(state, spec, true, NOON)).isEmpty();
        repository
                .claims(key.verifyingKey(), "uid-1")
                .publish(
                        new SettingsGate(state).release(SignedSettings.NONE, true).orElseThrow(),
                        new StoreClaims.Documents(Optional.empty(), SignedSettings.NONE),
                        key);
        var files = repository.controlPlaneFiles();
        var savedAt = objects.containsKey("controlPlaneFiles") ? Instant.now() : NOON;
        files.save(
                files.versions(key.verifyingKey()),
                "h1",
                ControlPlaneFilesTest.files(""),
                AgeTestKeys.RECIPIENTS.texts(),
                key,
                savedAt);
        return replaced;
    }

    VerificationReport verify(BackupRepository repository, Optional<SigningKey> signer)
            throws Exception {
        var watermark =
                new HighWatermark(
                        Optional.of(history.snapshots.getLast().id()),
                        Optional.of(
                                new HighWatermark.Archived(
                                        LINEAGE, history.segments.getLast().last())));
        var local =
                new RepositoryCheck.LocalState(
                        watermark,
                        Optional.empty(),
                        Optional.of(state),
                        _ -> ChainKey.NONE,
                        Optional.empty());
        var options = new VerifyOptions(signer, "test", InstantSource.system(), () -> {});
        return new RepositoryCheck(
                        repository,
                        repository.log(key.verifyingKey()),
                        key.verifyingKey(),
                        options,
                        local,
                        scratch(),
                        TransferListener.none())
                .run(100, VerificationLevel.CHECKSUM);
    }

    /// Scans the store for losses, as the daemon does.
    StoreInventory scan(BackupRepository repository) throws IOException {
        return scan(repository, store);
    }

    StoreInventory scan(BackupRepository repository, BackupStore shown) throws IOException {
        var baseline = StoreInventory.Baseline.read(state, "store");
        var stored = read(repository);
        var inventory = baseline.compare(shown, stored.backups(), stored.log(), Instant.now());
        inventory.write(state);
        return inventory;
    }

    BackupStore secondStore() throws IOException {
        return Stores.openOrCreate(
                new StoreAddress.Directory(root.resolve("copy")), StoreSettings.DEFAULT);
    }

    RepositoryCopy.Result copy(BackupStore source, BackupStore target) throws Exception {
        var context =
                new RepositoryCopy.Context(
                        Optional.of(key),
                        true,
                        HighWatermark.NONE,
                        new HashMap<>(),
                        scratch(),
                        () -> {},
                        EncryptionGate.withoutSpec(
                                new StoreAddress.Directory(Path.of("/copy")),
                                target,
                                CLUSTER,
                                key.verifyingKey()),
                        TransferListener.none(),
                        InstantSource.system());
        return new RepositoryCopy(source, target, CLUSTER, key.verifyingKey()).run(context);
    }
}
