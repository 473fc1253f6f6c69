package dev.quorate.backup.repository;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.BranchChoice;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.CatalogReader;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.PruneSummaries;
import dev.quorate.backup.catalog.PrunedBackups;
import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.catalog.UntrustedRecords;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.UnreadableException;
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
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Reads and writes the backups of one cluster in a store. The store is the only source of truth.
///
/// This class lists the backups, and reads and writes the signed records about them: the owner in
/// `cluster.json`, the lineages and the verifications. It also deletes backups. Each other task has
/// its own class, which this one hands out:
///
/// | Task | Method |
/// |---|---|
/// | Upload a snapshot | [#uploader] |
/// | Download, decrypt or check a snapshot | [#reader] |
/// | Read and write the archive | [#log] |
/// | Exempt a backup from retention | [#holds] |
/// | Compare and upload the settings | [#settings], [#claims] |
/// | Save the state and the control plane's files | [#escrow], [#controlPlaneFiles] |
/// | Replace the signing key | [#successions], [#endorsements] |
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
            boolean hasStoredBackupsHere) {
        this.index = index;
        this.signer = signer;
        this.store = store;
        this.layout = layout;
        this.identities = identities;
        this.ownership = new RepositoryOwnership(store, layout, index, hasStoredBackupsHere);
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
        AuthenticVersions.expect(store, key);
        var name = "index-%08x".formatted(address.id().hashCode());
        Optional<Path> file = Optional.empty();
        // A store that is opened with --store-time shows the past, which must not enter the index.
        if (cluster.state().writable() && address.time().isEmpty()) {
            file = Optional.of(cluster.state().directory().resolve("records").resolve(name));
        }
        var layout = new RepositoryLayout(cluster.name());
        var index = new RecordIndex(store, layout, Optional.of(key), file);
        boolean hasStoredBackupsHere =
                LatestBackup.in(cluster.state(), address).isPresent()
                        || SecondaryStatus.read(cluster.state(), address).currentAsOf().isPresent();
        return new BackupRepository(
                store, layout, AgeIdentities.NONE, Optional.of(key), index, hasStoredBackupsHere);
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
                store, layout, identities, signer, other, ownership.hasStoredBackupsHere());
    }

    public RecordIndex index() {
        return index;
    }

    /// Returns a copy that decrypts backups with these identities.
    public BackupRepository withIdentities(AgeIdentities newIdentities) {
        return new BackupRepository(
                store, layout, newIdentities, signer, index, ownership.hasStoredBackupsHere());
    }

    /// Returns a copy whose catalog has all backups of this key and its predecessors, and only a
    /// few others. Without a key, the catalog has the newest 1,000 backups.
    public BackupRepository trusting(VerifyingKey key) {
        AuthenticVersions.expect(store, key);
        return new BackupRepository(
                store,
                layout,
                identities,
                Optional.of(key),
                index.signedBy(key),
                ownership.hasStoredBackupsHere());
    }

    public String cluster() {
        return layout.cluster();
    }

    /// Returns the downloads and checks of snapshots, which use this repository's identities.
    public SnapshotReader reader() {
        return new SnapshotReader(this, store, layout, identities, signer, reuse);
    }

    /// Returns the archive in the same repository.
    ///
    /// @param trusted the key that must have signed each segment
    public ChangeLog log(VerifyingKey trusted) {
        return ChangeLog.open(store, cluster(), trusted).indexed(index);
    }

    /// Returns the holds, which exempt backups from retention.
    public RetentionHolds holds() {
        return new RetentionHolds(this, store, layout);
    }

    /// Returns the records that outlive pruned backups.
    public PruneSummaries summaries() {
        return new PruneSummaries(store, layout);
    }

    /// Returns the comparison and the upload of a cluster's settings.
    public RepositorySettings settings(Cluster cluster) {
        return new RepositorySettings(this, store, ownership, cluster);
    }

    /// Returns the gate for unencrypted data. Only the store of a cluster in the state has one.
    public Optional<EncryptionGate> encryptionGate() {
        return store instanceof FencedStore fenced
                ? Optional.of(fenced.encryption())
                : Optional.empty();
    }

    /// Returns the encrypted copy of the cluster's state and keys in the same repository.
    public Escrow escrow() {
        return new Escrow(store, layout);
    }

    /// Returns the saved files of the cluster's control plane nodes.
    public ControlPlaneFiles controlPlaneFiles() {
        return new ControlPlaneFiles(store, layout);
    }

    /// Returns the fencing tokens that the managers of the cluster with this UID have written.
    public StoreClaims claims(VerifyingKey trusted, String uid) {
        return new StoreClaims(store, this, trusted, uid);
    }

    /// Returns the records in which one signing key replaces another.
    public Successions successions() {
        return new Successions(store, layout);
    }

    /// Returns the lists of older objects that a new signing key trusts.
    public Endorsements endorsements() {
        return new Endorsements(store, layout);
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

    /// Records the start of a lineage. An existing record is replaced only if it is revoked.
    public void openLineage(LineageManifest lineage, SigningKey key)
            throws IOException, InterruptedException {
        ObjectKey object = layout.lineage(lineage.lineage());
        PutCondition condition =
                isRevoked(object, key) ? PutCondition.ALWAYS : PutCondition.IF_ABSENT;
        store.put(object, ObjectSource.of(SignedJson.write(lineage, key)), condition);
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

    /// Passes the keys of all lineage records, and of the manifests of one lineage's snapshots.
    public void forEachRecord(LineageId lineage, Consumer<ObjectKey> visitor) throws IOException {
        try (var objects = layout.list(store, layout.lineages())) {
            objects.map(StoredObject::key).forEach(visitor);
        }
        try (var objects = layout.list(store, layout.snapshots() + lineage + "/")) {
            objects.map(StoredObject::key)
                    .filter(key -> key.text().endsWith("/" + RepositoryLayout.MANIFEST))
                    .forEach(visitor);
        }
    }

    /// Reads the recorded lineages.
    ///
    /// @param trusted the key that must have signed each lineage manifest
    public Lineages lineages(VerifyingKey trusted) throws IOException {
        return Lineages.read(store, layout, trusted, index);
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

    /// Checks whether the manifest is intact and the data exists.
    public boolean complete(Manifest manifest) throws IOException {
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
    boolean hasManifest(Manifest manifest) throws IOException {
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
