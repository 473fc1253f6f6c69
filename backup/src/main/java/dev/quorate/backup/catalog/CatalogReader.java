package dev.quorate.backup.catalog;

import dev.quorate.backup.catalog.Catalog.Orphan;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.RepositoryLayout.BackupObject;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Gatherers;

/// Builds a [Catalog] by listing snapshots and verification records and reading their documents.
public final class CatalogReader {
    static final int READ_CONCURRENCY = 8;

    private final BackupStore store;
    private final RepositoryLayout layout;
    private final Optional<VerifyingKey> trusted;

    /// @param trusted a key that may also hold and verify the backups of its predecessors
    public CatalogReader(
            BackupStore store, RepositoryLayout layout, Optional<VerifyingKey> trusted) {
        this.trusted = trusted;
        this.store = store;
        this.layout = layout;
    }

    /// The listed objects of one backup.
    private record BackupFolder(BackupObject place, Map<String, StoredObject> parts) {}

    /// The result of reading one manifest.
    private sealed interface Read {
        /// @param hold the problem with the backup's hold, if any
        record Usable(Backup backup, Optional<Unreadable> hold) implements Read {}

        record Unusable(Unreadable why) implements Read {}

        /// The manifest was deleted after it was listed.
        record Gone() implements Read {}
    }

    public Catalog read() throws IOException {
        var verifications = verificationNames();
        var withManifest = new ArrayList<BackupFolder>();
        var orphans = new ArrayList<Orphan>();
        for (var found : folders()) {
            if (found.parts().containsKey(RepositoryLayout.MANIFEST)) {
                withManifest.add(found);
                continue;
            }
            for (var name : List.of(RepositoryLayout.DATA, RepositoryLayout.ENCRYPTED_DATA)) {
                var data = found.parts().get(name);
                if (data != null) {
                    orphans.add(new Orphan(data.key(), data.bytes(), data.modified()));
                }
            }
        }
        var backups = new ArrayList<Backup>();
        var unreadable = new ArrayList<Unreadable>();
        try (var reads =
                withManifest.stream()
                        .gather(
                                Gatherers.mapConcurrent(
                                        READ_CONCURRENCY, found -> read(found, verifications)))) {
            reads.forEach(read -> {
                switch (read) {
                    case Read.Usable(var backup, var hold) -> {
                        backups.add(backup);
                        hold.ifPresent(unreadable::add);
                    }
                    case Read.Unusable(var why) -> unreadable.add(why);
                    case Read.Gone _ -> {}
                }
            });
        } catch (UncheckedIOException failed) {
            throw failed.getCause();
        }
        return new Catalog(layout.cluster(), backups, orphans, unreadable);
    }

    private List<BackupFolder> folders() throws IOException {
        var folders = new TreeMap<String, BackupFolder>();
        try (var objects = store.list(layout.snapshots())) {
            objects.forEach(object ->
                    RepositoryLayout.parseBackupKey(object.key(), layout.snapshots())
                            .ifPresent(place ->
                                    folders.computeIfAbsent(
                                                    place.lineage() + "/" + place.id().folder(),
                                                    _ -> new BackupFolder(place, new HashMap<>()))
                                            .parts()
                                            .put(place.name(), object)));
        }
        return List.copyOf(folders.values());
    }

    private Map<String, VerificationRecordNames> verificationNames() throws IOException {
        var names = new HashMap<String, VerificationRecordNames>();
        try (var objects = store.list(layout.verifications())) {
            objects.forEach(object ->
                    RepositoryLayout.parseBackupKey(object.key(), layout.verifications())
                            .ifPresent(place ->
                                    names.computeIfAbsent(
                                                    place.lineage() + "/" + place.id().folder(),
                                                    _ -> new VerificationRecordNames())
                                            .add(object.key())));
        }
        return names;
    }

    private Read read(BackupFolder found, Map<String, VerificationRecordNames> verifications) {
        var place = found.place();
        var key = layout.manifest(place.lineage(), place.id());
        try {
            var json = SignedJson.read(SmallObject.read(store, key));
            var manifest = ManifestFormat.read(json.fields());
            if (!manifest.cluster().equals(layout.cluster())
                    || !manifest.lineage().equals(place.lineage())
                    || !manifest.id().equals(place.id())) {
                return new Read.Unusable(
                        new Unreadable(
                                key,
                                "stored under the wrong name: it is the manifest of backup %s of cluster %s"
                                        .formatted(manifest.id(), manifest.cluster())));
            }
            var names = verifications.get(place.lineage() + "/" + place.id().folder());
            var owner =
                    trusted.filter(json.signatureStatus()::isSignedBy)
                            .<SignatureStatus>map(SignatureStatus.Signed::new)
                            .orElse(json.signatureStatus());
            var hold = hold(found, owner);
            return new Read.Usable(
                    new Backup(
                            manifest,
                            json.signatureStatus(),
                            names == null ? List.of() : verifications(names, manifest, owner),
                            hold.effective(),
                            complete(found, manifest)),
                    hold.problem().map(why -> new Unreadable(holdKey(place), why)));
        } catch (DocumentException unusable) {
            return new Read.Unusable(new Unreadable(key, String.valueOf(unusable.getMessage())));
        } catch (UnreadableException lost) {
            return new Read.Unusable(new Unreadable(key, "cannot be read: " + lost.getMessage()));
        } catch (NoSuchFileException deleted) {
            return new Read.Gone();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private RetentionHold hold(BackupFolder found, SignatureStatus signatureStatus)
            throws IOException {
        if (!found.parts().containsKey(RepositoryLayout.HOLD)) {
            return RetentionHold.NONE;
        }
        return signatureStatus instanceof SignatureStatus.Signed(var owner)
                ? RetentionHold.read(store, holdKey(found.place()), found.place().id(), owner)
                : new RetentionHold(true, Optional.empty());
    }

    private ObjectKey holdKey(BackupObject place) {
        return layout.part(place.lineage(), place.id(), RepositoryLayout.HOLD);
    }

    /// Data is written before its manifest, but listings are not atomic, so missing data is looked
    /// up directly.
    private boolean complete(BackupFolder found, Manifest manifest) throws IOException {
        var data = layout.data(manifest);
        return found.parts().values().stream().anyMatch(part -> part.key().equals(data))
                || store.find(data).isPresent();
    }

    private List<VerificationRecord> verifications(
            VerificationRecordNames names, Manifest manifest, SignatureStatus signatureStatus)
            throws IOException {
        // A record can be first in several lists; read it only once.
        var read = new LinkedHashMap<ObjectKey, Optional<VerificationRecord>>();
        for (var candidates : names.candidates()) {
            for (var key : candidates) {
                if (!read.containsKey(key)) {
                    read.put(key, verification(key, manifest, signatureStatus));
                }
                if (read.getOrDefault(key, Optional.empty()).isPresent()) {
                    break;
                }
            }
        }
        return read.values().stream().flatMap(Optional::stream).toList();
    }

    /// Accepts a record only if the backup's owner signed it and it refers to the same stored
    /// bytes.
    private Optional<VerificationRecord> verification(
            ObjectKey key, Manifest manifest, SignatureStatus signatureStatus) throws IOException {
        try {
            var json = SignedJson.read(SmallObject.read(store, key));
            var verification = VerificationRecord.read(json.fields());
            return signatureStatus instanceof SignatureStatus.Signed(var signer)
                            && json.signatureStatus().isSignedBy(signer)
                            && verification.id().equals(manifest.id())
                            && verification.lineage().equals(manifest.lineage())
                            && verification.stored().equals(manifest.stored())
                            && layout.verification(verification).equals(key)
                    ? Optional.of(verification)
                    : Optional.empty();
        } catch (DocumentException | UnreadableException | NoSuchFileException unusable) {
            return Optional.empty();
        }
    }
}
