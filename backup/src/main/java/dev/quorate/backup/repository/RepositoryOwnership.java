package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.CatalogReader;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.stream.Stream;

/// Determines which cluster owns a repository and reads its `cluster.json`. The methods are
/// documented in [BackupRepository].
record RepositoryOwnership(BackupStore store, RepositoryLayout layout) {
    Optional<ClusterManifest.Found> clusterManifest() throws IOException {
        try {
            return Optional.of(readManifest());
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (DocumentException | UnreadableException damaged) {
            throw unusable(damaged);
        }
    }

    private ClusterManifest.Found readManifest() throws IOException {
        var json = SignedJson.read(SmallObject.read(store, layout.clusterManifest()));
        return new ClusterManifest.Found(json.as(ClusterManifest.class), json.signatureStatus());
    }

    /// Treats an unreadable `cluster.json` as missing.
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
                        found.signatureStatus() instanceof SignatureStatus.Signed(var signer)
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

    Optional<String> spec(VerifyingKey trusted) throws IOException {
        return trustedManifest(trusted).map(ClusterManifest::spec);
    }

    Optional<Unreadable> untrustedClusterManifest(VerifyingKey trusted) throws IOException {
        try {
            return readManifest()
                    .signatureStatus()
                    .problem("the cluster manifest", trusted)
                    .map(problem -> new Unreadable(layout.clusterManifest(), problem));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (DocumentException | UnreadableException damaged) {
            return Optional.of(
                    new Unreadable(
                            layout.clusterManifest(), "cannot be read: " + damaged.getMessage()));
        }
    }

    Optional<Unreadable> claim(ClusterManifest clusterManifest, SigningKey key)
            throws IOException, InterruptedException {
        var content = ObjectSource.of(SignedJson.write(clusterManifest, key));
        var untrusted = requireOwner(clusterManifest.uid(), key.verifyingKey());
        new Successions(store, layout).publish(key);
        if (store.find(layout.clusterManifest()).isEmpty()) {
            store.put(layout.clusterManifest(), content, PutCondition.IF_ABSENT);
            // Another cluster may have claimed the repository first.
            untrusted = requireOwner(clusterManifest.uid(), key.verifyingKey());
        }
        if (untrusted.isPresent()
                || !clusterManifest().orElseThrow().manifest().sameContentAs(clusterManifest)) {
            store.put(layout.clusterManifest(), content, PutCondition.ALWAYS);
        }
        return untrusted;
    }

    /// Anyone with write access can replace `cluster.json`, so an untrusted one decides ownership
    /// only if no backup is signed by this cluster. Without `cluster.json`, the backups decide.
    Optional<Unreadable> requireOwner(String uid, VerifyingKey own) throws IOException {
        new Successions(store, layout).requireCurrent(own);
        var untrusted = untrustedClusterManifest(own);
        if (untrusted.isPresent() || store.find(layout.clusterManifest()).isEmpty()) {
            var all = new CatalogReader(store, layout, Optional.of(own)).read().backups();
            if (all.stream().noneMatch(at -> at.signatureStatus().isSignedBy(own))) {
                (isOverwritten() ? Optional.<ClusterManifest.Found>empty() : clusterManifest())
                        .map(found -> Stream.of(found.manifest().uid()))
                        .orElseGet(() -> all.stream().map(at -> at.manifest().clusterUid()))
                        .filter(other -> !other.equals(uid))
                        .findFirst()
                        .ifPresent(other -> refuse(other, uid));
            }
        }
        return untrusted;
    }

    /// Garbage claims nothing. A document in a newer format, or one that the store does not return,
    /// may be another cluster's.
    private boolean isOverwritten() throws IOException {
        try {
            return readableManifest().isEmpty()
                    && !(SignedJson.read(SmallObject.read(store, layout.clusterManifest()))
                                    .signatureStatus()
                            instanceof SignatureStatus.Signed);
        } catch (DocumentException _) {
            return true;
        } catch (NoSuchFileException | UnreadableException _) {
            return false;
        }
    }

    private void refuse(String other, String uid) {
        throw ErrorCode.STORE_OF_ANOTHER_CLUSTER.error(
                "folder %s in the backup store belongs to another cluster: UID %s, expected %s"
                        .formatted(layout.cluster(), other, uid),
                "set backup.store to another location in a copy of the spec\nquorate cluster apply -c %s -f COPY\nor, for a single command, pass --store file:///DIR or --store s3://BUCKET/PREFIX"
                        .formatted(layout.cluster()));
    }

    private OperatorException unusable(IOException damaged) {
        return ErrorCode.STORE_DOCUMENT_DAMAGED.error(
                "cannot read %s: %s".formatted(layout.clusterManifest(), damaged.getMessage()),
                "if no other cluster uses this folder, delete the object; the next backup writes it again\nquorate backup list -c %s  # shows the backups in the folder"
                        .formatted(layout.cluster()),
                damaged);
    }
}
