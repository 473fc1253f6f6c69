package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.KeyCheckValue;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Manifest.Auth;
import dev.quorate.backup.catalog.Manifest.Sample;
import dev.quorate.backup.catalog.Manifest.Source;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.ReadBackCheck;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.SmallObject;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ClusterData;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.value.ClusterId;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/// Uploads a snapshot file, reads it back, and then uploads the manifest. If the process is killed
/// before the last step, no backup exists.
public final class SnapshotUploader {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotUploader.class);

    private final BackupStore store;
    private final RepositoryLayout layout;
    private final SigningKey key;
    private final Optional<FencingToken> token;
    private final Context context;

    SnapshotUploader(
            BackupStore store,
            RepositoryLayout layout,
            SigningKey key,
            Optional<FencingToken> token,
            Context context) {
        this.context = context;
        this.token = token;
        this.store = store;
        this.layout = layout;
        this.key = key;
    }

    /// The metadata that is known before the upload starts.
    ///
    /// @param revision the snapshot's revision, not yet verified
    /// @param recipients the age recipients, or none for an unencrypted backup
    /// @param check verifies the same file
    public record Draft(
            String clusterUid,
            LineageId lineage,
            ClusterId clusterId,
            String etcdVersion,
            Source source,
            long revision,
            String toolVersion,
            Instant takenAt,
            AgeRecipients recipients,
            Check check) {
        public BackupId id() {
            return new BackupId(takenAt, revision);
        }

        /// Returns the draft for another lineage, which no archiver follows yet.
        public Draft movedTo(LineageId other) {
            return new Draft(
                    clusterUid,
                    other,
                    clusterId,
                    etcdVersion,
                    source.withoutArchive(),
                    revision,
                    toolVersion,
                    takenAt,
                    recipients,
                    check);
        }
    }

    /// Verifies a snapshot file during its upload. The object appears in the store only after the
    /// check passes.
    @FunctionalInterface
    public interface Check {
        /// Runs once for each upload, on its own thread.
        ///
        /// @throws OperatorException if the file must not become a backup
        Checked run() throws IOException, InterruptedException;
    }

    /// The result of a successful check.
    ///
    /// @param report the verification report of the file, including its trailer
    /// @param samples with plain digests
    public record Checked(SnapshotReport report, List<Suspicion> suspicions, List<Sample> samples) {

        public Checked {
            suspicions = List.copyOf(suspicions);
            samples = List.copyOf(samples);
        }

        /// Creates the result for a file that no later snapshot continues, such as an import.
        public Checked(SnapshotReport report, List<Suspicion> suspicions) {
            this(report, suspicions, List.of());
        }

        private ContentDigest raw() {
            return new ContentDigest(report.snapshotSha256(), report.fileBytes());
        }
    }

    /// The collaborators of an upload.
    ///
    /// @param before called before each write to the store
    public record Context(Gate before, InstantSource clock, TransferListener listener) {}

    /// A precondition that runs before a side effect and throws to prevent it.
    @FunctionalInterface
    public interface Gate {
        void pass() throws IOException;

        /// Runs before a change that only one process may make, such as a deletion or a gap record.
        default void passExclusive() throws IOException {
            pass();
        }
    }

    /// A data object without a manifest, which is no backup yet.
    public static final class Upload {
        private final Draft draft;
        private final ObjectKey data;
        private final SnapshotEncoder encoder;
        private final ContentDigest stored;

        private Upload(Draft draft, ObjectKey data, SnapshotEncoder encoder, ContentDigest stored) {
            this.draft = draft;
            this.data = data;
            this.encoder = encoder;
            this.stored = stored;
        }
    }

    /// Uploads a file while the draft's check runs.
    public Upload upload(Path file, Draft draft) throws IOException, InterruptedException {
        var data = layout.data(draft.lineage(), draft.id(), draft.recipients().any());
        context.before().pass();
        context.listener().started("checking and uploading", Files.size(file));
        var encoder = new SnapshotEncoder(file, draft, layout.cluster(), context.listener());
        var stored =
                put(
                        data,
                        new ClusterData(
                                draft.recipients().texts(),
                                ObjectSource.sized(Files.size(file), encoder)));
        return new Upload(draft, data, encoder, stored);
    }

    /// Deletes an upload that will get no manifest. If the store refuses, a later prune deletes it.
    public void discard(Upload upload) {
        try {
            store.delete(upload.data);
        } catch (IOException | OperatorException refused) {
            LOG.atDebug().setCause(refused).log("cannot delete {}", upload.data);
        }
    }

    /// Reads an upload back, and makes it a backup by writing its manifest.
    public Manifest commit(Upload upload) throws IOException, InterruptedException {
        Draft draft = upload.draft;
        ObjectKey data = upload.data;
        var difference =
                difference(
                        data,
                        upload.encoder,
                        upload.stored.bytes(),
                        draft.recipients().any(),
                        context.listener());
        if (difference.isPresent()) {
            throw ErrorCode.UPLOAD_MISMATCH.error(
                    "upload of %s failed the read-back check: %s".formatted(data, difference.get()),
                    "No backup was taken. Existing backups are unchanged.",
                    Remedy.check("check the backup store and the local disk")
                            .then(Subcommand.BACKUP_NOW.on(layout.cluster())));
        }
        context.before().pass();
        var manifest =
                manifest(draft, upload.encoder.checked(), upload.stored, context.clock().instant());
        var manifestKey = layout.manifest(draft.lineage(), draft.id());
        var content = SignedJson.write(manifest, key);
        if (!SmallObject.publish(store, manifestKey, content)) {
            throw alreadyExists(manifestKey);
        }
        return manifest;
    }

    private ContentDigest put(ObjectKey data, ClusterData content)
            throws IOException, InterruptedException {
        return switch (store.put(data, content, PutCondition.IF_ABSENT)) {
            case PutResult.Stored(var bytes, var sha256) -> new ContentDigest(sha256, bytes);
            case PutResult.AlreadyExists(var existing) -> throw alreadyExists(existing.key());
        };
    }

    private Optional<Problem> difference(
            ObjectKey data,
            SnapshotEncoder encoder,
            long bytes,
            boolean encrypted,
            TransferListener listener)
            throws IOException {
        var readBack = new ReadBackCheck(bytes, encoder.sentCrc32c());
        if (encrypted) {
            listener.started("reading back", bytes);
            return readBack.checkEncrypted(store, data, listener);
        }
        long rawBytes = encoder.checked().raw().bytes();
        listener.started("reading back", rawBytes);
        return readBack.checkCompressed(store, data, rawBytes, listener);
    }

    private Manifest manifest(Draft draft, Checked checked, ContentDigest stored, Instant now)
            throws IOException {
        var report = checked.report();
        var digest =
                DigestKey.publish(
                        report.revision(),
                        OptionalLong.of(report.keyspaceDigest()),
                        draft.recipients().any(),
                        key);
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
                        ? Optional.of(
                                KeyCheckValue.create(
                                        draft.recipients(), draft.id(), report.keyspaceDigest()))
                        : Optional.empty(),
                new Auth(report.state().authEnabled(), report.state().authRevision()),
                draft.toolVersion(),
                draft.takenAt(),
                now,
                checked.suspicions(),
                new Manifest.Keyspace(
                        digest,
                        checked.suspicions().stream().anyMatch(Suspicion::disputes),
                        WriterId.ofThisProcess(),
                        publish(checked.samples(), draft.recipients().any()),
                        Optional.of(report.keysWithoutLease())),
                token);
    }

    private Optional<List<Sample>> publish(List<Sample> samples, boolean encrypted) {
        if (samples.isEmpty()) {
            return Optional.empty();
        }
        if (!encrypted) {
            return Optional.of(samples);
        }
        var digestKey = new DigestKey(key);
        return Optional.of(samples.stream().map(sample -> sample.keyedWith(digestKey)).toList());
    }

    private OperatorException alreadyExists(ObjectKey object) {
        return ErrorCode.FAILED.error(
                "cannot upload %s: the object already exists; another manager may be writing to this repository"
                        .formatted(object),
                "The existing object was not changed.",
                Remedy.check("make sure that only one manager backs up this cluster")
                        .then(Subcommand.BACKUP_NOW.on(layout.cluster())));
    }
}
