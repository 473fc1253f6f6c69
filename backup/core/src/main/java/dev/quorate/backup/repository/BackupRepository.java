package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Subcommand;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.BranchChoice;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.CatalogReader;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.KeyCheckValue;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.PrunedBackups;
import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.catalog.UntrustedRecords;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.SignedSettings;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.ClusterSpec.RetentionSettings;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/// Reads and writes the backups of one cluster in a store. The store is the only source of truth.
public final class BackupRepository {
    private final BackupStore store;
    private final RepositoryLayout layout;
    private final AgeIdentities identities;
    private final RepositoryOwnership ownership;
    private final Optional<VerifyingKey> signer;
    private final RecordIndex index;
    private final SnapshotReuse reuse = new SnapshotReuse();

    private BackupRepository(
            BackupStore store,
            RepositoryLayout layout,
            AgeIdentities identities,
            Optional<VerifyingKey> signer,
            RecordIndex index,
            boolean usedBefore) {
        this.index = index;
        this.signer = signer;
        this.store = store;
        this.layout = layout;
        this.identities = identities;
        this.ownership = new RepositoryOwnership(store, layout, index, usedBefore);
    }

    /// Opens a cluster's repository without contacting the store. The caller closes the store.
    ///
    /// @param cluster the cluster name, which is its folder in the store
    public static BackupRepository open(BackupStore store, String cluster) {
        var layout = new RepositoryLayout(cluster);
        return new BackupRepository(
                store,
                layout,
                AgeIdentities.NONE,
                Optional.empty(),
                RecordIndex.none(store, layout),
                false);
    }

    /// Opens the repository of a cluster in the state directory, where it keeps a [RecordIndex]. It
    /// keeps none if this process should not write there, because the daemon could not read it.
    public static BackupRepository of(BackupStore store, StoreAddress address, Cluster cluster)
            throws IOException {
        var key = cluster.pki().signer().verifyingKey();
        var name = "index-%08x".formatted(address.id().hashCode());
        Optional<Path> file = Optional.empty();
        if (cluster.state().writable() && address.time().isEmpty()) {
            file = Optional.of(cluster.state().directory().resolve("records").resolve(name));
        }
        var layout = new RepositoryLayout(cluster.name());
        var index = new RecordIndex(store, layout, Optional.of(key), file);
        boolean usedBefore =
                LatestBackup.in(cluster.state(), address).isPresent()
                        || SecondaryStatus.read(cluster.state(), address).currentAsOf().isPresent();
        return new BackupRepository(
                store, layout, AgeIdentities.NONE, Optional.of(key), index, usedBefore);
    }

    /// Returns a copy that uses a [RecordIndex].
    ///
    /// @param key the key that must have signed the stored index
    /// @param file the local copy of the index
    public BackupRepository indexed(VerifyingKey key, Path file) {
        return with(new RecordIndex(store, layout, Optional.of(key), Optional.of(file)));
    }

    /// Returns a copy with an index that is kept only in memory.
    public BackupRepository indexed(VerifyingKey key) {
        return with(new RecordIndex(store, layout, Optional.of(key), Optional.empty()));
    }

    private BackupRepository with(RecordIndex other) {
        return new BackupRepository(
                store, layout, identities, signer, other, ownership.usedBefore());
    }

    public RecordIndex index() {
        return index;
    }

    /// Returns a copy that decrypts backups with these identities.
    public BackupRepository withIdentities(AgeIdentities newIdentities) {
        return new BackupRepository(
                store, layout, newIdentities, signer, index, ownership.usedBefore());
    }

    /// Returns a copy whose catalog has all backups of this key and its predecessors, and only a
    /// few others. Without a key, the catalog has the newest 1,000 backups.
    public BackupRepository trusting(VerifyingKey key) {
        return new BackupRepository(
                store,
                layout,
                identities,
                Optional.of(key),
                index.signedBy(key),
                ownership.usedBefore());
    }

    public Successions successions() {
        return new Successions(store, layout);
    }

    public Endorsements endorsements() {
        return new Endorsements(store, layout);
    }

    public String cluster() {
        return layout.cluster();
    }

    /// Lists the backups. Data without a manifest is not a backup.
    public Catalog catalog() throws IOException {
        return new CatalogReader(store, layout, signer, index).read();
    }

    /// Reads `cluster.json`. Returns empty if no cluster owns the repository.
    ///
    /// @throws OperatorException [Failure#MISMATCH] if `cluster.json` is invalid
    public Optional<ClusterManifest.Found> clusterManifest() throws IOException {
        return ownership.clusterManifest();
    }

    /// Returns the key that signed `cluster.json`, if any. Only the store attests to this key.
    public Optional<VerifyingKey> namedSigner() throws IOException {
        var named = ownership.signer();
        return named.isEmpty() ? named : Optional.of(successions().withPredecessors(named.get()));
    }

    /// Returns the only member of a single-member cluster, according to a trusted `cluster.json`.
    /// Returns empty for larger clusters or if unknown.
    public Optional<MemberId> onlyMember(VerifyingKey trusted) throws IOException {
        return ownership.onlyMember(trusted);
    }

    /// Returns `cluster.json`, or empty if it is unreadable or not signed by the trusted key.
    public Optional<ClusterManifest> clusterManifest(VerifyingKey trusted) throws IOException {
        return ownership.trustedManifest(trusted);
    }

    /// Returns the newest spec YAML, or empty if there is no trusted `cluster.json`, or if a backup
    /// has later settings.
    public Optional<String> spec(VerifyingKey trusted) throws IOException {
        Optional<ClusterManifest> manifest = clusterManifest(trusted);
        if (manifest.isEmpty()) {
            return Optional.empty();
        }
        return claims(trusted, manifest.get().uid()).currentSpec(manifest.get());
    }

    /// Returns the fencing tokens that the managers of the cluster with this UID have written.
    public StoreClaims claims(VerifyingKey trusted, String uid) {
        return new StoreClaims(store, this, trusted, uid);
    }

    /// Reports `cluster.json` if it is invalid or not signed by the trusted key.
    ///
    /// @throws UnreadableException if the store does not return it
    public Optional<Unreadable> untrustedClusterManifest(VerifyingKey trusted) throws IOException {
        return ownership.untrustedClusterManifest(trusted);
    }

    /// Records this cluster as the owner of the repository, or updates `cluster.json`.
    ///
    /// @return the untrusted `cluster.json` that was replaced, if any
    /// @throws OperatorException see [#requireOwner]
    public Optional<Unreadable> recordOwner(ClusterManifest clusterManifest, SigningKey key)
            throws IOException, InterruptedException {
        return ownership.recordOwner(clusterManifest, key);
    }

    /// Checks that the repository does not belong to another cluster with the same name.
    ///
    /// @param own the cluster's key
    /// @return the problem with `cluster.json`, if it is untrusted although the repository is this
    ///   cluster's
    /// @throws OperatorException [Failure#REFUSED] if another cluster owns the repository,
    ///   [Failure#MISMATCH] if the owner cannot be determined
    public Optional<Unreadable> requireOwner(String uid, VerifyingKey own) throws IOException {
        return ownership.requireOwner(uid, own);
    }

    /// Returns the settings that a cluster may upload here; see [SettingsGate#release].
    public Optional<SettingsGate.Released> releaseSettings(Cluster cluster) throws IOException {
        return new SettingsGate(cluster.state())
                .release(documents(cluster).signed(), isConfigured());
    }

    /// Uploads the escrow, if the spec has one, and then the fencing token. In this order, the
    /// store never shows a token that makes its escrow look outdated.
    ///
    /// @param configured whether this is the store in the spec
    /// @return why the stored escrow or token may be outdated
    public Optional<Problem> publishSettings(Cluster cluster, boolean configured)
            throws IOException, InterruptedException {
        Optional<SettingsGate.Released> released = releaseSettings(cluster);
        if (released.isEmpty()) {
            return Optional.of(new Problem("the spec weakens the protection without confirmation"));
        }

        SettingsGate.Released settings = released.get();
        StoredClusterState state = cluster.state();
        SigningKey key = cluster.pki().signer();

        Optional<Problem> problem = Optional.empty();
        if (!settings.spec().backup().escrow().isEmpty()) {
            problem =
                    escrow().update(state, settings.spec(), configured, cluster.clock().instant());
        }
        if (problem.isPresent() && new ClaimState(state).casAwaitEscrow(settings.spec())) {
            return problem;
        }

        claims(cluster).publish(settings, documents(cluster), key);
        if (configured && problem.isEmpty()) {
            new SettingsGate(state).recordPublished(settings);
        }
        return problem;
    }

    /// Marks a store that the cluster has left: writes the settings, which name the new store, to
    /// `claim.json`. The store gets no escrow.
    ///
    /// @return why the store is not marked
    public Optional<Problem> markAsMoved(Cluster cluster) throws IOException, InterruptedException {
        SigningKey key = cluster.pki().signer();
        // A kit for this store could not verify a later key's mark, which may replace a valid one.
        if (ownership.signer().filter(named -> !named.equals(key.verifyingKey())).isPresent()) {
            return Optional.of(new Problem("its backups have another signing key"));
        }
        if (claims(cluster).newestSpec().isEmpty()) {
            return Optional.of(new Problem("it has no settings of this cluster"));
        }
        Optional<SettingsGate.Released> released = releaseSettings(cluster);
        if (released.isEmpty()) {
            return Optional.of(new Problem("the spec weakens the protection without confirmation"));
        }

        claims(cluster).publish(released.get(), documents(cluster), key);
        return Optional.empty();
    }

    /// Compares a cluster's manager with the fencing tokens of `claim.json` and these backups, with
    /// the succession records, and with the signed settings.
    ///
    /// @return why this manager may only add objects
    public Optional<OperatorException> compareManager(Cluster cluster, List<Backup> backups)
            throws IOException {
        StoreClaims.Documents documents =
                store instanceof FencedStore fenced
                        ? fenced.readDocuments()
                        : claims(cluster).documents();
        Optional<FencingToken> newest = claims(cluster).newestToken(documents, backups);
        Optional<OperatorException> deposed =
                new ClaimState(cluster.state())
                        .compare(newest.map(ObservedToken::inStore).stream().toList())
                        .map(ClaimConflict::error);
        if (deposed.isEmpty() && store instanceof FencedStore fenced) {
            deposed = fenced.unknownSuccessorError();
        }

        SettingsGate gate = new SettingsGate(cluster.state());
        Optional<OperatorException> refusal =
                gate.compare(documents.signed(), isConfigured()).settingsRefusal();
        if (refusal.isEmpty()) {
            refusal = gate.refusal();
        }
        return deposed.isPresent() ? deposed : refusal;
    }

    /// Returns the recipients of new backups. Unless the manager's spec names them, they may be
    /// those of this repository.
    public AgeRecipients recipients(Cluster cluster) throws IOException {
        SettingsGate gate = new SettingsGate(cluster.state());
        List<String> own = cluster.spec().backup().recipients();
        if (!gate.mayKeepRecipients(cluster.spec())) {
            return new AgeRecipients(gate.recipients(cluster.spec()));
        }

        SignedSettings signed = documents(cluster).signed();
        if (gate.onlyRestores()) {
            // No fencing token protects this machine from settings that were put back.
            var _ = compareManager(cluster, catalog().backups());
            signed = claims(cluster).currentSettings();
        } else if (new ClaimState(cluster.state()).recorded().role()
                == ClaimRecord.Role.NEW_MANAGER) {
            // A new pod takes its fencing token from the store first.
            var _ = compareManager(cluster, List.of());
        }
        List<String> kept = gate.compare(signed, isConfigured()).keptRecipients();
        return new AgeRecipients(kept.isEmpty() ? own : kept);
    }

    /// Returns the retention in a cluster's spec. Deletions stop if the spec changes afterward.
    public RetentionSettings retention(Cluster cluster) throws IOException {
        if (store instanceof FencedStore fenced) {
            fenced.beginPruning();
        }
        return cluster.spec().backup().retention();
    }

    /// Refuses before anything is planned or announced. The store checks each deletion again.
    ///
    /// @throws OperatorException if this manager may delete nothing here
    public void requireDeletable() throws IOException {
        if (store instanceof FencedStore fenced) {
            Optional<OperatorException> refusal = fenced.deletionRefusal();
            if (refusal.isPresent()) {
                throw refusal.get();
            }
        }
    }

    private StoreClaims claims(Cluster cluster) throws IOException {
        return claims(cluster.pki().signer().verifyingKey(), cluster.record().uid());
    }

    /// Saves a request where it can, because a [FencedStore] checks each write again.
    private StoreClaims.Documents documents(Cluster cluster) throws IOException {
        return store instanceof FencedStore fenced
                ? fenced.documents()
                : claims(cluster).documents();
    }

    private boolean isConfigured() {
        return !(store instanceof FencedStore fenced) || fenced.configured();
    }

    /// Returns the encrypted copy of the cluster's state and keys in the same repository.
    public Escrow escrow() {
        return new Escrow(store, layout);
    }

    /// Returns the saved files of the cluster's control plane nodes.
    public ControlPlaneFiles controlPlaneFiles() {
        return new ControlPlaneFiles(store, layout);
    }

    /// Records the start of a lineage. An existing record is replaced only if it is revoked.
    public void openLineage(LineageManifest clusterManifest, SigningKey key)
            throws IOException, InterruptedException {
        ObjectKey object = layout.lineage(clusterManifest.lineage());
        PutCondition condition =
                isRevoked(object, key) ? PutCondition.ALWAYS : PutCondition.IF_ABSENT;
        store.put(object, ObjectSource.of(SignedJson.write(clusterManifest, key)), condition);
    }

    /// Returns whether the object is signed by a key that the current key has revoked. A revoked
    /// record must not keep the current key from using its name.
    private boolean isRevoked(ObjectKey object, SigningKey key) throws IOException {
        try {
            return key.verifyingKey().restrictsPredecessors()
                    && SignedJson.read(store, object)
                            .signatureStatus()
                            .isRevokedBy(key.verifyingKey());
        } catch (NoSuchFileException | DocumentException | UnreadableException _) {
            return false;
        }
    }

    /// Records an operator's choice between branches.
    ///
    /// @return false if another choice has taken the same sequence number
    public boolean recordChoice(BranchChoice choice, SigningKey key)
            throws IOException, InterruptedException {
        if (isRevoked(layout.choice(choice), key)) {
            store.delete(layout.choice(choice));
        }
        return SmallObject.publish(store, layout.choice(choice), SignedJson.write(choice, key));
    }

    /// Passes the keys of all lineage records, and of one lineage's snapshots and segments.
    public void forEachKey(LineageId lineage, Consumer<ObjectKey> visitor) throws IOException {
        for (var folder :
                List.of(
                        layout.lineages(),
                        layout.snapshots() + lineage + "/",
                        layout.log(lineage))) {
            try (var objects = layout.list(store, folder)) {
                objects.map(StoredObject::key).forEach(visitor);
            }
        }
    }

    /// Reads the recorded lineages.
    ///
    /// @param trusted the key that must have signed each lineage manifest
    public Lineages lineages(VerifyingKey trusted) throws IOException {
        return Lineages.read(store, layout, trusted, index);
    }

    /// Returns the archive in the same repository.
    ///
    /// @param trusted the key that must have signed each segment
    public ChangeLog log(VerifyingKey trusted) {
        return ChangeLog.open(store, cluster(), trusted).indexed(index);
    }

    /// Downloads a snapshot in the form that `etcdutl snapshot restore` accepts: uncompressed, with
    /// etcd's trailer. The target file appears only after it passes the `structure` check.
    ///
    /// @param target a path that does not exist, in a directory that does
    /// @throws OperatorException [Failure#MISMATCH] if the data does not match the manifest,
    ///   [Failure#WRONG_KEY] if no identity can decrypt it
    public void fetch(Manifest manifest, Path target, TransferListener listener)
            throws IOException, InterruptedException {
        requireDecryptable(manifest);
        var partial = target.resolveSibling("." + target.getFileName() + ".partial");
        Files.deleteIfExists(partial);
        try {
            listener.started("fetching " + manifest.id(), manifest.stored().bytes());
            var reader = new SnapshotDecoder(store, layout, manifest, identities);
            var damage = download(reader, partial, listener);
            if (damage.isEmpty()) {
                listener.started("checking " + manifest.id(), 0);
                damage = reader.inspect(partial);
            }
            if (damage.isPresent()) {
                throw corrupt(manifest, damage.get());
            }
            // An atomic move would overwrite a file that was created in the meantime.
            Files.move(partial, target);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /// Like [#fetch], but for a scratch file that only this process reads. It skips the sync and
    /// the `structure` check. The caller deletes the file, even after a failure.
    public void stage(Manifest manifest, Path file, TransferListener listener) throws IOException {
        if (reuse.link(manifest, file)) {
            return;
        }
        requireDecryptable(manifest);
        listener.started("fetching " + manifest.id(), manifest.stored().bytes());
        var damage = new SnapshotDecoder(store, layout, manifest, identities).stage(file, listener);
        if (damage.isPresent()) {
            throw corrupt(manifest, damage.get());
        }
        reuse.keep(manifest, file);
    }

    /// Returns the switch for the reuse of downloads. While the result is open, [#stage] does not
    /// download the same snapshot twice in a row.
    public SnapshotReuse reuse() {
        return reuse;
    }

    /// Returns the newest other backup that has the same signer and no known problems.
    private Optional<BackupId> alternative(Manifest damaged) {
        try {
            var all = catalog();
            return all.backups().stream()
                    .filter(backup -> backup.manifest().equals(damaged))
                    .findFirst()
                    .flatMap(backup ->
                            backup.signatureStatus() instanceof SignatureStatus.Signed(var own, _)
                                    ? all.without(backup).latest(signer.orElse(own))
                                    : Optional.empty())
                    .map(Backup::id);
        } catch (IOException | OperatorException unavailable) {
            // Do not let this failure hide the corruption error.
            return Optional.empty();
        }
    }

    private OperatorException corrupt(Manifest manifest, BackupCorruption damage)
            throws IOException {
        return alternative(manifest)
                .map(other -> damage.exception(manifest.id(), layout.cluster(), other))
                .orElseGet(() -> damage.exception(manifest.id(), layout.cluster()));
    }

    private static Optional<BackupCorruption> download(
            SnapshotDecoder reader, Path file, TransferListener listener) throws IOException {
        try (var channel = DurableFiles.create(file)) {
            var damage = reader.copy(Channels.newOutputStream(channel), listener);
            channel.force(true);
            return damage;
        }
    }

    /// Checks that a backup can be decrypted, before any of it is downloaded.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt it
    public void requireDecryptable(Manifest manifest) {
        var _ = keyspaceDigest(manifest);
    }

    /// Returns the keyspace digest that a manifest records.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt it
    public OptionalLong keyspaceDigest(Manifest manifest) {
        if (manifest.encryption().isPresent()) {
            return OptionalLong.of(
                    new KeyCheckValue(manifest, layout.cluster()).decrypt(identities));
        }
        return manifest.keyspace().digest().plainValue();
    }

    /// Returns whether the backup is unencrypted or one of the identities opens it.
    public boolean decryptable(Manifest manifest) {
        return manifest.encryption().map(with -> identities.opens(with.recipients())).orElse(true);
    }

    /// Checks a backup against its manifest.
    ///
    /// @param level [VerificationLevel#CHECKSUM] reads the object; [VerificationLevel#STRUCTURE]
    ///   also decodes it into the scratch directory and checks the database file
    /// @return the corruption found, if any
    /// @throws UnreadableException if the store does not return the manifest or the data
    public Optional<BackupCorruption> inspect(
            Manifest manifest,
            VerificationLevel level,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        return inspect(manifest, level, scratch, listener, _ -> {});
    }

    /// An additional check of a snapshot file that passed the `structure` check. The file is
    /// deleted afterward.
    @FunctionalInterface
    public interface SnapshotInspector {
        void inspect(Path file) throws IOException, InterruptedException;
    }

    /// Checks a backup against its manifest, then runs an additional check on the intact file.
    public Optional<BackupCorruption> inspect(
            Manifest manifest,
            VerificationLevel level,
            ScratchDirectory scratch,
            TransferListener listener,
            SnapshotInspector inspector)
            throws IOException, InterruptedException {
        if (!hasManifest(manifest)) {
            var object = layout.manifest(manifest.lineage(), manifest.id());
            index().evict(object);
            return Optional.of(
                    BackupCorruption.of(object, "the manifest is missing or has changed"));
        }
        var reader = new SnapshotDecoder(store, layout, manifest, identities);
        if (level == VerificationLevel.STRUCTURE) {
            requireDecryptable(manifest);
        }
        listener.started("reading " + manifest.id(), manifest.stored().bytes());
        if (level != VerificationLevel.STRUCTURE) {
            return manifest.encryption().isPresent()
                    ? reader.compareStored(listener)
                    : reader.compareDecoded(listener);
        }
        scratch.requireSpace(manifest.raw().bytes());
        var file = scratch.newFile();
        try {
            var damage = download(reader, file, listener);
            if (damage.isPresent()) {
                return damage;
            }
            listener.started("checking " + manifest.id(), 0);
            var corruption = reader.inspect(file);
            if (corruption.isEmpty()) {
                inspector.inspect(file);
            }
            return corruption;
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Stores the result of a verification.
    public void record(VerificationRecord verification, SigningKey key)
            throws IOException, InterruptedException {
        store.put(
                layout.verification(verification),
                ObjectSource.of(SignedJson.write(verification, key)),
                PutCondition.IF_ABSENT);
    }

    /// Stores the acceptance of a backup's key count, in place of any untrusted object of that
    /// name.
    public void record(Suspicion.Acceptance acceptance, SigningKey key)
            throws IOException, InterruptedException {
        store.put(
                layout.acceptance(acceptance),
                ObjectSource.of(SignedJson.write(acceptance, key)),
                PutCondition.ALWAYS);
    }

    /// Returns the verification records, drill records and control plane files that are untrusted
    /// or invalid.
    public List<Unreadable> untrustedRecords(VerifyingKey trusted, UnreadObjects.Collector unread)
            throws IOException {
        var records = new UntrustedRecords(store, layout, trusted, unread);
        var untrusted = new ArrayList<>(records.in(layout.verifications()));
        untrusted.addAll(records.in(layout.controlPlaneFiles()));
        return untrusted;
    }

    /// Returns the verification records of one backup that are untrusted, invalid or misplaced.
    public List<Unreadable> untrustedRecords(
            VerifyingKey trusted, Manifest of, UnreadObjects.Collector unread) throws IOException {
        return new UntrustedRecords(store, layout, trusted, unread)
                .in(layout.verifications(of.lineage(), of.id()));
    }

    /// Checks directly whether the manifest exists, because listings can be stale.
    public boolean published(Manifest manifest) throws IOException {
        return store.find(layout.manifest(manifest.lineage(), manifest.id())).isPresent();
    }

    /// Exempts a backup from retention. This is idempotent.
    ///
    /// @param reason a note for other operators
    /// @throws OperatorException [Failure#NOT_FOUND] if the backup was deleted after it was listed
    public void hold(Manifest manifest, String reason, SigningKey key)
            throws IOException, InterruptedException {
        writeHold(
                manifest,
                new RetentionHold.Stored(
                        manifest.id().toString(), reason, splitBrain(manifest, key.verifyingKey())),
                key);
    }

    /// Returns the split brain whose writes a backup has, according to a hold that this key has
    /// signed.
    public Optional<RetentionHold.SplitBrain> splitBrain(Manifest manifest, VerifyingKey owner)
            throws IOException {
        if (!manifest.lineage().imported()) {
            return Optional.empty();
        }
        try {
            SignedJson json = SignedJson.read(store, holdKey(manifest));
            RetentionHold.Stored hold = json.as(RetentionHold.Stored.class);
            boolean authentic =
                    json.signatureStatus().isSignedBy(owner)
                            && hold.id().equals(manifest.id().toString());
            return authentic ? hold.splitBrain() : Optional.empty();
        } catch (NoSuchFileException | DocumentException | UnreadableException unusable) {
            // The catalog reports a defective hold, and the hosts still show the split brain.
            return Optional.empty();
        }
    }

    /// Holds a backup, and records the split brain whose writes it has.
    public void hold(
            Manifest manifest, String reason, RetentionHold.SplitBrain splitBrain, SigningKey key)
            throws IOException, InterruptedException {
        writeHold(
                manifest,
                new RetentionHold.Stored(manifest.id().toString(), reason, Optional.of(splitBrain)),
                key);
    }

    private void writeHold(Manifest manifest, RetentionHold.Stored hold, SigningKey key)
            throws IOException, InterruptedException {
        var content = SignedJson.write(hold, key);
        store.put(holdKey(manifest), ObjectSource.of(content), PutCondition.ALWAYS);
        if (!complete(manifest)) {
            store.delete(holdKey(manifest));
            throw ErrorCode.NO_SUCH_BACKUP.error(
                    "cannot hold backup %s: it was deleted in the meantime"
                            .formatted(manifest.id()),
                    "No other backup was changed.",
                    Subcommand.BACKUP_LIST.on(layout.cluster()).comment("choose another backup"));
        }
    }

    /// Removes the hold, so that retention applies to the backup again.
    ///
    /// @return whether a hold existed, trusted or not
    public boolean release(Manifest manifest) throws IOException {
        var held = store.find(holdKey(manifest)).isPresent();
        store.delete(holdKey(manifest));
        return held;
    }

    /// Checks directly whether the backup is held, because listings can be stale.
    ///
    /// @param owner the key that signed the backup
    public boolean held(Manifest manifest, VerifyingKey owner) throws IOException {
        var key = holdKey(manifest);
        return store.find(key).isPresent()
                && RetentionHold.read(store, key, manifest.id(), owner).effective();
    }

    private ObjectKey holdKey(Manifest manifest) {
        return layout.part(manifest.lineage(), manifest.id(), RepositoryLayout.HOLD);
    }

    /// Checks whether the manifest is intact and the data exists.
    boolean complete(Manifest manifest) throws IOException {
        try {
            if (!hasManifest(manifest)) {
                return false;
            }
        } catch (UnreadableException failure) {
            // The last backup of an old lineage stays in cold storage for good.
            if (!failure.cold()) {
                throw failure;
            }
        }
        return store.find(layout.data(manifest)).isPresent();
    }

    /// Reads the manifest from the store, because the catalog may have taken it from the index.
    private boolean hasManifest(Manifest manifest) throws IOException {
        try {
            var json = SignedJson.read(store, layout.manifest(manifest.lineage(), manifest.id()));
            // Without a trusted key, nothing is taken from the index.
            boolean signed =
                    signer.map(json.signatureStatus()::isSignedBy)
                            .orElse(json.signatureStatus() instanceof SignatureStatus.Signed);
            return signed && json.as(Manifest.class).equals(manifest);
        } catch (NoSuchFileException | DocumentException lost) {
            return false;
        }
    }

    /// Records backups that retention is about to delete; see [PrunedBackups#record].
    public void recordPruned(List<Manifest> expired, Collection<Backup> all, SigningKey key)
            throws IOException, InterruptedException {
        PrunedBackups.record(store, layout, expired, all, key);
    }

    /// Deletes a backup. The manifest is deleted first, so that a crash cannot leave a listed
    /// backup without data.
    public void delete(Manifest manifest) throws IOException {
        store.delete(layout.manifest(manifest.lineage(), manifest.id()));
        store.delete(layout.data(manifest));
        try (var objects =
                layout.list(store, layout.verifications(manifest.lineage(), manifest.id()))) {
            for (var verification : (Iterable<StoredObject>) objects::iterator) {
                store.delete(verification.key());
            }
        }
    }

    /// Deletes data objects that have no manifest and are too old to belong to a backup in
    /// progress.
    ///
    /// @param before only objects written before this time are deleted
    /// @return the number of bytes freed
    public long deleteOrphans(List<Catalog.Orphan> orphans, Instant before) throws IOException {
        long freed = 0;
        for (var orphan : orphans) {
            var place =
                    RepositoryLayout.parseBackupKey(orphan.data(), layout.snapshots())
                            .orElseThrow();
            // The listing can be stale: the manifest may exist by now, or the data may be deleted.
            if (orphan.modified().isBefore(before)
                    && store.find(layout.manifest(place.lineage(), place.id())).isEmpty()
                    && store.find(orphan.data()).isPresent()) {
                store.delete(orphan.data());
                freed += orphan.bytes();
            }
        }
        return freed;
    }

    /// Returns the folder of a backup, relative to the store address.
    public String location(Manifest manifest) {
        var key = layout.manifest(manifest.lineage(), manifest.id()).text();
        return key.substring(0, key.lastIndexOf('/') + 1);
    }

    /// Stores a snapshot file; see [SnapshotUploader].
    public Manifest publish(
            Path file,
            SnapshotUploader.Draft draft,
            SigningKey key,
            SnapshotUploader.Context context)
            throws IOException, InterruptedException {
        SnapshotUploader uploader = uploader(key, context);
        return uploader.commit(uploader.upload(file, draft));
    }

    /// Returns the steps of [#publish], for a caller that must act before the manifest exists.
    public SnapshotUploader uploader(SigningKey key, SnapshotUploader.Context context)
            throws IOException {
        Optional<FencingToken> token =
                store instanceof FencedStore fenced ? fenced.backupToken() : Optional.empty();
        return new SnapshotUploader(store, layout, key, token, context);
    }
}
