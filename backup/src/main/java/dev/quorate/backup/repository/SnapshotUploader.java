package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.KeyCheckValue;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Manifest.Auth;
import dev.quorate.backup.catalog.Manifest.Source;
import dev.quorate.backup.catalog.ManifestFormat;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.ReadBackCheck;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Puts a snapshot file into the store: data, read back and compared, then the manifest. Killed
/// anywhere before the last step, there is no backup.
public final class SnapshotUploader {
    private final BackupStore store;
    private final RepositoryLayout layout;
    private final SigningKey key;

    SnapshotUploader(BackupStore store, RepositoryLayout layout, SigningKey key) {
        this.store = store;
        this.layout = layout;
        this.key = key;
    }

    /// What is known of a snapshot file when it begins to be stored.
    ///
    /// @param revision that it seems to hold
    /// @param recipients for whom it is to be sealed
    /// @param check of the same file
    public record Draft(
            String clusterUid,
            LineageId lineage,
            String clusterId,
            String etcdVersion,
            Source source,
            long revision,
            String toolVersion,
            Instant takenAt,
            AgeRecipients recipients,
            Check check) {
        BackupId id() {
            return new BackupId(takenAt, revision);
        }
    }

    /// Looks at a snapshot file while it is being packed. Nothing of it appears in the store
    /// before.
    @FunctionalInterface
    public interface Check {
        /// Is called once, on a thread of its own.
        ///
        /// @throws OperatorException when the file must not become a backup
        Checked run() throws IOException, InterruptedException;
    }

    /// What a check found.
    ///
    /// @param report of a verification that found the file sound, with its trailer
    public record Checked(SnapshotReport report, List<String> suspicions) {
        public Checked {
            suspicions = List.copyOf(suspicions);
        }

        private ContentDigest raw() {
            return new ContentDigest(report.snapshotSha256(), report.fileBytes());
        }
    }

    /// What publishing needs of the world around it.
    ///
    /// @param before is called before each effect on the store, and may throw
    public record Surroundings(Gate before, InstantSource clock, TransferListener listener) {}

    /// Asked before an effect.
    @FunctionalInterface
    public interface Gate {
        void pass() throws IOException;
    }

    Manifest publish(Path file, Draft draft, Surroundings around)
            throws IOException, InterruptedException {
        var sealed = draft.recipients().any();
        var data = layout.data(draft.lineage(), draft.id(), sealed);
        around.before().pass();
        around.listener().begun("checking and storing", Files.size(file));
        var packing = new SnapshotEncoder(file, draft, layout.cluster(), around.listener());
        var stored = upload(data, packing);
        var difference = difference(data, packing, stored.bytes(), sealed, around.listener());
        if (difference.isPresent()) {
            throw new OperatorException(
                    Failure.MISMATCH,
                    ErrorCode.UPLOAD_MISMATCH,
                    "the store does not give back %s as it was stored: %s"
                            .formatted(data, difference.get()),
                    "It does not count as a backup; older ones are as they were.",
                    "look after the store and this machine's disk, then: quorate backup now -c "
                            + layout.cluster());
        }
        around.before().pass();
        var manifest = manifest(draft, packing.checked(), stored, around.clock().instant());
        var manifestKey = layout.manifest(draft.lineage(), draft.id());
        var content = SignedJson.write(ManifestFormat.fields(manifest), key);
        if (!SmallObject.publish(store, manifestKey, content)) {
            throw taken(manifestKey);
        }
        return manifest;
    }

    private ContentDigest upload(ObjectKey data, SnapshotEncoder packing)
            throws IOException, InterruptedException {
        return switch (store.put(data, packing, PutCondition.IF_ABSENT)) {
            case PutResult.Stored(var bytes, var sha256) -> new ContentDigest(sha256, bytes);
            case PutResult.AlreadyThere(var existing) -> throw taken(existing.key());
        };
    }

    private Optional<String> difference(
            ObjectKey data,
            SnapshotEncoder packing,
            long bytes,
            boolean sealed,
            TransferListener listener)
            throws IOException {
        var readBack = new ReadBackCheck(bytes, packing.sentCrc32c());
        if (sealed) {
            listener.begun("reading back", bytes);
            return readBack.sealed(store, data, listener);
        }
        long unpacked = packing.checked().raw().bytes();
        listener.begun("reading back", unpacked);
        return readBack.packed(store, data, unpacked, listener);
    }

    private Manifest manifest(Draft draft, Checked checked, ContentDigest stored, Instant now)
            throws IOException {
        var report = checked.report();
        return new Manifest(
                layout.cluster(),
                draft.clusterUid(),
                draft.lineage(),
                draft.clusterId(),
                draft.etcdVersion(),
                Objects.requireNonNullElse(report.state().storageVersion(), ""),
                draft.source(),
                report.revision(),
                report.compactRevision(),
                report.keys(),
                Integer.toUnsignedLong(report.hashKv()),
                checked.raw(),
                stored,
                draft.recipients().any()
                        ? Optional.of(KeyCheckValue.seal(draft.recipients(), draft.id()))
                        : Optional.empty(),
                new Auth(report.state().authEnabled(), report.state().authRevision()),
                draft.toolVersion(),
                draft.takenAt(),
                now,
                checked.suspicions());
    }

    private OperatorException taken(ObjectKey object) {
        return new OperatorException(
                Failure.FAILED,
                ErrorCode.OBJECT_EXISTS,
                "%s is there already, with other content: another manager writes to this place"
                        .formatted(object),
                "What is there was left as it is.",
                "let one manager alone back up this cluster, then: quorate backup now -c "
                        + layout.cluster());
    }
}
