package dev.quorate.backup.repository;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.CatalogReader;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.Damage;
import dev.quorate.backup.catalog.KeyCheckValue;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.catalog.UntrustedRecords;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The backups of one cluster in a store. Nothing is kept in memory or on this machine's disk: the
/// store says all.
public final class BackupRepository {
    private final BackupStore store;
    private final RepositoryLayout layout;
    private final AgeIdentities identities;
    private final RepositoryOwnership ownership;

    private BackupRepository(BackupStore store, RepositoryLayout layout, AgeIdentities identities) {
        this.store = store;
        this.layout = layout;
        this.identities = identities;
        this.ownership = new RepositoryOwnership(store, layout);
    }

    /// Nothing is asked of the store yet, and closing it is left to the caller.
    ///
    /// @param cluster the name of the cluster, which is its folder in the store
    public static BackupRepository open(BackupStore store, String cluster) {
        return new BackupRepository(store, new RepositoryLayout(cluster), AgeIdentities.NONE);
    }

    /// The same backups, for one who can open what is sealed for these identities.
    public BackupRepository openedBy(AgeIdentities wanted) {
        return new BackupRepository(store, layout, wanted);
    }

    public String cluster() {
        return layout.cluster();
    }

    /// Lists what there is. Data without a manifest is no backup.
    public Catalog catalogue() throws IOException {
        return new CatalogReader(store, layout).read();
    }

    /// Whose backups these are; empty when nobody has claimed the folder.
    ///
    /// @throws OperatorException [Failure#MISMATCH] when `cluster.json` cannot be read
    public Optional<ClusterManifest.Found> card() throws IOException {
        return ownership.card();
    }

    /// Who signs here, for one who has only the store's word for it; nobody where the card does not
    /// say so.
    public Optional<VerifyingKey> namedSigner() throws IOException {
        return ownership.namedSigner();
    }

    /// The member that is all of the cluster, as the holder of this key wrote when it was backed up
    /// last; empty where it has others, or nobody knows.
    public Optional<MemberId> onlyMember(VerifyingKey trusted) throws IOException {
        return ownership.onlyMember(trusted);
    }

    /// The cluster's specification as YAML, as the holder of this key wrote it when it was backed
    /// up last; empty where nobody knows.
    public Optional<String> specification(VerifyingKey trusted) throws IOException {
        return ownership.specification(trusted);
    }

    /// `cluster.json` when the holder of this key did not write it.
    public Optional<Unreadable> strangeCard(VerifyingKey trusted) throws IOException {
        return ownership.strangeCard(trusted);
    }

    /// Makes the folder this cluster's, or brings what it says up to date.
    ///
    /// @return the card that was replaced although it was not ours
    /// @throws OperatorException as [#refuseOthers]
    public Optional<Unreadable> claim(ClusterManifest card, SigningKey key)
            throws IOException, InterruptedException {
        return ownership.claim(card, key);
    }

    /// Keeps clusters of one name apart.
    ///
    /// @param own the key of the cluster
    /// @return the card when it is not ours, in a folder that is ours all the same
    /// @throws OperatorException [Failure#REFUSED] when the folder is another cluster's,
    ///   [Failure#MISMATCH] when nothing in it says whose it is
    public Optional<Unreadable> refuseOthers(String uid, VerifyingKey own) throws IOException {
        return ownership.refuseOthers(uid, own);
    }

    /// Keeps what the manager itself is made of beside the backups, for the recovery recipients
    /// alone.
    ///
    /// @param recipients at least one
    /// @return what a person should know: why what is stored may not be up to date
    public Optional<String> keepEscrow(FileClusterState home, AgeRecipients recipients)
            throws IOException, InterruptedException {
        return new Escrow(store, layout).keep(home, recipients);
    }

    /// `escrow.age` when it is not what the manager of this home has stored there.
    public Optional<Unreadable> strangeEscrow(FileClusterState home) throws IOException {
        return new Escrow(store, layout).strange(home);
    }

    /// Records how a lineage began; what is recorded already stays.
    public void openLineage(LineageManifest card, SigningKey key)
            throws IOException, InterruptedException {
        store.put(
                layout.lineage(card.lineage()),
                ObjectSource.of(SignedJson.write(card.fields(), key)),
                PutCondition.IF_ABSENT);
    }

    /// The histories that are recorded here.
    ///
    /// @param trusted whose records count
    public Lineages lineages(VerifyingKey trusted) throws IOException {
        return Lineages.read(store, layout, trusted);
    }

    /// The archive of the changes beside them.
    ///
    /// @param trusted whose segments count
    public ChangeLog log(VerifyingKey trusted) {
        return ChangeLog.open(store, cluster(), trusted);
    }

    /// Brings the file of a backup onto this machine: unpacked, with etcd's trailer, as `etcdutl
    /// snapshot restore` takes it. It appears under its name when it is proven `sound`.
    ///
    /// @param target must not exist; its directory must
    /// @throws OperatorException [Failure#MISMATCH] when anything differs from the manifest,
    ///   [Failure#WRONG_KEY] when it is sealed and no identity here opens it
    public void fetch(Manifest manifest, Path target, TransferListener listener)
            throws IOException, InterruptedException {
        requireOpenable(manifest);
        var partial = target.resolveSibling("." + target.getFileName() + ".partial");
        Files.deleteIfExists(partial);
        try {
            listener.begun("fetching " + manifest.id(), manifest.stored().bytes());
            var reader = new SnapshotDecoder(store, layout, manifest, identities);
            var damage = download(reader, partial, listener);
            if (damage.isEmpty()) {
                listener.begun("checking " + manifest.id(), 0);
                damage = reader.inspect(partial);
            }
            if (damage.isPresent()) {
                throw damage.get().exception(manifest.id(), layout.cluster(), standIn(manifest));
            }
            // Not an atomic move: that would replace what somebody has put there meanwhile.
            Files.move(partial, target);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /// The newest other one that the same key signed, and that nothing is known against.
    private Optional<BackupId> standIn(Manifest damaged) {
        try {
            var all = catalogue();
            return all.backups().stream()
                    .filter(backup -> backup.manifest().equals(damaged))
                    .findFirst()
                    .flatMap(backup ->
                            backup.signing() instanceof SignatureStatus.Signed(var signer)
                                    ? all.without(backup).latest(signer)
                                    : Optional.empty())
                    .map(Backup::id);
        } catch (IOException | OperatorException away) {
            // The damage is what matters.
            return Optional.empty();
        }
    }

    private static Optional<Damage> download(
            SnapshotDecoder reader, Path file, TransferListener listener) throws IOException {
        var ownerOnly =
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        try (var channel = FileChannel.open(file, Set.of(CREATE_NEW, WRITE), ownerOnly)) {
            var damage = reader.copy(Channels.newOutputStream(channel), listener);
            channel.force(true);
            return damage;
        }
    }

    /// Sees to it that a backup can be opened, before any of it is read.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] when it is sealed and no identity here opens
    ///   it
    public void requireOpenable(Manifest manifest) {
        if (manifest.seal().isPresent()) {
            new KeyCheckValue(manifest, layout.cluster()).require(identities);
        }
    }

    /// Whether more than the stored bytes of a backup can be looked at here.
    public boolean openable(Manifest manifest) {
        return manifest.seal().isEmpty() || identities.any();
    }

    /// Looks whether a backup is what its manifest says.
    ///
    /// @param level [VerificationLevel#CHECKSUM] reads it back; [VerificationLevel#STRUCTURE] also
    ///   walks through the file, which is unpacked into scratch for that, and opened before when it
    ///   is sealed
    /// @return what is wrong; empty when the level is earned
    public Optional<Damage> inspect(
            Manifest manifest,
            VerificationLevel level,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        return inspect(manifest, level, scratch, listener, _ -> {});
    }

    /// Looks at a file that is proven sound. It is deleted afterwards.
    @FunctionalInterface
    public interface CloserLook {
        void at(Path file) throws IOException, InterruptedException;
    }

    /// The same, with a closer look at what is sound.
    public Optional<Damage> inspect(
            Manifest manifest,
            VerificationLevel level,
            ScratchDirectory scratch,
            TransferListener listener,
            CloserLook closer)
            throws IOException, InterruptedException {
        var reader = new SnapshotDecoder(store, layout, manifest, identities);
        if (level == VerificationLevel.STRUCTURE) {
            requireOpenable(manifest);
        }
        listener.begun("reading " + manifest.id(), manifest.stored().bytes());
        if (level != VerificationLevel.STRUCTURE) {
            return manifest.seal().isPresent()
                    ? reader.compareStored(listener)
                    : reader.copy(OutputStream.nullOutputStream(), listener);
        }
        scratch.require(manifest.raw().bytes());
        var file = scratch.file();
        try {
            var damage = download(reader, file, listener);
            if (damage.isPresent()) {
                return damage;
            }
            listener.begun("checking " + manifest.id(), 0);
            var unsound = reader.inspect(file);
            if (unsound.isEmpty()) {
                closer.at(file);
            }
            return unsound;
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Keeps what a look at a backup found.
    public void record(VerificationRecord proof, SigningKey key)
            throws IOException, InterruptedException {
        store.put(
                layout.proof(proof),
                ObjectSource.of(SignedJson.write(proof.fields(), key)),
                PutCondition.IF_ABSENT);
    }

    /// Proofs and drills that the holder of this key did not put where they are.
    public List<Unreadable> strangeProofs(VerifyingKey trusted) throws IOException {
        return new UntrustedRecords(store, layout, trusted).in(layout.proofs());
    }

    /// The same, of one backup.
    public List<Unreadable> strangeProofs(VerifyingKey trusted, Manifest of) throws IOException {
        return new UntrustedRecords(store, layout, trusted)
                .in(layout.proofs(of.lineage(), of.id()));
    }

    /// Whether there is such a backup now. A listing may be older than that.
    public boolean published(Manifest manifest) throws IOException {
        return store.find(layout.manifest(manifest.lineage(), manifest.id())).isPresent();
    }

    /// Keeps a backup whatever the rules of retention say. Doing it again does no harm.
    ///
    /// @param reason for the one who finds it
    /// @throws OperatorException [Failure#NOT_FOUND] when it was removed since it was listed
    public void hold(Manifest manifest, String reason, SigningKey key)
            throws IOException, InterruptedException {
        var content =
                SignedJson.write(
                        Map.of("format", 1, "id", manifest.id().toString(), "reason", reason), key);
        store.put(holdKey(manifest), ObjectSource.of(content), PutCondition.ALWAYS);
        if (!complete(manifest)) {
            store.delete(holdKey(manifest));
            throw new OperatorException(
                    Failure.NOT_FOUND,
                    ErrorCode.BACKUP_REMOVED,
                    "backup %s was removed while it was to be held".formatted(manifest.id()),
                    "No other backup was changed.",
                    "hold one that is there: quorate backup list -c " + layout.cluster());
        }
    }

    /// Leaves a backup to the rules of retention again.
    ///
    /// @return whether there was a hold, whoever put it there
    public boolean release(Manifest manifest) throws IOException {
        var held = store.find(holdKey(manifest)).isPresent();
        store.delete(holdKey(manifest));
        return held;
    }

    /// Whether it is held now. A listing may be older than that.
    ///
    /// @param owner who signed the backup
    public boolean held(Manifest manifest, VerifyingKey owner) throws IOException {
        var key = holdKey(manifest);
        return store.find(key).isPresent()
                && RetentionHold.read(store, key, manifest.id(), owner).counts();
    }

    private ObjectKey holdKey(Manifest manifest) {
        return layout.part(manifest.lineage(), manifest.id(), RepositoryLayout.HOLD);
    }

    /// Whether manifest and data are there now.
    boolean complete(Manifest manifest) throws IOException {
        return published(manifest) && store.find(layout.data(manifest)).isPresent();
    }

    /// Deletes a backup: its manifest first, so that what is left after a crash is no backup.
    public void delete(Manifest manifest) throws IOException {
        store.delete(layout.manifest(manifest.lineage(), manifest.id()));
        store.delete(layout.data(manifest));
        var proofs = new ArrayList<ObjectKey>();
        try (var objects = store.list(layout.proofs(manifest.lineage(), manifest.id()))) {
            objects.forEach(object -> proofs.add(object.key()));
        }
        for (var proof : proofs) {
            store.delete(proof);
        }
    }

    /// Deletes data that has had no manifest for long enough not to be of a backup under way.
    ///
    /// @param before only what was written before
    /// @return the bytes that were freed
    public long deleteOrphans(List<Catalog.Orphan> orphans, Instant before) throws IOException {
        long freed = 0;
        for (var orphan : orphans) {
            var place = RepositoryLayout.place(orphan.data(), layout.snapshots()).orElseThrow();
            // The listing may be late: the manifest may have come, the data may have gone.
            if (orphan.modified().isBefore(before)
                    && store.find(layout.manifest(place.lineage(), place.id())).isEmpty()
                    && store.find(orphan.data()).isPresent()) {
                store.delete(orphan.data());
                freed += orphan.bytes();
            }
        }
        return freed;
    }

    /// Where a backup lies below the address of the store.
    public String location(Manifest manifest) {
        var key = layout.manifest(manifest.lineage(), manifest.id()).text();
        return key.substring(0, key.lastIndexOf('/') + 1);
    }

    /// Stores a snapshot file; see [SnapshotUploader#publish].
    public Manifest publish(
            Path file,
            SnapshotUploader.Draft draft,
            SigningKey key,
            SnapshotUploader.Surroundings around)
            throws IOException, InterruptedException {
        return new SnapshotUploader(store, layout, key).publish(file, draft, around);
    }
}
