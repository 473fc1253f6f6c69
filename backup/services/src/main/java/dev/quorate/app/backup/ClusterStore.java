package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.FencedStore;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.KeptStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// The open backup store of a cluster: the one in its spec, or the default store in the state
/// directory.
public record ClusterStore(StoreAddress address, BackupStore store, BackupRepository repository)
        implements AutoCloseable {
    /// Opens the cluster's configured store.
    public static ClusterStore open(StoreOpener stores, Cluster cluster) throws IOException {
        return open(stores, cluster, StoreChoice.CONFIGURED);
    }

    /// Opens a store.
    ///
    /// @throws dev.quorate.OperatorException if the folder of earlier backups is missing. The disk
    ///   may be unmounted, which must not be mistaken for a new store.
    public static ClusterStore open(StoreOpener stores, Cluster cluster, StoreChoice choice)
            throws IOException {
        StoreAddress address = select(cluster, choice);
        boolean fromSpec = choice instanceof StoreChoice.Configured;
        LatestBackup.requireFolder(cluster.state(), address);
        var key = cluster.pki().signer().verifyingKey();
        ManagerState state = cluster.managerState();
        StoreSettings settings = StoreSettings.DEFAULT;
        if (address.directory().equals(Optional.of(state.store()))
                || (fromSpec && state.isAssignedStore(address))) {
            Stores.createDirectory(address);
        } else if (fromSpec) {
            settings = settings.fromSpecOf(cluster.name());
        }
        BackupStore opened = stores.openFor(cluster.name(), address, settings);
        boolean configured = fromSpec || address.equals(cluster.backupStore());
        var store =
                new FencedStore(
                        opened,
                        cluster.state(),
                        cluster.record().uid(),
                        key,
                        configured,
                        EncryptionGate.of(address, opened, cluster));
        if (configured
                && !(opened instanceof KeptStore)
                && cluster.spec().backup().secondary().isPresent()) {
            // The daemon knows only its own uploads.
            store.afterEachUpload(() -> SecondaryStatus.requestComparison(cluster.state()));
        }
        return new ClusterStore(address, store, BackupRepository.of(store, address, cluster));
    }

    /// Opens the archive.
    public ChangeLog log(Cluster cluster) throws IOException {
        return repository.log(cluster.pki().signer().verifyingKey());
    }

    /// Returns the retention policy in the cluster's spec, by which to prune a repository.
    public static RetentionPolicy retention(BackupRepository repository, Cluster cluster)
            throws IOException {
        var settings = repository.settings(cluster).retention();

        return new RetentionPolicy(
                settings.keep(),
                settings.window(),
                Math.toIntExact(Math.ceilDiv(settings.thinAfter().toSeconds(), 3600)),
                settings.daily(),
                settings.weekly());
    }

    @Override
    public void close() {
        store.close();
    }

    /// Tells the user if a new cluster does not use the default backup store because an earlier
    /// cluster of the same name left backups there.
    public static void noteLocation(ManagerState state, Cluster cluster, ProgressListener progress)
            throws IOException {
        Path path = cluster.backupStore().directory().orElse(state.store());
        if (path.startsWith(state.root()) && !path.equals(state.store())) {
            progress.remark(
                    "backups of an earlier cluster \"%s\" exist; new backups go to %s"
                            .formatted(cluster.name(), path));
        }
    }

    /// Returns whether the folder of a new cluster has backups that its key did not sign. An
    /// unreachable store is only a warning.
    public static boolean belongsToAnother(
            StoreOpener stores,
            StoreAddress address,
            String cluster,
            SigningKey key,
            ProgressListener progress) {
        var settings =
                StoreSettings.DEFAULT.withRetries(1, Duration.ofSeconds(10)).fromSpecOf(cluster);
        try (var store = stores.open(address, settings)) {
            BackupRepository.open(store, cluster).requireOwner("", key.verifyingKey());
            return false;
        } catch (OperatorException | IOException e) {
            var failed = Errors.toOperatorException(e);
            if (failed.code() == ErrorCode.STORE_OF_ANOTHER_CLUSTER) {
                return true;
            }
            // The data may come from a copy of the store. Recovery must not wait for the original.
            progress.warning("backups of the new cluster may fail: " + failed.problem());
            return false;
        }
    }

    /// Returns the given store, or the configured one if it is the same or none is given. An option
    /// can name the configured store with settings that the spec leaves to the environment.
    private static StoreAddress select(Cluster cluster, StoreChoice choice) throws IOException {
        if (!(choice instanceof StoreChoice.Given(var given))) {
            return cluster.backupStore();
        }
        if (given.equals(Stores.complete(cluster.backupStore()))) {
            return cluster.backupStore();
        }
        return given;
    }
}
