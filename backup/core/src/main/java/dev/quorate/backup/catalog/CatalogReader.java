package dev.quorate.backup.catalog;

import dev.quorate.Problem;
import dev.quorate.backup.catalog.Catalog.Orphan;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.RepositoryLayout.BackupObject;
import dev.quorate.backup.format.ConcurrentReads;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Gatherer;
import java.util.stream.Stream;

/// Builds a [Catalog] by listing snapshots and verification records and reading their documents.
/// Memory grows only with the backups that the trusted key has signed.
public final class CatalogReader {

    private static final int UNTRUSTED_MAX = 10;

    /// Limits the drill records that are read, because anyone who can write to the store can add
    /// names.
    private static final int DRILLS_MAX = 20;

    /// Limits the orphans and, if no key is trusted, the backups.
    private static final int LISTED_MAX = 1000;

    private final BackupStore store;
    private final RepositoryLayout layout;
    private final Optional<VerifyingKey> trusted;
    private final RecordIndex.Pass records;
    private final DocumentScan documents;

    /// @param trusted a key that may also hold and verify the backups of its predecessors
    public CatalogReader(
            BackupStore store, RepositoryLayout layout, Optional<VerifyingKey> trusted) {
        this(store, layout, trusted, RecordIndex.none(store, layout));
    }

    /// Creates a reader for one use, which fetches only the documents that the index lacks.
    public CatalogReader(
            BackupStore store,
            RepositoryLayout layout,
            Optional<VerifyingKey> trusted,
            RecordIndex index) {
        this.records = index.read(layout.snapshots(), layout.verifications());
        this.documents = new DocumentScan(store, records, trusted);
        this.trusted = trusted;
        this.store = store;
        this.layout = layout;
    }

    /// The listed objects of one backup.
    private record BackupFolder(BackupObject place, Map<String, StoredObject> parts) {
        String name() {
            return place.lineage() + "/" + place.id().folder();
        }
    }

    /// The result of reading one folder.
    private sealed interface Read {
        record Usable(BackupFolder folder, Manifest manifest, SignatureStatus signature)
                implements Read {}

        record Unusable(Unreadable why) implements Read {}

        record NoManifest(BackupFolder folder) implements Read {}

        /// The manifest was deleted after it was listed, or the store did not return it.
        record Gone() implements Read {}
    }

    /// @param hold the problem with the backup's hold, if any
    private record Completed(Backup backup, Optional<Unreadable> hold) {}

    public Catalog read() throws IOException {
        var kept = new ArrayList<Read.Usable>();
        var untrusted =
                new PriorityQueue<>(
                        Comparator.comparing((Read.Usable read) -> read.manifest().id()));
        var orphans = new ArrayList<Orphan>();
        var unreadable = UnusableObjects.ofDocuments();
        scan(read -> {
            switch (read) {
                case Read.Usable usable when documents.trusts(usable.signature()) ->
                        kept.add(usable);
                case Read.Usable usable when documents.revokes(usable.signature()) -> {}
                case Read.Usable usable -> {
                    untrusted.add(usable);
                    if (untrusted.size() > (trusted.isPresent() ? UNTRUSTED_MAX : LISTED_MAX)) {
                        var oldest = untrusted.remove().folder().place();
                        unreadable.add(
                                new Unreadable(
                                        layout.manifest(oldest.lineage(), oldest.id()),
                                        "the manifest is not signed by a trusted key"));
                    }
                }
                case Read.Unusable(var why) -> unreadable.add(why);
                case Read.NoManifest(var folder) ->
                        Stream.of(RepositoryLayout.DATA, RepositoryLayout.ENCRYPTED_DATA)
                                .flatMap(name -> Stream.ofNullable(folder.parts().get(name)))
                                .limit(Math.max(0, LISTED_MAX - orphans.size()))
                                .forEach(data ->
                                        orphans.add(
                                                new Orphan(
                                                        data.key(),
                                                        data.bytes(),
                                                        data.modified())));
                case Read.Gone _ -> {}
            }
        });
        kept.addAll(untrusted);
        var drillNames = new TreeSet<StoredObject>(newestDrillFirst());
        var names = verificationNames(kept, drillNames);
        var backups = new ArrayList<Backup>();
        ConcurrentReads.forEach(
                kept.stream(),
                read -> complete(read, names),
                completed -> {
                    backups.add(completed.backup());
                    completed.hold().ifPresent(unreadable::add);
                });
        // No restore needs a drill record, so an unread one does not make the catalog incomplete.
        UnreadObjects unread = records.unread();
        List<DrillRecord> drills = drills(drillNames);
        records.save();
        return new Catalog(
                layout.cluster(), trusted, backups, orphans, unreadable.list(), unread, drills);
    }

    private Comparator<StoredObject> newestDrillFirst() {
        return Comparator.comparing(
                        (StoredObject drill) -> layout.drillTime(drill.key()).orElseThrow())
                .reversed()
                .thenComparing(StoredObject::key);
    }

    /// Reads the trusted drills up to the first that passed. The index keeps them, so each is
    /// fetched once.
    private List<DrillRecord> drills(SortedSet<StoredObject> names) throws IOException {
        var drills = new ArrayList<DrillRecord>();
        var type = new DocumentScan.Type<>(DrillRecord.class, layout::drill);
        for (StoredObject listed : names) {
            try {
                documents.readTrusted(listed, type).ifPresent(drills::add);
            } catch (DocumentException unusable) {
                // Skip records that are forged, corrupt or in a newer format.
            }
            if (!drills.isEmpty() && drills.getLast().passed()) {
                break;
            }
        }
        return drills;
    }

    /// Returns the keys with these fingerprints that have signed a manifest.
    ///
    /// @param required whether to fail if there is none, and some manifests cannot be read
    public Set<VerifyingKey> signers(List<String> fingerprints, boolean required)
            throws IOException {
        var signers = new HashSet<VerifyingKey>();
        scan(read -> {
            if (read instanceof Read.Usable(_, _, SignatureStatus.Signed(var signer, _))
                    && fingerprints.contains(signer.fingerprint())) {
                signers.add(signer);
            }
        });
        if (signers.isEmpty() && required) {
            records.unread().requireNone("cannot find the signing key");
        }
        return signers;
    }

    private void scan(Consumer<Read> visitor) throws IOException {
        try (var objects = layout.list(store, layout.snapshots())) {
            ConcurrentReads.forEach(objects.gather(folders()), this::read, visitor);
        }
    }

    /// Groups a listing, which is in key order, by folder.
    private Gatherer<StoredObject, ?, BackupFolder> folders() {
        return Gatherer.<StoredObject, ArrayDeque<BackupFolder>, BackupFolder>ofSequential(
                ArrayDeque::new,
                (open, object, downstream) -> {
                    RepositoryLayout.parseBackupKey(object.key(), layout.snapshots())
                            .ifPresent(place -> {
                                var folder = new BackupFolder(place, new HashMap<>());
                                if (open.isEmpty()
                                        || !open.getLast().name().equals(folder.name())) {
                                    open.add(folder);
                                }
                                open.getLast().parts().put(place.name(), object);
                            });
                    return open.size() < 2 || downstream.push(open.remove());
                },
                (open, downstream) -> open.forEach(downstream::push));
    }

    /// @param drills receives the newest drill records, which are in the same listing
    private Map<String, VerificationRecordNames> verificationNames(
            List<Read.Usable> backups, SortedSet<StoredObject> drills) throws IOException {
        var names = new HashMap<String, VerificationRecordNames>();
        backups.forEach(read -> names.put(read.folder().name(), new VerificationRecordNames()));
        try (var objects = layout.list(store, layout.verifications())) {
            objects.forEach(object -> {
                if (trusted.isPresent() && layout.drillTime(object.key()).isPresent()) {
                    drills.add(object);
                    if (drills.size() > DRILLS_MAX) {
                        drills.removeLast();
                    }
                }
                RepositoryLayout.parseBackupKey(object.key(), layout.verifications())
                        .map(place -> names.get(new BackupFolder(place, Map.of()).name()))
                        .ifPresent(known -> known.add(object));
            });
        }
        return names;
    }

    private Read read(BackupFolder found) throws IOException {
        var listed = found.parts().get(RepositoryLayout.MANIFEST);
        if (listed == null) {
            return new Read.NoManifest(found);
        }
        var type =
                new DocumentScan.Type<>(
                        Manifest.class,
                        manifest ->
                                new RepositoryLayout(manifest.cluster())
                                        .manifest(manifest.lineage(), manifest.id()));
        try {
            var document = documents.read(listed, type);
            if (document.isEmpty()) {
                return new Read.Gone();
            }
            return new Read.Usable(found, document.get().content(), document.get().signature());
        } catch (DocumentException unusable) {
            return new Read.Unusable(
                    new Unreadable(listed.key(), String.valueOf(unusable.getMessage())));
        }
    }

    private Completed complete(Read.Usable read, Map<String, VerificationRecordNames> names)
            throws IOException {
        var found = read.folder();
        var owner =
                trusted.filter(read.signature()::isSignedBy)
                        .<SignatureStatus>map(SignatureStatus.Signed::new)
                        .orElse(read.signature());
        var hold = hold(found, owner);
        VerificationRecordNames listed = Objects.requireNonNull(names.get(found.name()));
        return new Completed(
                new Backup(
                        read.manifest(),
                        read.signature(),
                        documents.trusts(read.signature()),
                        verifications(listed, read.manifest(), owner),
                        hold,
                        hasData(found, read.manifest()),
                        isAccepted(listed, read.manifest(), owner)),
                hold.problem().map(why -> new Unreadable(holdKey(found.place()), why.text())));
    }

    private RetentionHold hold(BackupFolder found, SignatureStatus signatureStatus)
            throws IOException {
        if (!found.parts().containsKey(RepositoryLayout.HOLD)) {
            return RetentionHold.NONE;
        }
        return signatureStatus instanceof SignatureStatus.Signed(var owner, _)
                ? RetentionHold.read(store, holdKey(found.place()), found.place().id(), owner)
                : RetentionHold.UNREAD;
    }

    private ObjectKey holdKey(BackupObject place) {
        return layout.part(place.lineage(), place.id(), RepositoryLayout.HOLD);
    }

    /// Returns whether the store has the backup's data, with the size in its manifest. Data is
    /// written before its manifest, but listings are not atomic, so missing data is looked up
    /// directly.
    private boolean hasData(BackupFolder found, Manifest manifest) throws IOException {
        var data = layout.data(manifest);
        var listed =
                found.parts().values().stream().filter(part -> part.key().equals(data)).findAny();
        return (listed.isPresent() ? listed : store.find(data))
                .filter(object -> object.bytes() == manifest.stored().bytes())
                .isPresent();
    }

    private List<VerificationRecord> verifications(
            VerificationRecordNames names, Manifest manifest, SignatureStatus signatureStatus)
            throws IOException {
        // A record can be first in several lists; read it only once.
        var read = new LinkedHashMap<StoredObject, Optional<VerificationRecord>>();
        for (var candidates : names.candidates()) {
            for (var listed : candidates) {
                if (!read.containsKey(listed)) {
                    read.put(listed, verification(listed, manifest, signatureStatus));
                }
                if (read.getOrDefault(listed, Optional.empty()).isPresent()) {
                    break;
                }
            }
        }
        var found = new ArrayList<VerificationRecord>();
        for (var entry : read.entrySet()) {
            if (entry.getValue().isPresent()) {
                found.add(entry.getValue().get());
            } else {
                assumedCorruption(entry.getKey(), manifest).ifPresent(found::add);
            }
        }
        return found;
    }

    /// Takes a damaged or unread record whose name reports corruption at its word. As with a hold,
    /// only a valid signature of another key shows that it is not the cluster's. It may have
    /// reported a HashKV mismatch, which a weaker verification cannot clear.
    private Optional<VerificationRecord> assumedCorruption(StoredObject listed, Manifest manifest)
            throws IOException {
        Optional<Instant> at = VerificationRecordNames.timeOfCorruption(listed);
        if (at.isEmpty() || documents.hasValidSignature(listed.key())) {
            return Optional.empty();
        }
        var problem =
                new Problem("the unusable record %s reports corruption".formatted(listed.key()));
        return Optional.of(
                new VerificationRecord(
                        manifest.id(),
                        manifest.lineage(),
                        manifest.stored(),
                        VerificationLevel.CORRUPT,
                        Optional.of(problem),
                        Optional.of(VerificationEvidence.Sampled.unknown(manifest, at.get())),
                        "",
                        at.get()));
    }

    /// Accepts a record only if the backup's owner signed it and it refers to the same stored
    /// bytes.
    private Optional<VerificationRecord> verification(
            StoredObject listed, Manifest manifest, SignatureStatus owner) throws IOException {
        var type = new DocumentScan.Type<>(VerificationRecord.class, layout::verification);
        return readSigned(listed, type, owner)
                .filter(verification -> verification.stored().equals(manifest.stored()));
    }

    private boolean isAccepted(
            VerificationRecordNames names, Manifest manifest, SignatureStatus owner)
            throws IOException {
        if (names.acceptance().isEmpty()) {
            return false;
        }
        var type = new DocumentScan.Type<>(Suspicion.Acceptance.class, layout::acceptance);
        return readSigned(names.acceptance().get(), type, owner)
                .filter(acceptance -> acceptance.stored().equals(manifest.stored()))
                .isPresent();
    }

    private <T extends Record> Optional<T> readSigned(
            StoredObject listed, DocumentScan.Type<T> type, SignatureStatus owner)
            throws IOException {
        if (!(owner instanceof SignatureStatus.Signed(var signer, _))) {
            return Optional.empty();
        }
        try {
            return documents
                    .read(listed, type)
                    .filter(document -> document.signature().isSignedBy(signer))
                    .map(DocumentScan.Document::content);
        } catch (DocumentException unusable) {
            return Optional.empty();
        }
    }
}
