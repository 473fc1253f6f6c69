package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.StateDirectory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Optional;

/// The open backup repository of one cluster. The cluster may be running, destroyed, or present
/// only in the store.
///
/// @param cluster empty if the cluster is not in the state directory
/// @param trustedKey the key that signatures are checked against: the cluster's own or, for an
///   unknown cluster, the key in the store's `cluster.json`; empty if there is neither
/// @param identities the age identities that decrypt backups
public record BackupScope(
        StoreAddress address,
        BackupStore store,
        BackupRepository repository,
        Optional<Cluster> cluster,
        Optional<VerifyingKey> trustedKey,
        StateDirectory stateDirectory,
        AgeIdentities identities)
        implements AutoCloseable {
    /// Opens the repository of a cluster that must be in the state directory.
    ///
    /// @param store overrides the store in the spec
    public static BackupScope openForWriting(
            AppContext app, String name, Optional<StoreAddress> store) throws IOException {
        return at(app.stateDirectory(), app.open(name), store);
    }

    /// Opens a repository for reading. The cluster may exist only in the store, and a given store
    /// is also read while shared state is unavailable.
    ///
    /// @param name null for the only cluster in the state directory
    /// @param store overrides the store in the spec
    public static BackupScope openForReading(
            AppContext app, @Nullable String name, Optional<StoreAddress> store)
            throws IOException {
        StateDirectory stateDirectory;
        try {
            stateDirectory = app.stateDirectory();
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.STATE_UNAVAILABLE || name == null || store.isEmpty()) {
                throw failed;
            }
            return openStoreOnly(StateDirectory.open(app.stateRoot()), label(name), store);
        }
        if (name == null || stateDirectory.cluster(label(name)).isPresent()) {
            return at(stateDirectory, app.clusters().withBackups(app.open(name)), store);
        }
        return openStoreOnly(stateDirectory, name, store);
    }

    /// Opens the repository in the cluster's configured store.
    public static BackupScope openConfigured(StateDirectory stateDirectory, Cluster cluster)
            throws IOException {
        return at(stateDirectory, cluster, Optional.empty());
    }

    private static String label(String name) {
        try {
            return DnsLabel.parse(name).text();
        } catch (IllegalArgumentException invalid) {
            throw new OperatorException(
                    Failure.BAD_INPUT,
                    ErrorCode.NAME_INVALID,
                    "invalid cluster name in -c %s: %s".formatted(name, invalid.getMessage()),
                    "Nothing was attempted.",
                    "quorate cluster list",
                    invalid);
        }
    }

    private static BackupScope at(
            StateDirectory stateDirectory, Cluster cluster, Optional<StoreAddress> given)
            throws IOException {
        var opened = ClusterStore.open(stateDirectory, cluster, given);
        return new BackupScope(
                opened.address(),
                opened.store(),
                opened.repository(),
                Optional.of(cluster),
                Optional.of(cluster.pki().signer().verifyingKey()),
                stateDirectory,
                AgeIdentities.NONE);
    }

    private static BackupScope openStoreOnly(
            StateDirectory stateDirectory, String name, Optional<StoreAddress> given)
            throws IOException {
        if (given.isEmpty() && !Files.isDirectory(stateDirectory.store())) {
            throw unknown(stateDirectory, name, given);
        }
        var address = given.orElse(new StoreAddress.Directory(stateDirectory.store()));
        var store = Stores.open(address);
        var repository = BackupRepository.open(store, name);
        var signer = repository.namedSigner();
        if (signer.isEmpty() && repository.catalog().backups().isEmpty()) {
            store.close();
            throw unknown(stateDirectory, name, given);
        }
        return new BackupScope(
                address,
                store,
                signer.map(repository::trusting).orElse(repository),
                Optional.empty(),
                signer,
                stateDirectory,
                AgeIdentities.NONE);
    }

    private static OperatorException unknown(
            StateDirectory stateDirectory, String name, Optional<StoreAddress> given)
            throws IOException {
        return new OperatorException(
                Failure.NOT_FOUND,
                ErrorCode.NO_SUCH_CLUSTER,
                "cluster \"%s\" not found in %s%s"
                        .formatted(
                                name,
                                stateDirectory.stateStore().location(""),
                                given.map(address -> " or in " + address).orElse("")),
                "Nothing was changed.",
                given.isPresent()
                        ? stateDirectory.clusters().isEmpty()
                                ? "quorate backup list%s  # lists the clusters in the store"
                                        .formatted(ShellText.arguments(given.get().arguments()))
                                : "pass the name of a top-level folder of the store with -c"
                        : "quorate cluster list\n"
                                + "if the cluster exists only in a backup store, add --store"
                                + " s3://BUCKET/PREFIX");
    }

    /// Returns a scope that decrypts with the given identities.
    public BackupScope withIdentities(AgeIdentities keys) {
        return new BackupScope(
                address,
                store,
                repository.withIdentities(keys),
                cluster,
                trustedKey,
                stateDirectory,
                keys);
    }

    public VerifyingKey requireTrust() {
        return trustedKey.orElseThrow();
    } // TEMP

    public String name() {
        return repository.cluster();
    }

    /// Returns whether this is the cluster's configured store.
    public boolean isConfiguredStore() throws IOException {
        return cluster.isPresent()
                && address.equals(ClusterStore.address(stateDirectory, cluster.get()));
    }

    /// Returns the secondary store in the spec of a cluster in the state directory.
    public Optional<StoreAddress> secondary() throws IOException {
        return cluster.isPresent() ? cluster.get().spec().backup().secondary() : Optional.empty();
    }

    /// Returns whether the cluster is in the state directory and has not been destroyed.
    public boolean clusterExists() throws IOException {
        return cluster.isPresent() && cluster.get().record().state() != State.DESTROYED;
    }

    /// Returns the cluster, after checking that the repository does not belong to another one.
    Cluster requireOwnership() throws IOException {
        var owner = cluster.orElseThrow();
        repository.requireOwner(owner.record().uid(), owner.pki().signer().verifyingKey());
        return owner;
    }

    public Catalog catalog() throws IOException {
        return repository.catalog();
    }

    /// Returns the backup with this ID or ID prefix; see [Catalog#find].
    public Backup find(String id) throws IOException {
        return catalog().find(id, trustedKey);
    }

    /// Returns the newest data that this manager wrote to the configured store. Nothing is known
    /// about other stores.
    public HighWatermark highWatermark() throws IOException {
        return isConfiguredStore()
                ? LastBackup.highWatermark(cluster.get(), address)
                : HighWatermark.NONE;
    }

    /// Opens the archive.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if there is no trusted key
    public ChangeLog log() {
        return log(
                trustedKey.orElseThrow(() ->
                        new OperatorException(
                                Failure.WRONG_KEY,
                                ErrorCode.NO_TRUSTED_SIGNER,
                                "cannot read the archive: the store has no signing key for cluster "
                                        + name(),
                                "Nothing was changed.",
                                "run the command on the machine that manages the cluster\n"
                                        + "quorate backup list -c "
                                        + name())));
    }

    /// Opens the archive and trusts the given key.
    public ChangeLog log(VerifyingKey key) {
        var log = ChangeLog.open(store, name(), key).withIdentities(identities);
        return cluster.isPresent() ? log.cachedIn(cluster.get().state()) : log;
    }

    /// Opens the key history of the archive and the snapshots.
    public KeyHistory history(TransferListener listener) throws IOException {
        var log = log();
        var catalog = log.catalog();
        var signer = trustedKey.orElseThrow();
        return new KeyHistory(
                repository,
                log,
                catalog,
                Timeline.of(
                        catalog(),
                        catalog,
                        repository.lineages(signer).manifests(),
                        signer,
                        Instant.now()),
                scratch(),
                listener);
    }

    /// Returns the cluster's spec from the state directory, or else the one that was stored with
    /// the last backup, if that is valid and signed by this key.
    public Optional<ClusterSpec> spec(Optional<VerifyingKey> signer) throws IOException {
        if (cluster.isPresent()) {
            return Optional.of(cluster.get().spec());
        }
        var written = signer.isPresent() ? repository.spec(signer.get()) : Optional.<String>empty();
        return written.isPresent()
                        && new SpecReader(stateDirectory.store())
                                        .readStored("cluster.json", written.get())
                                instanceof SpecResult.Valid(var spec)
                ? Optional.of(spec)
                : Optional.empty();
    }

    /// Returns the directory for temporary files as large as the database.
    public ScratchDirectory scratch() throws IOException {
        return ScratchDirectory.at(
                cluster.isPresent() ? cluster.get().state().scratch() : stateDirectory.scratch());
    }

    /// Reports the signing key if it comes from the store, which is not a trusted source.
    public void reportUnverifiedSigner(ProgressListener progress) {
        if (cluster.isEmpty()) {
            progress.note(
                    "Cluster %s is not in the state directory. Signing key according to the store: %s"
                            .formatted(
                                    name(),
                                    trustedKey.map(VerifyingKey::fingerprint).orElse("none")));
        }
    }

    @Override
    public void close() {
        store.close();
        cluster.ifPresent(Cluster::close);
    }
}
