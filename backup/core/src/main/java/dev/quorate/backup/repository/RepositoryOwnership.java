package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.CatalogReader;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddressParser;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;

/// Determines which cluster owns a repository and reads its `cluster.json`. The methods are
/// documented in [BackupRepository].
///
/// @param hasStoredBackupsHere whether the state shows that this cluster has stored backups here
record RepositoryOwnership(
        BackupStore store,
        RepositoryLayout layout,
        RecordIndex index,
        boolean hasStoredBackupsHere) {
    Optional<ClusterManifest.Found> clusterManifest() throws IOException {
        try {
            return Optional.of(readManifest());
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (DocumentException damaged) {
            throw unusable(damaged);
        }
    }

    private ClusterManifest.Found readManifest() throws IOException {
        var json = SignedJson.read(store, layout.clusterManifest());
        return new ClusterManifest.Found(json.as(ClusterManifest.class), json.signatureStatus());
    }

    /// Reads `cluster.json`, and returns empty if it is missing or unreadable.
    private Optional<ClusterManifest.Found> readableManifest() throws IOException {
        try {
            return Optional.of(readManifest());
        } catch (NoSuchFileException | DocumentException | UnreadableException none) {
            return Optional.empty();
        }
    }

    Optional<VerifyingKey> signer() throws IOException {
        return readableManifest()
                .flatMap(found ->
                        found.signatureStatus() instanceof SignatureStatus.Signed(var signer, _)
                                ? Optional.of(signer)
                                : Optional.empty());
    }

    Optional<ClusterManifest> trustedManifest(VerifyingKey trusted) throws IOException {
        return readableManifest()
                .filter(found -> found.signatureStatus().isSignedBy(trusted))
                .map(ClusterManifest.Found::manifest);
    }

    Optional<MemberId> onlyMember(VerifyingKey trusted) throws IOException {
        return trustedManifest(trusted)
                .map(ClusterManifest::members)
                .filter(members -> members.size() == 1)
                .map(members -> members.getFirst().id());
    }

    /// The result of one read of `cluster.json`. Both are empty if it is missing.
    ///
    /// @param own the document, if the trusted key has signed it
    /// @param untrusted why it does not count otherwise
    private record Owner(Optional<ClusterManifest> own, Optional<Unreadable> untrusted) {
        static final Owner NONE = new Owner(Optional.empty(), Optional.empty());
    }

    private Owner readOwner(VerifyingKey trusted) throws IOException {
        try {
            var found = readManifest();
            var problem = found.signatureStatus().problem("the cluster manifest", trusted);
            if (problem.isPresent()) {
                return untrustedOwner(problem.get().text());
            }
            return new Owner(Optional.of(found.manifest()), Optional.empty());
        } catch (NoSuchFileException none) {
            return Owner.NONE;
        } catch (DocumentException damaged) {
            return untrustedOwner("cannot be read: " + damaged.getMessage());
        }
    }

    private Owner untrustedOwner(String reason) {
        return new Owner(
                Optional.empty(), Optional.of(new Unreadable(layout.clusterManifest(), reason)));
    }

    Optional<Unreadable> untrustedClusterManifest(VerifyingKey trusted) throws IOException {
        return readOwner(trusted).untrusted();
    }

    Optional<Unreadable> recordOwner(ClusterManifest clusterManifest, SigningKey key)
            throws IOException, InterruptedException {
        var content = ObjectSource.of(SignedJson.write(clusterManifest, key));
        var owner = checkedOwner(clusterManifest.uid(), key.verifyingKey());
        new Successions(store, layout).publish(key);
        if (owner.own().isEmpty() && owner.untrusted().isEmpty()) {
            store.put(layout.clusterManifest(), content, PutCondition.IF_ABSENT);
            // Another cluster may have become the owner first.
            owner = checkedOwner(clusterManifest.uid(), key.verifyingKey());
        }
        if (owner.own().filter(stored -> stored.sameContentAs(clusterManifest)).isEmpty()
                || namesReplacedKey(key.verifyingKey())) {
            if (!FencedStore.mayOverwrite(store)) {
                return Optional.empty();
            }
            boolean ofPredecessor = namesReplacedKey(key.verifyingKey());
            store.put(layout.clusterManifest(), content, PutCondition.ALWAYS);
            if (ofPredecessor) {
                return Optional.empty();
            }
        }
        return owner.untrusted();
    }

    /// Returns whether `cluster.json` is signed by a key that this one has replaced. A machine
    /// without state learns the current key from `cluster.json`.
    private boolean namesReplacedKey(VerifyingKey own) throws IOException {
        return own.restrictsPredecessors()
                && signer().filter(own.predecessors()::contains).isPresent();
    }

    Optional<Unreadable> requireOwner(String uid, VerifyingKey own) throws IOException {
        return checkedOwner(uid, own).untrusted();
    }

    /// Reads the repository's owner, and fails if it is another cluster. Anyone with write access
    /// can replace `cluster.json`, so an untrusted one decides ownership only if no backup is
    /// signed by this cluster. Without `cluster.json`, the backups decide.
    private Owner checkedOwner(String uid, VerifyingKey own) throws IOException {

        Owner owner;
        try {
            owner = readOwner(own);
        } catch (UnreadableException _) {
            owner = Owner.NONE;
        }
        if (owner.own().isEmpty()) {
            requireNoOtherOwner(uid, own);
        }
        return owner;
    }

    private void requireNoOtherOwner(String uid, VerifyingKey own) throws IOException {
        if (new Endorsements(store, layout).isPublished(own)) {
            // The key has taken the repository over, and may endorse none of its backups.
            return;
        }
        var backups = new CatalogReader(store, layout, Optional.of(own), index).read().backups();
        if (backups.stream().anyMatch(Backup::trusted)) {
            return;
        }
        var owners = backups.stream().map(backup -> backup.manifest().clusterUid()).toList();
        if (!namesNoOwner()) {
            var named = clusterManifest();
            if (named.filter(found -> found.signatureStatus().isSignedBy(own)).isPresent()) {
                // The cluster's daemon has just written it.
                return;
            }
            owners = named.map(found -> List.of(found.manifest().uid())).orElse(owners);
        }
        for (var owner : owners) {
            if (!owner.equals(uid)) {
                refuse(owner, uid);
            }
        }
    }

    /// Returns whether `cluster.json` is garbage, which names no owner. A document in a newer
    /// format may be another cluster's. So may one that the store does not return, unless this
    /// cluster has used the folder before.
    private boolean namesNoOwner() throws IOException {
        try {
            return readableManifest().isEmpty()
                    && !(SignedJson.read(store, layout.clusterManifest()).signatureStatus()
                            instanceof SignatureStatus.Signed);
        } catch (DocumentException _) {
            return true;
        } catch (UnreadableException _) {
            return hasStoredBackupsHere;
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    private void refuse(String other, String uid) {
        throw ErrorCode.STORE_OF_ANOTHER_CLUSTER.error(
                "folder %s in the backup store belongs to another cluster: UID %s, expected %s"
                        .formatted(layout.cluster(), other, uid),
                Remedy.changeSpec(layout.cluster(), "set backup.store to another location")
                        .then(
                                Remedy.check(
                                        "or, for a single command, pass --store file:///DIR, "
                                                + StoreAddressParser.remoteForms())));
    }

    private OperatorException unusable(IOException damaged) {
        return ErrorCode.STORE_DOCUMENT_DAMAGED.error(
                "cannot read %s: %s".formatted(layout.clusterManifest(), damaged.getMessage()),
                Remedy.check(
                                "if no other cluster uses this folder, delete the object; the next"
                                        + " backup writes it again")
                        .then(
                                Subcommand.BACKUP_LIST
                                        .on(layout.cluster())
                                        .comment("shows the backups in the folder")),
                damaged);
    }
}
