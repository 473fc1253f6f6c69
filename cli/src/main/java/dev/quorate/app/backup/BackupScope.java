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
import dev.quorate.manager.state.file.StateDirectory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Optional;

/// The open backup repository of one cluster. The cluster may be running, destroyed, or present
/// only in the store.
///
/// @param cluster empty if the cluster is not in the state directory
/// @param trusted the key that signatures are checked against: the cluster's own or, for an unknown
///   cluster, the key in the store's `cluster.json`; empty if there is neither
/// @param identities the age identities that decrypt backups
public record BackupScope(
        StoreAddress address,
        BackupStore store,
        BackupRepository backups,
        Optional<Cluster> cluster,
        Optional<VerifyingKey> trusted,
        StateDirectory home,
        AgeIdentities identities)
        implements AutoCloseable {
    /// Opens the repository of a cluster that must be in the state directory.
    ///
    /// @param store overrides the store in the spec
    public static BackupScope required(AppContext app, String name, Optional<StoreAddress> store)
            throws IOException {
        return at(app.stateDirectory(), app.open(name), store);
    }

    /// Opens a repository for reading. The cluster may exist only in the store.
    ///
    /// @param name null for the only cluster in the state directory
    /// @param store overrides the store in the spec
    public static BackupScope named(
            AppContext app, @Nullable String name, Optional<StoreAddress> store)
            throws IOException {
        var home = app.stateDirectory();
        if (name == null || home.cluster(label(name)).isPresent()) {
            return at(home, app.clusters().withBackups(app.open(name)), store);
        }
        return stored(home, name, store);
    }

    /// Opens the repository in the cluster's configured store.
    public static BackupScope own(StateDirectory home, Cluster cluster) throws IOException {
        return at(home, cluster, Optional.empty());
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
            StateDirectory home, Cluster cluster, Optional<StoreAddress> given) throws IOException {
        var opened =
                ClusterStore.open(home, cluster, given.orElseGet(() -> address(home, cluster)));
        return new BackupScope(
                opened.address(),
                opened.store(),
                opened.backups(),
                Optional.of(cluster),
                Optional.of(cluster.pki().signer().verifyingKey()),
                home,
                AgeIdentities.NONE);
    }

    private static StoreAddress address(StateDirectory home, Cluster cluster) {
        try {
            return ClusterStore.address(home, cluster);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    private static BackupScope stored(
            StateDirectory home, String name, Optional<StoreAddress> given) throws IOException {
        if (given.isEmpty() && !Files.isDirectory(home.store())) {
            throw unknown(home, name, given);
        }
        var address = given.orElse(new StoreAddress.Directory(home.store()));
        var store = Stores.open(address);
        var backups = BackupRepository.open(store, name);
        var signer = backups.namedSigner();
        if (signer.isEmpty() && backups.catalogue().backups().isEmpty()) {
            store.close();
            throw unknown(home, name, given);
        }
        return new BackupScope(
                address, store, backups, Optional.empty(), signer, home, AgeIdentities.NONE);
    }

    private static OperatorException unknown(
            StateDirectory home, String name, Optional<StoreAddress> given) {
        return new OperatorException(
                Failure.NOT_FOUND,
                ErrorCode.NO_SUCH_CLUSTER,
                "cluster \"%s\" not found in %s%s"
                        .formatted(
                                name,
                                home.root(),
                                given.map(address -> " or in " + address).orElse("")),
                "Nothing was changed.",
                given.isPresent()
                        ? "pass the name of a top-level folder of the store with -c"
                        : "quorate cluster list\n"
                                + "if the cluster exists only in a backup store, add --store"
                                + " s3://BUCKET/PREFIX");
    }

    /// Returns a scope that decrypts with the given identities.
    public BackupScope openedBy(AgeIdentities keys) {
        return new BackupScope(
                address, store, backups.openedBy(keys), cluster, trusted, home, keys);
    }

    public String name() {
        return backups.cluster();
    }

    /// Returns whether this is the cluster's configured store.
    public boolean ownStore() throws IOException {
        return cluster.isPresent() && address.equals(address(home, cluster.get()));
    }

    /// Returns whether the cluster is in the state directory and has not been destroyed.
    public boolean living() throws IOException {
        return cluster.isPresent() && cluster.get().record().state() != State.DESTROYED;
    }

    /// Returns the cluster, after checking that the repository does not belong to another one.
    Cluster requireOwnership() throws IOException {
        var owner = cluster.orElseThrow();
        backups.refuseOthers(owner.record().uid(), owner.pki().signer().verifyingKey());
        return owner;
    }

    public Catalog catalogue() throws IOException {
        return backups.catalogue();
    }

    /// Returns the backup with this ID or ID prefix; see [Catalog#find].
    public Backup find(String id) throws IOException {
        return catalogue().find(id, trusted);
    }

    /// Returns the newest data that this manager wrote to the configured store. Nothing is known
    /// about other stores.
    public HighWatermark highest() throws IOException {
        return ownStore() ? LastBackup.highest(cluster.get(), address) : HighWatermark.NONE;
    }

    /// Opens the archive.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if there is no trusted key
    public ChangeLog log() {
        return log(
                trusted.orElseThrow(() ->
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
        var log = ChangeLog.open(store, name(), key).openedBy(identities);
        return cluster.isPresent() ? log.cachedIn(cluster.get().state()) : log;
    }

    /// Opens the key history of the archive and the snapshots.
    public KeyHistory history(TransferListener listener) throws IOException {
        var log = log();
        var catalogue = log.catalogue();
        var signer = trusted.orElseThrow();
        return new KeyHistory(
                backups,
                log,
                catalogue,
                Timeline.of(
                        catalogue(),
                        catalogue,
                        backups.lineages(signer).cards(),
                        signer,
                        Instant.now()),
                scratch(),
                listener);
    }

    /// Returns the spec that was stored with the last backup, if it is trusted and valid.
    public Optional<ClusterSpec> former() throws IOException {
        var written =
                trusted.isPresent()
                        ? backups.specification(trusted.get())
                        : Optional.<String>empty();
        return written.isPresent()
                        && new SpecReader(home.store()).readOwn("cluster.json", written.get())
                                instanceof SpecResult.Valid(var spec)
                ? Optional.of(spec)
                : Optional.empty();
    }

    /// Returns the directory for temporary files as large as the database.
    public ScratchDirectory scratch() throws IOException {
        return ScratchDirectory.at(
                cluster.isPresent() ? cluster.get().state().scratch() : home.scratch());
    }

    /// Reports the signing key if it comes from the store, which is not a trusted source.
    public void tellTrust(ProgressListener progress) {
        if (cluster.isEmpty()) {
            progress.note(
                    "Cluster %s is not in the state directory. Signing key according to the store: %s"
                            .formatted(
                                    name(), trusted.map(VerifyingKey::fingerprint).orElse("none")));
        }
    }

    @Override
    public void close() {
        store.close();
        cluster.ifPresent(Cluster::close);
    }
}
