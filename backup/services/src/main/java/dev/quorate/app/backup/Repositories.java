package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;
import dev.quorate.manager.state.directory.ManagerState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;

/// Opens the backup repository of a cluster by the cluster's name.
public final class Repositories {
    private final Clusters clusters;
    private final StoreOpener stores;

    public Repositories(Clusters clusters, StoreOpener stores) {
        this.clusters = clusters;
        this.stores = stores;
    }

    /// Opens the repository in the spec of a cluster; see [BackupScope#openConfigured].
    public BackupScope.Writable openConfigured(String name) throws IOException {
        return BackupScope.openConfigured(stores, clusters.open(name));
    }

    /// Opens the repository of a cluster that must be in the state directory.
    ///
    /// @param store overrides the store in the spec
    public BackupScope.Writable openForWriting(String name, StoreChoice store) throws IOException {
        return BackupScope.at(stores, clusters.open(name), store);
    }

    /// Opens a repository for reading. The cluster may exist only in the store, and a given store
    /// is also read while shared state is unavailable.
    ///
    /// @param name null for the only cluster in the state directory
    /// @param store overrides the store in the spec
    public BackupScope openForReading(@Nullable String name, StoreChoice store) throws IOException {
        ManagerState managerState;
        try {
            managerState = clusters.managerState();
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.STATE_UNAVAILABLE
                    || name == null
                    || store instanceof StoreChoice.Configured) {
                throw failed;
            }
            return openWithoutState(name, store);
        }
        if (name == null || managerState.cluster(label(name)).isPresent()) {
            return BackupScope.at(
                    stores, clusters.registry().withBackups(clusters.open(name)), store);
        }
        return openStoreOnly(managerState, name, store);
    }

    /// Opens a repository as a machine without a state does, even if the state has the cluster.
    public BackupScope openWithoutState(String name, StoreChoice store) throws IOException {
        return openStoreOnly(ManagerState.open(clusters.stateRoot()), label(name), store);
    }

    private static String label(String name) {
        try {
            return DnsLabel.parse(name).text();
        } catch (IllegalArgumentException invalid) {
            throw ErrorCode.USAGE.error(
                    "invalid cluster name in -c %s: %s".formatted(name, invalid.getMessage()),
                    "Nothing was attempted.",
                    Subcommand.CLUSTER_LIST.run(),
                    invalid);
        }
    }

    private BackupScope openStoreOnly(ManagerState managerState, String name, StoreChoice choice)
            throws IOException {
        if (choice instanceof StoreChoice.Configured && !Files.isDirectory(managerState.store())) {
            throw unknown(managerState, name, choice);
        }
        StoreAddress address =
                switch (choice) {
                    case StoreChoice.Configured _ ->
                            new StoreAddress.Directory(managerState.store());
                    case StoreChoice.Given(var given) -> given;
                };
        var store = stores.open(address);
        var repository = BackupRepository.open(store, name);
        var signer = repository.namedSigner();
        if (signer.isEmpty()) {
            var catalog = repository.catalog();
            if (catalog.backups().isEmpty()) {
                store.close();
                catalog.unread().requireNone("cannot list the backups of cluster " + name);
                throw unknown(managerState, name, choice);
            }
        }
        return new BackupScope(
                address,
                store,
                signer.map(key -> repository.indexed(key)).orElse(repository),
                Optional.empty(),
                signer,
                false,
                managerState,
                stores,
                AgeIdentities.NONE,
                HistoryChoice.NONE);
    }

    private static OperatorException unknown(
            ManagerState managerState, String name, StoreChoice choice) throws IOException {
        Remedy remedy;
        String alsoIn = choice instanceof StoreChoice.Given(var other) ? " or in " + other : "";
        if (!(choice instanceof StoreChoice.Given(var given))) {
            Remedy first =
                    managerState.clusters().isEmpty()
                            ? ClusterRegistry.FIRST_STEPS
                            : Subcommand.CLUSTER_LIST.run();
            remedy =
                    first.then(
                            Remedy.check(
                                    "if the cluster exists only in a backup store, add"
                                            + " --recovery-kit FILE, or --store "
                                            + StoreAddressParser.remoteForms()));
        } else if (managerState.clusters().isEmpty()) {
            remedy =
                    Subcommand.BACKUP_LIST
                            .run()
                            .withAll(given.arguments())
                            .comment("lists the clusters in the store");
        } else {
            remedy = Remedy.check("pass the name of a top-level folder of the store with -c");
        }
        return ErrorCode.NO_SUCH_CLUSTER.error(
                "cluster \"%s\" not found in %s%s"
                        .formatted(name, managerState.stateStore().location(""), alsoIn),
                remedy);
    }
}
