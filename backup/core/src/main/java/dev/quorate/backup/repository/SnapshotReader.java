package dev.quorate.backup.repository;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.KeyCheckValue;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/// Downloads the snapshots of a repository, and checks them against their manifests.
///
/// - [#fetch] writes a durable, checked file for an operator or a restore.
/// - [#stage] writes a scratch file for this process, and does less work.
/// - [#inspect] only checks, and returns the corruption that the other two throw.
public final class SnapshotReader {
    private final BackupRepository repository;
    private final BackupStore store;
    private final RepositoryLayout layout;
    private final AgeIdentities identities;
    private final Optional<VerifyingKey> signer;
    private final SnapshotReuse reuse;

    /// @param signer the key that the repository trusts, if any
    /// @param reuse shared by all readers of the repository
    SnapshotReader(
            BackupRepository repository,
            BackupStore store,
            RepositoryLayout layout,
            AgeIdentities identities,
            Optional<VerifyingKey> signer,
            SnapshotReuse reuse) {
        this.repository = repository;
        this.store = store;
        this.layout = layout;
        this.identities = identities;
        this.signer = signer;
        this.reuse = reuse;
    }

    /// Downloads a snapshot in the form that `etcdutl snapshot restore` accepts: uncompressed, with
    /// etcd's trailer. The target file appears only after it passes the `structure` check.
    ///
    /// @param target a path that does not exist, in a directory that does
    /// @throws OperatorException [Failure#MISMATCH] if the data does not match the manifest,
    ///   [Failure#WRONG_KEY] if no identity can decrypt it
    public void fetch(Manifest manifest, Path target, TransferListener listener)
            throws IOException, InterruptedException {
        requireDecryptable(manifest);
        Path partial = ScratchDirectory.beside(target).newHiddenFile();
        try {
            listener.started("fetching " + manifest.id(), manifest.stored().bytes());
            var decoder = new SnapshotDecoder(store, layout, manifest, identities);
            var damage = download(decoder, partial, listener);
            if (damage.isEmpty()) {
                listener.started("checking " + manifest.id(), 0);
                damage = decoder.inspect(partial);
            }
            if (damage.isPresent()) {
                throw corrupt(manifest, damage.get());
            }
            // An atomic move would overwrite a file that was created in the meantime.
            Files.move(partial, target);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    /// Like [#fetch], but for a scratch file that only this process reads. It skips the sync and
    /// the `structure` check, because the signed SHA-256 shows that these bytes have passed it. The
    /// caller deletes the file, even after a failure.
    public void stage(Manifest manifest, Path file, TransferListener listener) throws IOException {
        if (reuse.link(manifest, file)) {
            return;
        }
        requireDecryptable(manifest);
        listener.started("fetching " + manifest.id(), manifest.stored().bytes());
        var damage = new SnapshotDecoder(store, layout, manifest, identities).stage(file, listener);
        if (damage.isPresent()) {
            throw corrupt(manifest, damage.get());
        }
        reuse.keep(manifest, file);
    }

    /// Returns the switch for the reuse of downloads. While the result is open, [#stage] does not
    /// download the same snapshot twice in a row.
    public SnapshotReuse reuse() {
        return reuse;
    }

    /// Returns the newest other backup that has no known problems. If the repository trusts no key,
    /// it must have the same signer.
    private Optional<BackupId> alternative(Manifest damaged) {
        try {
            var all = repository.catalog();
            return all.backups().stream()
                    .filter(backup -> backup.manifest().equals(damaged))
                    .findFirst()
                    .flatMap(backup ->
                            backup.signatureStatus() instanceof SignatureStatus.Signed(var own, _)
                                    ? all.without(backup).markedFor(signer.orElse(own)).latest()
                                    : Optional.empty())
                    .map(Backup::id);
        } catch (IOException | OperatorException unavailable) {
            // Do not let this failure hide the corruption error.
            return Optional.empty();
        }
    }

    private OperatorException corrupt(Manifest manifest, BackupCorruption damage)
            throws IOException {
        return alternative(manifest)
                .map(other -> damage.exception(manifest.id(), layout.cluster(), other))
                .orElseGet(() -> damage.exception(manifest.id(), layout.cluster()));
    }

    private static Optional<BackupCorruption> download(
            SnapshotDecoder decoder, Path file, TransferListener listener) throws IOException {
        try (var channel = DurableFiles.create(file)) {
            var damage = decoder.copy(Channels.newOutputStream(channel), listener);
            channel.force(true);
            return damage;
        }
    }

    /// Checks that a backup can be decrypted, before any of it is downloaded.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt it
    public void requireDecryptable(Manifest manifest) {
        var _ = keyspaceDigest(manifest);
    }

    /// Returns the keyspace digest that a manifest records.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if no identity can decrypt it
    public OptionalLong keyspaceDigest(Manifest manifest) {
        if (manifest.encryption().isPresent()) {
            return OptionalLong.of(
                    new KeyCheckValue(manifest, layout.cluster()).decrypt(identities));
        }
        return manifest.keyspace().digest().plainValue();
    }

    /// Returns whether the backup is unencrypted or one of the identities opens it.
    public boolean decryptable(Manifest manifest) {
        return manifest.encryption().map(with -> identities.opens(with.recipients())).orElse(true);
    }

    /// Checks a backup against its manifest.
    ///
    /// @param level [VerificationLevel#CHECKSUM] reads the object; [VerificationLevel#STRUCTURE]
    ///   also decodes it into the scratch directory and checks the database file
    /// @return the corruption found, if any
    /// @throws UnreadableException if the store does not return the manifest or the data
    public Optional<BackupCorruption> inspect(
            Manifest manifest,
            VerificationLevel level,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        return inspect(manifest, level, scratch, listener, _ -> {});
    }

    /// An additional check of a snapshot file that passed the `structure` check. The file is
    /// deleted afterward.
    @FunctionalInterface
    public interface SnapshotInspector {
        void inspect(Path file) throws IOException, InterruptedException;
    }

    /// Checks a backup against its manifest, then runs an additional check on the intact file.
    public Optional<BackupCorruption> inspect(
            Manifest manifest,
            VerificationLevel level,
            ScratchDirectory scratch,
            TransferListener listener,
            SnapshotInspector inspector)
            throws IOException, InterruptedException {
        if (!repository.hasManifest(manifest)) {
            var object = layout.manifest(manifest.lineage(), manifest.id());
            repository.index().evict(object);
            return Optional.of(
                    BackupCorruption.of(object, "the manifest is missing or has changed"));
        }
        var decoder = new SnapshotDecoder(store, layout, manifest, identities);
        if (level == VerificationLevel.STRUCTURE) {
            requireDecryptable(manifest);
        }
        listener.started("reading " + manifest.id(), manifest.stored().bytes());
        if (level != VerificationLevel.STRUCTURE) {
            return manifest.encryption().isPresent()
                    ? decoder.compareStored(listener)
                    : decoder.compareDecoded(listener);
        }
        scratch.requireSpace(manifest.raw().bytes());
        var file = scratch.newFile();
        try {
            var damage = download(decoder, file, listener);
            if (damage.isPresent()) {
                return damage;
            }
            listener.started("checking " + manifest.id(), 0);
            var corruption = decoder.inspect(file);
            if (corruption.isEmpty()) {
                inspector.inspect(file);
            }
            return corruption;
        } finally {
            Files.deleteIfExists(file);
        }
    }
}
