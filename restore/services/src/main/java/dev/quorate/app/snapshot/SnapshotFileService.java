package dev.quorate.app.snapshot;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupContents;
import dev.quorate.app.backup.BackupHolds;
import dev.quorate.app.backup.BackupInfo;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.HistoryChoice;
import dev.quorate.app.rescue.RescueService;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.foreign.ForeignSnapshot;
import dev.quorate.backup.foreign.MissingWrites;
import dev.quorate.backup.foreign.SnapshotFolder;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.inspect.ContentReader;
import dev.quorate.backup.inspect.PathDepth;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader.Context;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.restore.rescue.read.StoppedMember;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Verifies, inspects and imports snapshot files of other tools, and prepares them for a restore.
public final class SnapshotFileService {
    /// The warning for a file without etcd's SHA-256 trailer.
    public static final String NO_CHECKSUM =
            "only the structure was checked: the file has no checksum";

    private static final int NAME_DIGITS = 12;

    private final Clusters clusters;

    private final Machine machine;
    private final InstantSource clock;
    private final RescueService.Opener rescues;

    public SnapshotFileService(
            Clusters clusters, Machine machine, InstantSource clock, RescueService.Opener rescues) {
        this.clusters = clusters;

        this.machine = machine;
        this.clock = clock;
        this.rescues = rescues;
    }

    /// A file that passed verification.
    ///
    /// @param packaging the compression and archive formats, outermost first
    /// @param entry the name of the snapshot in its archive
    /// @param checksumVerified false if the file has no checksum, so that only its structure was
    ///   checked
    /// @param etcdVersion the minor version
    /// @param bytes the size of the unpacked snapshot
    /// @param warnings inconsistencies that do not prevent etcd from starting, and signs of missing
    ///   writes
    public record Verified(
            String file,
            List<String> packaging,
            Optional<String> entry,
            boolean checksumVerified,
            String etcdVersion,
            long revision,
            long compactRevision,
            long keys,
            long hashKv,
            boolean authEnabled,
            long bytes,
            List<String> warnings) {
        static Verified of(ForeignSnapshot snapshot) {
            var report = snapshot.report();
            return new Verified(
                    snapshot.file().toString(),
                    snapshot.packaging(),
                    snapshot.entry(),
                    report.trailerPresent(),
                    snapshot.etcdVersion(),
                    report.revision(),
                    report.compactRevision(),
                    report.keys(),
                    Integer.toUnsignedLong(report.hashKv()),
                    report.state().authEnabled(),
                    report.fileBytes(),
                    snapshot.warnings());
        }
    }

    /// A verified file with its contents.
    public record Details(@JsonUnwrapped Verified snapshot, BackupContents contents) {}

    /// The backup that contains a file.
    ///
    /// @param created false if the same content had been imported before
    public record Imported(
            @JsonUnwrapped BackupInfo backup,
            boolean checksumVerified,
            boolean created,
            @JsonIgnore Optional<BackupHolds.Missed> missedHold) {}

    /// A temporary repository whose only backup is a file. Closing it deletes the repository.
    ///
    /// @param missingWrites why the file may lack acknowledged writes
    public record Staged(
            BackupScope scope, TemporaryDirectory directory, List<MissingWrites> missingWrites)
            implements AutoCloseable {
        @Override
        public void close() throws IOException {
            scope.close();
            directory.close();
        }
    }

    /// Verifies a file without using the state directory.
    public Verified verify(Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var temporary = TemporaryDirectory.outsideState(machine.environment());
                var transfer = progress.transfer()) {
            return Verified.of(ForeignSnapshot.open(file, temporary, transfer));
        }
    }

    /// Verifies a file and summarizes its keys, without using the state directory.
    ///
    /// @param depth the number of path components to group keys by, or 0 for the default
    /// @param top the number of largest keys to report
    public Details show(Path file, int depth, int top, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var temporary = TemporaryDirectory.outsideState(machine.environment());
                var transfer = progress.transfer()) {
            var snapshot = ForeignSnapshot.open(file, temporary, transfer);
            try (var database = SnapshotFile.open(snapshot.database())) {
                return new Details(
                        Verified.of(snapshot),
                        BackupContents.of(ContentReader.read(database, new PathDepth(depth), top)));
            }
        }
    }

    /// Adds a file to a cluster's repository and holds it. The cluster is not contacted. An earlier
    /// import of the same content keeps its hold.
    ///
    /// @param reason the reason of a new hold; empty to name the file
    /// @param lockTimeout how long to wait for another backup operation
    public static Imported importInto(
            BackupScope scope,
            Path file,
            String reason,
            Caller caller,
            Duration lockTimeout,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var cluster = scope.requireOwnership();
        var signer = cluster.pki().signer();
        AgeRecipients recipients = scope.repository().settings(cluster).recipients();
        recipients.check();
        BackupService.warnOfPlaintextUpload(scope, progress);
        // The lock keeps retention away until the backup is held.
        try (var lock =
                        cluster.lock(
                                Role.BACKUP,
                                "backup import -c " + cluster.name(),
                                caller.user(),
                                lockTimeout);
                var temporary = new TemporaryDirectory(scope.scratch());
                var transfer = progress.transfer()) {
            var snapshot = ForeignSnapshot.open(file, temporary, transfer);
            requireComplete(file, snapshot.missingWrites());
            var draft = snapshot.draft(cluster.record().uid(), recipients, BuildVersion.read());
            Catalog catalog = scope.catalog();
            Optional<Backup> same =
                    catalog.backups().stream()
                            .filter(Backup::trusted)
                            .filter(backup -> backup.lineage().equals(snapshot.lineage()))
                            .findFirst();
            Optional<Manifest> earlier =
                    same.filter(backup -> backup.level().verified()).map(Backup::manifest);
            if (earlier.isEmpty()) {
                makeRoom(scope.repository(), catalog, snapshot, same);
            }
            var manifest =
                    earlier.isPresent()
                            ? earlier.get()
                            : scope.repository()
                                    .publish(
                                            snapshot.withTrailer(temporary),
                                            draft,
                                            signer,
                                            new Context(lock::check, cluster.clock(), transfer));
            String ofNewHold = reason.isEmpty() ? "imported from " + draft.source().name() : reason;
            // The backup that replaces a corrupt one has another ID if the file has another time.
            HoldTerms terms =
                    same.flatMap(backup -> backup.hold().terms())
                            .orElse(HoldTerms.untilReleased(ofNewHold));
            BackupHolds.Outcome held = new BackupHolds(scope).place(manifest, terms);
            if (same.isPresent()) {
                scope.repository().holds().removeIfBackupIsGone(same.get().manifest());
            }
            var backup = new Backup(manifest, signer.verifyingKey(), Optional.empty(), true);
            return new Imported(
                    BackupInfo.of(backup, scope),
                    snapshot.report().trailerPresent(),
                    earlier.isEmpty(),
                    held.missed());
        }
    }

    /// Deletes an interrupted or corrupt import of the same content, which would block the upload.
    private static void makeRoom(
            BackupRepository repository,
            Catalog catalog,
            ForeignSnapshot snapshot,
            Optional<Backup> corrupt)
            throws IOException {
        var own = catalog.backups().stream().filter(Backup::trusted).toList();
        if (own.stream()
                .anyMatch(backup ->
                        backup.id().equals(snapshot.id())
                                && !backup.lineage().equals(snapshot.lineage()))) {
            throw ErrorCode.ALREADY_EXISTS.error(
                    "cannot import %s: backup %s has the same time and revision, but other content"
                            .formatted(snapshot.file(), snapshot.id()),
                    Remedy.shell("touch")
                            .with(snapshot.file().toString())
                            .comment("then run the same command again"));
        }
        if (corrupt.isPresent()) {
            repository.delete(corrupt.get().manifest());
        }
        repository.deleteOrphans(
                catalog.orphans().stream()
                        .filter(orphan -> orphan.data().text().contains(snapshot.lineage().text()))
                        .toList(),
                Instant.MAX);
    }

    /// Imports a file into a temporary repository, so that it is restored with the same steps and
    /// checks as a backup.
    ///
    /// @throws dev.quorate.OperatorException if the file may lack acknowledged writes
    public Staged stage(Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        return stage(file, /* mayBeIncomplete= */ false, progress);
    }

    /// Like [#stage], for a caller that reports missing writes itself.
    public Staged stageAsItIs(Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        return stage(file, /* mayBeIncomplete= */ true, progress);
    }

    private static void requireComplete(Path file, List<MissingWrites> missingWrites) {
        if (!missingWrites.isEmpty()) {
            throw missingWrites.getFirst().refusal(file);
        }
    }

    private Staged stage(Path file, boolean mayBeIncomplete, ProgressListener progress)
            throws IOException, InterruptedException {
        var managerState = clusters.managerState();
        var scratch = ScratchDirectory.at(managerState.scratch());
        var directory = new TemporaryDirectory(scratch);
        var missingWrites = new ArrayList<MissingWrites>();
        try (var unpacked = new TemporaryDirectory(scratch);
                var transfer = progress.transfer()) {
            var snapshot =
                    ForeignSnapshot.open(
                            withLog(file, unpacked, missingWrites::add, progress),
                            unpacked,
                            transfer);
            missingWrites.addAll(snapshot.missingWrites());
            if (!mayBeIncomplete) {
                requireComplete(file, missingWrites);
            }
            // The name becomes the origin of the new cluster, so an interrupted restore resumes
            // only with the same content.
            var name = "file-" + snapshot.report().sha256().substring(0, NAME_DIGITS);
            var draft = snapshot.draft(name, new AgeRecipients(List.of()), BuildVersion.read());
            if (!snapshot.report().trailerPresent()) {
                transfer.warning(NO_CHECKSUM);
            }
            var complete = snapshot.withTrailer(unpacked);
            var store =
                    Stores.openOrCreate(
                            new StoreAddress.Directory(
                                    directory.resolve("store", snapshot.report().fileBytes())),
                            StoreSettings.DEFAULT);
            var repository = BackupRepository.open(store, name);
            var signer = SigningKey.create();
            repository.publish(complete, draft, signer, new Context(() -> {}, clock, transfer));
            // Restore rates are recorded per address, so all files share one.
            var address = new StoreAddress.Directory(scratch.directory());
            return new Staged(
                    new BackupScope(
                            address,
                            store,
                            repository.trusting(signer.verifyingKey()),
                            Optional.empty(),
                            Optional.of(signer.verifyingKey()),
                            true,
                            managerState,
                            Stores::open,
                            AgeIdentities.NONE,
                            HistoryChoice.NONE),
                    directory,
                    List.copyOf(missingWrites));
        } catch (Throwable failed) {
            directory.close();
            throw failed;
        }
    }

    /// Returns the file, or a snapshot rescued from its data directory if it is in one. A member's
    /// database lacks the last acknowledged writes, which are only in its log.
    private SnapshotFolder.Found withLog(
            Path path,
            TemporaryDirectory work,
            Consumer<MissingWrites> missing,
            ProgressListener progress)
            throws IOException, InterruptedException {
        SnapshotFolder.Found found =
                StoppedMember.hasData(path)
                        ? SnapshotFolder.Found.alone(path)
                        : SnapshotFolder.resolve(path, progress);
        if (StoppedMember.containing(found.file()).isEmpty()) {
            return found;
        }
        try (var rescue = rescues.open(List.of(found.file()), progress)) {
            return SnapshotFolder.Found.alone(rescue.snapshot(work, missing, progress));
        }
    }
}
