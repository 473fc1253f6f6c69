package dev.quorate.backup.copy;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.BranchChoice;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.PruneSummary;
import dev.quorate.backup.catalog.PrunedBackups;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.RepositoryLayout.BackupObject;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.copy.CopyPass.Document;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.StoredInput;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.history.LostHistory;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.ControlPlaneFiles;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.Endorsements;
import dev.quorate.backup.repository.Escrow.Position;
import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.backup.repository.Successions;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Copies the objects of a repository that another store lacks. It stores no state, so an
/// interrupted copy resumes when it is run again.
///
/// The source is not trusted. An object is copied only if a trusted signature covers its content
/// and its name. Nothing is decrypted, and no deletion is copied. Unencrypted backups and segments
/// are copied only if the target's [EncryptionGate] admits them.
public record RepositoryCopy(
        BackupStore source, BackupStore target, String cluster, VerifyingKey trusted) {
    /// A sequence number is used again if `escrow.json` is deleted from the source.
    private static final Comparator<Position> ESCROW_ORDER =
            Comparator.comparing(Position::createdAt)
                    .thenComparingLong(Position::sequence)
                    .thenComparing(Position::writtenAt);

    /// @param signer signs the target's own gap records; empty on a machine without the state
    /// @param secondary whether to skip the backups that the target has pruned. Its record also
    ///   covers older backups that it never had, so any other target must receive them.
    /// @param expected what the source is known to have received before this run
    /// @param rejected the problems of objects that failed verification in earlier runs, which are
    ///   not downloaded again; this run adds to it
    /// @param before checked before each write
    /// @param encryption the gate of the target
    public record Context(
            Optional<SigningKey> signer,
            boolean secondary,
            HighWatermark expected,
            Map<StoredObject, String> rejected,
            ScratchDirectory scratch,
            SnapshotUploader.Gate before,
            EncryptionGate encryption,
            TransferListener listener,
            InstantSource clock) {}

    /// The result of one run of the copy.
    ///
    /// @param rejected the number of objects that failed verification or could not be read
    /// @param examples the first of them, each with its problem
    /// @param unencrypted the number of backups and segments that the gate did not admit
    /// @param missing expected data that the target still lacks
    /// @param unexplainedStart whether the target has no record of why its archive starts late
    public record Result(
            int backups,
            int segments,
            int objects,
            long bytes,
            long rejected,
            List<String> examples,
            int unencrypted,
            Optional<Problem> missing,
            boolean unexplainedStart) {}

    /// @throws OperatorException [Failure#REFUSED] if the target belongs to another cluster, or
    ///   must not receive the newest backup
    public Result run(Context context) throws IOException, InterruptedException {
        return run(context, CopyMemory.none());
    }

    /// Copies only the source's uploads since the last run, if the memory has them and they lead to
    /// a complete copy. Otherwise, compares both stores.
    public Result run(Context context, CopyMemory memory) throws IOException, InterruptedException {
        Optional<List<StoredObject>> uploads = memory.begin();
        requireOwner();
        if (uploads.isPresent()) {
            var pass = new CopyPass(this, context, memory);
            pass.limitTo(uploads.get());
            try {
                Result result = copy(pass, context);
                if (result.rejected() == 0 && result.missing().isEmpty()) {
                    memory.end(/* hasCompared= */ false);
                    return result;
                }
            } catch (CopyPass.ComparisonNeededException _) {
                // The comparison follows.
            }
        }
        var pass = new CopyPass(this, context, memory);
        pass.listTarget();
        Result result = copy(pass, context);
        memory.end(/* hasCompared= */ true);
        return result;
    }

    private Result copy(CopyPass pass, Context context) throws IOException, InterruptedException {
        var layout = pass.layout;
        requireNoLostHistory(pass);
        requireNewestAdmitted(pass, context);
        var endorsements = new Endorsements(source, layout);
        for (ObjectKey part : endorsements.objects(trusted)) {
            pass.one(part, _ -> endorsement(pass, endorsements, part));
        }
        for (var replaced : trusted.predecessors()) {
            pass.one(layout.succession(replaced), object -> succession(pass, object, replaced));
        }
        pass.one(layout.clusterManifest(), _ -> clusterManifest(pass));
        pass.one(layout.escrowSequence(), _ -> escrow(pass));
        pass.each(layout.controlPlaneFiles(), object -> controlPlaneFiles(pass, object.key()));
        pass.each(layout.lineages(), object -> lineage(pass, object.key()));
        pass.each(layout.summaries(), object -> summary(pass, object.key()));
        var pruned = new HashMap<LineageId, PrunedBackups>();
        pass.each(layout.snapshots(), object -> snapshot(pass, object.key(), pruned, context));
        var archive = new ArchiveCopy(pass, context);
        archive.run();
        pass.each(layout.verifications(), object -> record(pass, object.key()));

        var backup =
                context.expected()
                        .backup()
                        .filter(id ->
                                pass.keys(layout.snapshots()).stream()
                                        .noneMatch(key ->
                                                key.endsWith(
                                                        id.folder()
                                                                + "/"
                                                                + RepositoryLayout.MANIFEST)))
                        .map(id -> "backup " + id);
        var revision =
                context.expected()
                        .archived()
                        .filter(mark -> !archive.reaches(mark.lineage(), mark.revision()))
                        .map(mark -> "revision " + mark.revision());
        backup.or(() -> revision).ifPresent(pass::lacks);
        return pass.result(archive.unexplainedStart());
    }

    private void requireOwner() throws IOException {
        try {
            // No cluster has the empty UID, so only a trusted signature shows ownership.
            BackupRepository.open(target, cluster).requireOwner("", trusted);
        } catch (OperatorException failed) {
            throw failed.code() != ErrorCode.STORE_OF_ANOTHER_CLUSTER
                    ? failed
                    : ErrorCode.STORE_OF_ANOTHER_CLUSTER.error(
                            "folder %s in the target belongs to another cluster".formatted(cluster),
                            "Nothing was copied.",
                            Remedy.check("choose another directory or prefix for the copy"),
                            failed);
        }
    }

    /// Refuses to add the backups of an empty cluster to the only copy of the real ones. A daemon
    /// that has lost its state and its store cannot know that they are suspect; see [LostHistory].
    private void requireNoLostHistory(CopyPass pass) throws IOException {
        if (sourceHasNewestOfTarget(pass)) {
            return;
        }
        // Reading them with the key would also fetch their drill records.
        Optional<Backup> kept =
                BackupRepository.open(target, cluster).catalog().markedFor(trusted).latest();
        List<Backup> offered =
                BackupRepository.open(source, cluster)
                        .catalog()
                        .markedFor(trusted)
                        .backups()
                        .stream()
                        .filter(Backup::selectable)
                        .toList();
        if (kept.isEmpty() || offered.isEmpty() || offered.stream().anyMatch(Backup::accepted)) {
            return;
        }
        BackupId end = kept.get().id();
        BackupId first = offered.getFirst().id();
        boolean otherData =
                first.revision() < end.revision()
                        || !offered.getFirst()
                                .lineage()
                                .clusterId()
                                .equals(kept.get().lineage().clusterId());
        if (first.takenAt().isAfter(end.takenAt())
                && otherData
                && !LostHistory.showsRestore(offered.getLast().id().revision(), end.revision())) {
            throw ErrorCode.UNSAFE.error(
                    "the target has backups up to revision %d that the source lacks, and the source's begin at revision %d and do not continue them, like those of an empty cluster"
                            .formatted(end.revision(), first.revision()),
                    "Nothing was copied.",
                    Remedy.check("restore the cluster with the target as --store")
                            .or(
                                    Remedy.check(
                                            "copy to another directory or prefix, if the earlier"
                                                    + " data is not needed")));
        }
    }

    /// Refuses a first copy that would have to leave out the newest backup, before it writes
    /// anything.
    private void requireNewestAdmitted(CopyPass pass, Context context) throws IOException {
        if (!pass.keys(pass.layout.snapshots()).isEmpty() || pass.admitsUnencrypted()) {
            return;
        }
        Catalog catalog = BackupRepository.open(source, cluster).trusting(trusted).catalog();
        List<Backup> signed = catalog.backups().stream().filter(Backup::trusted).toList();
        if (!signed.isEmpty() && signed.getLast().manifest().encryption().isEmpty()) {
            throw context.encryption().refusal().withUnchanged("Nothing was copied.");
        }
    }

    /// Answers the usual case with one request, and without reading a catalog.
    private boolean sourceHasNewestOfTarget(CopyPass pass) throws IOException {
        var manifests = new TreeMap<BackupId, ObjectKey>();
        for (String name : pass.keys(pass.layout.snapshots())) {
            if (name.endsWith("/" + RepositoryLayout.MANIFEST)) {
                var key = new ObjectKey(name);
                RepositoryLayout.parseBackupKey(key, pass.layout.snapshots())
                        .ifPresent(object -> manifests.put(object.id(), key));
            }
        }
        return manifests.isEmpty() || source.find(manifests.lastEntry().getValue()).isPresent();
    }

    private static void endorsement(CopyPass pass, Endorsements endorsements, ObjectKey key)
            throws IOException, InterruptedException {
        if (!pass.has(key)) {
            Document document = pass.read(key);
            var _ = endorsements.parse(key, document.json());
            pass.write(key, document);
        }
    }

    /// Copies a succession record that the target lacks. A record that replaces the trusted key
    /// itself is never copied, because a forged one would stop all writes to the target.
    private static void succession(CopyPass pass, StoredObject object, VerifyingKey replaced)
            throws IOException, InterruptedException {
        if (!pass.has(object.key())) {
            var document = pass.read(object.key());
            CopyPass.requireName(
                    document.as(Successions.Stored.class)
                            .predecessors()
                            .contains(replaced.toBase64()));
            pass.write(object.key(), document);
        }
    }

    /// Copies `cluster.json` if it is newer than the target's. An older version has a valid
    /// signature too, so only a newer one is copied.
    private void clusterManifest(CopyPass pass) throws IOException, InterruptedException {
        var key = pass.layout.clusterManifest();
        var document = pass.read(key);
        var manifest = document.as(ClusterManifest.class);
        CopyPass.requireName(manifest.cluster().equals(cluster));
        boolean newer;
        try {
            var stored = pass.inTarget(key);
            newer =
                    stored.isEmpty()
                            || manifest.updatedAt()
                                    .isAfter(stored.get().as(ClusterManifest.class).updatedAt());
        } catch (UnreadableException failure) {
            newer = pass.isNewerThanCold(manifest.updatedAt(), key, failure);
        }
        if (newer) {
            pass.write(key, document);
        }
    }

    /// Writes `escrow.json` first. If the run ends between the two writes, that document still
    /// keeps every older escrow out of the target.
    private void escrow(CopyPass pass) throws IOException, InterruptedException {
        var key = pass.layout.escrow();
        var document = pass.read(pass.layout.escrowSequence());
        var position = document.as(Position.class);
        var expected = new ContentDigest(position.sha256(), position.bytes());
        try {
            var stored = pass.inTarget(pass.layout.escrowSequence());
            int order =
                    stored.isEmpty()
                            ? 1
                            : ESCROW_ORDER.compare(position, stored.get().as(Position.class));
            if (order < 0 || (order == 0 && CopyPass.matches(target, key, expected))) {
                return;
            }
        } catch (UnreadableException failure) {
            if (!pass.isNewerThanCold(position.writtenAt(), key, failure)) {
                return;
            }
        }
        if (!CopyPass.matches(source, key, expected)) {
            throw new DocumentException("escrow.age does not match the signed checksum");
        }
        pass.write(pass.layout.escrowSequence(), document);
        try (var in = StoredInput.open(source, key, expected.bytes())) {
            pass.write(key, expected, in);
        }
    }

    private static void controlPlaneFiles(CopyPass pass, ObjectKey key)
            throws IOException, InterruptedException {
        if (!pass.has(key)) {
            var document = pass.read(key);
            CopyPass.requireName(document.as(ControlPlaneFiles.Version.class).key().equals(key));
            pass.write(key, document);
        }
    }

    private static void summary(CopyPass pass, ObjectKey key)
            throws IOException, InterruptedException {
        if (!pass.has(key)) {
            var document = pass.read(key);
            CopyPass.requireName(pass.layout.summary(document.as(PruneSummary.class)).equals(key));
            pass.write(key, document);
        }
    }

    private static void lineage(CopyPass pass, ObjectKey key)
            throws IOException, InterruptedException {
        // The record that replaces a revoked one has the same name and size.
        if (!pass.has(key)
                || (pass.trusted.restrictsPredecessors() && pass.inTarget(key).isEmpty())) {
            var document = pass.read(key);
            var layout = pass.layout;
            var expected =
                    layout.isChoice(key)
                            ? layout.choice(document.as(BranchChoice.class))
                            : layout.lineage(document.as(LineageManifest.class).lineage());
            CopyPass.requireName(expected.equals(key));
            pass.write(key, document);
        }
    }

    private void snapshot(
            CopyPass pass, ObjectKey key, Map<LineageId, PrunedBackups> pruned, Context context)
            throws IOException, InterruptedException {
        var layout = pass.layout;
        var place = RepositoryLayout.parseBackupKey(key, layout.snapshots()).orElse(null);
        if (place == null || !layout.part(place.lineage(), place.id(), place.name()).equals(key)) {
            return;
        }
        var lineage = place.lineage();
        var complete =
                pass.has(layout.manifest(lineage, place.id()))
                        && (pass.has(layout.data(lineage, place.id(), false))
                                || pass.has(layout.data(lineage, place.id(), true)));
        if (place.name().equals(RepositoryLayout.HOLD)
                && !(complete && hasPermanentHold(pass, key))) {
            // Manifests and verification records have a signed ID too, but no reason.
            var hold = pass.read(key);
            var terms = hold.as(RetentionHold.Stored.class);
            CopyPass.requireName(terms.id().equals(place.id().toString()));
            if (complete) {
                // A hold can only lose its end, so an older version cannot shorten the target's.
                if (!pass.has(key) || terms.expiresAt().isEmpty()) {
                    pass.write(key, hold);
                }
            } else if (terms.expiresAt().map(context.clock().instant()::isBefore).orElse(true)
                    || !hasPruned(pass, place, pruned, context)) {
                // Even if the target has pruned it, which may have happened before the hold
                // arrived.
                Document manifest = copyData(pass, place, context);
                if (!hasPermanentHold(pass, key)) {
                    pass.write(key, hold);
                }
                publish(pass, place, manifest);
            }
        } else if (place.name().equals(RepositoryLayout.MANIFEST) && !complete) {
            if (!hasPruned(pass, place, pruned, context)) {
                publish(pass, place, copyData(pass, place, context));
                // A command that held the backup during the copy has found nothing to hold here.
                Optional<StoredObject> hold =
                        source.find(layout.part(lineage, place.id(), RepositoryLayout.HOLD));
                if (hold.isPresent() && !context.rejected().containsKey(hold.get())) {
                    pass.attempt(hold.get(), late -> snapshot(pass, late.key(), pruned, context));
                }
            }
        }
    }

    /// Returns whether the target has a hold that never expires, as a damaged one does.
    private static boolean hasPermanentHold(CopyPass pass, ObjectKey key) throws IOException {
        Optional<Document> hold = pass.inTarget(key);
        if (hold.isEmpty()) {
            return pass.has(key);
        }
        return hold.get().as(RetentionHold.Stored.class).expiresAt().isEmpty();
    }

    /// @param pruned the target's records that this run has read
    private boolean hasPruned(
            CopyPass pass,
            BackupObject place,
            Map<LineageId, PrunedBackups> pruned,
            Context context)
            throws IOException {
        LineageId lineage = place.lineage();
        if (context.secondary()
                && !pruned.containsKey(lineage)
                && pass.has(pass.layout.pruned(lineage))) {
            pruned.put(lineage, PrunedBackups.read(target, pass.layout, lineage, trusted));
        }
        PrunedBackups record = pruned.get(lineage);
        return record != null && record.contains(place.id());
    }

    /// Checks a backup and copies its data. Returns its manifest, which is not written yet.
    private Document copyData(CopyPass pass, BackupObject place, Context context)
            throws IOException, InterruptedException {
        var layout = pass.layout;
        var key = layout.manifest(place.lineage(), place.id());
        var document = pass.read(key);
        var manifest = document.as(Manifest.class);
        CopyPass.requireName(
                manifest.cluster().equals(cluster)
                        && layout.manifest(manifest.lineage(), manifest.id()).equals(key));
        if (manifest.encryption().isEmpty()) {
            pass.requireUnencryptedAdmitted();
        }
        var data = layout.data(manifest);
        if (!pass.has(data) || !CopyPass.matches(target, data, manifest.stored())) {
            context.listener().started("copying " + manifest.id(), manifest.stored().bytes());
            try (var in = StoredInput.open(source, data, manifest.stored().bytes())) {
                pass.write(data, manifest.stored(), in);
            } catch (NoSuchFileException gone) {
                throw source.find(key).isEmpty()
                        ? gone
                        : new DocumentException("the data is missing", gone);
            }
        }
        return document;
    }

    /// Writes the manifest that [#copyData] has returned. The backup then exists in the target.
    private static void publish(CopyPass pass, BackupObject place, Document manifest)
            throws IOException, InterruptedException {
        pass.write(pass.layout.manifest(place.lineage(), place.id()), manifest);
        pass.backups++;
    }

    private static void acceptance(CopyPass pass, ObjectKey key)
            throws IOException, InterruptedException {
        // The record that replaces a revoked one has the same name.
        if (pass.inTarget(key).isPresent()) {
            return;
        }
        var document = pass.read(key);
        var acceptance = document.as(Suspicion.Acceptance.class);
        CopyPass.requireName(pass.layout.acceptance(acceptance).equals(key));
        if (pass.has(pass.layout.manifest(acceptance.lineage(), acceptance.id()))) {
            pass.write(key, document);
        }
    }

    /// Copies drills and the verifications of a backup's content. The others describe only the
    /// source's object: damage there must not condemn the copy, and a later success must not clear
    /// damage that was found in the target.
    private static void record(CopyPass pass, ObjectKey key)
            throws IOException, InterruptedException {
        var layout = pass.layout;
        if (key.text().endsWith("/" + RepositoryLayout.ACCEPTANCE)) {
            acceptance(pass, key);
            return;
        }
        if (pass.has(key)) {
            return;
        }
        if (layout.drillTime(key).isPresent()) {
            var document = pass.read(key);
            CopyPass.requireName(layout.drill(document.as(DrillRecord.class)).equals(key));
            pass.write(key, document);
            return;
        }
        var place = RepositoryLayout.parseBackupKey(key, layout.verifications()).orElse(null);
        if (place != null
                && place.name().matches("(hashkv|restored|corrupt)-.*")
                && pass.has(layout.manifest(place.lineage(), place.id()))
                && pass.keys(layout.verifications(place.lineage(), place.id()) + "corrupt-")
                        .isEmpty()) {
            var document = pass.read(key);
            var record = document.as(VerificationRecord.class);
            CopyPass.requireName(layout.verification(record).equals(key));
            if (record.level().verified() || record.reportsMismatch()) {
                pass.write(key, document);
            }
        }
    }
}
