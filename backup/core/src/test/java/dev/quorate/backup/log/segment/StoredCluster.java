package dev.quorate.backup.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.backup.verify.RepositoryCheck.LocalState;
import dev.quorate.backup.verify.VerificationReport;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// A directory store with a cluster's snapshots and segments, for tests that delete, modify or add
/// objects.
public final class StoredCluster implements AutoCloseable {
    public static final LineageId LINEAGE = GoldenBackup.LINEAGE;

    final Path root;
    public final SigningKey key = SigningKey.create();
    public final BackupStore store;
    public final BackupRepository backups;
    public final ChangeLog log;
    final SegmentEncryption encryption;
    private final AgeRecipients recipients;
    private int unpacked;

    public StoredCluster(Path root) throws IOException {
        this(root, SegmentEncryption.NONE);
    }

    public StoredCluster(Path root, SegmentEncryption encryption) throws IOException {
        this.root = root;
        this.encryption = encryption;
        this.recipients = encryption.recipients();
        this.store =
                Stores.openOrCreate(
                        new StoreAddress.Directory(root.resolve("store")), StoreSettings.DEFAULT);
        this.backups = BackupRepository.open(store, GoldenBackup.CLUSTER);
        this.log = ChangeLog.open(store, GoldenBackup.CLUSTER, key.verifyingKey());
    }

    /// Stores a snapshot of revision 142 with the given time.
    public Manifest snapshot(Instant takenAt) throws Exception {
        return snapshot(takenAt, key);
    }

    public Manifest snapshot(Instant takenAt, SigningKey signer) throws Exception {
        var directory = Files.createDirectories(root.resolve("unpacked" + unpacked++));
        var file = GoldenBackup.unpack("3.6.16-history", directory);
        return backups.publish(
                file,
                GoldenBackup.draft(file, takenAt, recipients),
                signer,
                GoldenBackup.context());
    }

    /// Stores segments of ten revisions each after a position.
    public List<LocalSegment> segments(LogPosition start, int count) throws Exception {
        return segments(start, count, key);
    }

    public List<LocalSegment> segments(LogPosition start, int count, SigningKey signer)
            throws Exception {
        var local = Files.createDirectories(root.resolve("local"));
        var all = new ArrayList<LocalSegment>();
        var at = start;
        for (int i = 0; i < count; i++) {
            var sealed = Segments.write(local, at, 10, signer, encryption);
            log.publish(sealed);
            all.add(sealed);
            at = sealed.end();
        }
        return all;
    }

    public LogPosition start(long revision) {
        return LogPosition.start(LINEAGE, revision, encryption.key());
    }

    public Path file(Manifest manifest, String name) {
        return root.resolve("store").resolve(backups.location(manifest)).resolve(name);
    }

    public Path file(LocalSegment segment) {
        return root.resolve("store/prod/log")
                .resolve(LINEAGE.text())
                .resolve(segment.name().toString());
    }

    public static void replace(Path file, byte[] content) throws IOException {
        Files.deleteIfExists(file);
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.write(file, content);
    }

    public static void copy(Path from, Path to) throws IOException {
        replace(to, Files.readAllBytes(from));
    }

    public VerificationReport verify() throws Exception {
        return verify(HighWatermark.NONE, Optional.empty(), 100);
    }

    public VerificationReport verify(HighWatermark highest, Optional<Path> cursorFile, int percent)
            throws Exception {
        return verify(store, highest, cursorFile, percent);
    }

    /// Verifies the repository through a wrapped store.
    public VerificationReport verify(
            BackupStore shown, HighWatermark highest, Optional<Path> cursorFile, int percent)
            throws Exception {
        return verify(shown, highest, cursorFile, percent, () -> {});
    }

    /// Verifies the repository with a gate that can simulate a lost lock.
    public VerificationReport verify(
            BackupStore shown,
            HighWatermark highest,
            Optional<Path> cursorFile,
            int percent,
            SnapshotUploader.Gate before)
            throws Exception {
        return check(shown, new LocalState(highest, cursorFile), before)
                .run(
                        percent,
                        encryption.enabled()
                                ? VerificationLevel.CHECKSUM
                                : VerificationLevel.STRUCTURE);
    }

    /// Verifies the whole repository with additional local state.
    public VerificationReport verify(LocalState known) throws Exception {
        return check(store, known, () -> {})
                .run(
                        100,
                        encryption.enabled()
                                ? VerificationLevel.CHECKSUM
                                : VerificationLevel.STRUCTURE);
    }

    /// Verifies one backup from the catalog.
    public VerificationReport verify(Backup backup) throws Exception {
        return check(store, LocalState.NONE, () -> {}).one(backup, VerificationLevel.STRUCTURE);
    }

    /// Asserts that verification reports the problem and still offers a good backup.
    public VerificationReport expectProblem(String part) throws Exception {
        var findings = verify();
        assertThat(findings.ok()).isFalse();
        assertThat(findings.problems())
                .anySatisfy(problem ->
                        assertThat(problem.object() + ": " + problem.problem()).contains(part));
        assertThat(findings.good()).isPresent();
        return findings;
    }

    private RepositoryCheck check(BackupStore shown, LocalState known, SnapshotUploader.Gate before)
            throws IOException {
        return new RepositoryCheck(
                BackupRepository.open(shown, GoldenBackup.CLUSTER),
                ChangeLog.open(shown, GoldenBackup.CLUSTER, key.verifyingKey()),
                key.verifyingKey(),
                new VerifyOptions(Optional.of(key), "test", InstantSource.system(), before),
                known,
                ScratchDirectory.at(Files.createDirectories(root.resolve("scratch"))),
                TransferListener.none());
    }

    /// Lists the backups of all signers, marked for the cluster's key.
    public Catalog catalog() throws IOException {
        return backups.catalog().markedFor(key.verifyingKey());
    }

    /// Returns the backup that a restore selects by default.
    public Optional<BackupId> selected() throws IOException {
        return catalog().latest().map(Backup::id);
    }

    /// Returns the catalog entry for a manifest.
    public Backup find(Manifest manifest) throws IOException {
        return catalog().find(manifest.id().toString());
    }

    public RecoveryWindow window() throws IOException {
        return RecoveryWindow.of(catalog(), log.catalog());
    }

    @Override
    public void close() {
        store.close();
    }
}
