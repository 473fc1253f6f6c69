package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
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
    Optional<ClusterManifest.Found> card() throws IOException {
        try {
            return Optional.of(readCard());
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (DocumentException | UnreadableException damaged) {
            throw unusable(damaged);
        }
    }

    private ClusterManifest.Found readCard() throws IOException {
        return ClusterManifest.read(SmallObject.read(store, layout.card()));
    }

    /// Treats an unreadable `cluster.json` as missing.
    private Optional<ClusterManifest.Found> readableCard() throws IOException {
        try {
            return Optional.of(readCard());
        } catch (NoSuchFileException | DocumentException | UnreadableException none) {
            return Optional.empty();
        }
    }

    Optional<VerifyingKey> namedSigner() throws IOException {
        return readableCard()
                .flatMap(found ->
                        found.signing() instanceof SignatureStatus.Signed(var signer)
                                ? Optional.of(signer)
                                : Optional.empty());
    }

    Optional<MemberId> onlyMember(VerifyingKey trusted) throws IOException {
        return readableCard()
                .filter(found -> found.signing().by(trusted))
                .map(found -> found.card().members())
                .filter(members -> members.size() == 1)
                .map(members -> members.getFirst().id());
    }

    Optional<String> specification(VerifyingKey trusted) throws IOException {
        return readableCard()
                .filter(found -> found.signing().by(trusted))
                .map(found -> found.card().specification());
    }

    Optional<Unreadable> strangeCard(VerifyingKey trusted) throws IOException {
        try {
            return readCard()
                    .signing()
                    .problem("the cluster manifest", trusted)
                    .map(problem -> new Unreadable(layout.card(), problem));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (DocumentException | UnreadableException damaged) {
            return Optional.of(
                    new Unreadable(layout.card(), "cannot be read: " + damaged.getMessage()));
        }
    }

    Optional<Unreadable> claim(ClusterManifest card, SigningKey key)
            throws IOException, InterruptedException {
        var content = ObjectSource.of(SignedJson.write(card.fields(), key));
        var strange = refuseOthers(card.uid(), key.verifyingKey());
        if (store.find(layout.card()).isEmpty()) {
            store.put(layout.card(), content, PutCondition.IF_ABSENT);
            // Another cluster may have claimed the repository first.
            strange = refuseOthers(card.uid(), key.verifyingKey());
        }
        if (strange.isPresent() || !card().orElseThrow().card().saysTheSameAs(card)) {
            store.put(layout.card(), content, PutCondition.ALWAYS);
        }
        return strange;
    }

    /// Anyone with write access can replace `cluster.json`, so an untrusted one decides ownership
    /// only if no backup is signed by this cluster. Without `cluster.json`, the backups decide.
    Optional<Unreadable> refuseOthers(String uid, VerifyingKey own) throws IOException {
        var strange = strangeCard(own);
        if (strange.isPresent() || store.find(layout.card()).isEmpty()) {
            var all = new CatalogReader(store, layout).read().backups();
            if (all.stream().noneMatch(at -> at.signing().by(own))) {
                card().map(found -> Stream.of(found.card().uid()))
                        .orElseGet(() -> all.stream().map(at -> at.manifest().clusterUid()))
                        .filter(other -> !other.equals(uid))
                        .findFirst()
                        .ifPresent(other -> refuse(other, uid));
            }
        }
        return strange;
    }

    private void refuse(String other, String uid) {
        throw new OperatorException(
                Failure.REFUSED,
                ErrorCode.STORE_OF_ANOTHER_CLUSTER,
                "folder %s in the backup store belongs to another cluster: UID %s, expected %s"
                        .formatted(layout.cluster(), other, uid),
                "Nothing was changed.",
                "set backup.store to another location in a copy of the spec\nquorate cluster apply -c %s -f COPY\nor, for a single command, pass --store file:///DIR or --store s3://BUCKET/PREFIX"
                        .formatted(layout.cluster()));
    }

    private OperatorException unusable(IOException damaged) {
        return new OperatorException(
                Failure.MISMATCH,
                ErrorCode.STORE_DOCUMENT_DAMAGED,
                "cannot read %s: %s".formatted(layout.card(), damaged.getMessage()),
                "Nothing was changed.",
                "restore the object from a copy or an earlier version\nquorate backup list -c %s  # the backups are usable without it"
                        .formatted(layout.cluster()),
                damaged);
    }
}
