package dev.quorate.app.backup;

import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.ClusterStores;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;

/// Completes and tries the backup stores of a spec, for the services of a cluster's lifecycle.
public final class StoreAccess implements ClusterStores {
    private final Clusters clusters;
    private final StoreOpener stores;

    public StoreAccess(Clusters clusters, StoreOpener stores) {
        this.clusters = clusters;
        this.stores = stores;
    }

    @Override
    public StoreAddress complete(StoreAddress address) {
        return Stores.complete(address);
    }

    @Override
    public StoreAddress complete(StoreAddress address, StoreAddress stored) {
        return Stores.complete(address, stored);
    }

    @Override
    public void requireEncryptionChoice(ClusterSpec spec) {
        StoreAdmission.requireEncryptionChoice(spec);
    }

    @Override
    public void requireEncryptionChoice(ClusterSpec current, ClusterSpec desired)
            throws IOException {
        new StoreAdmission(stores, clusters.managerState(), ProgressListener.NONE)
                .requireEncryptionChoice(current, desired);
    }

    @Override
    public void require(ClusterSpec spec, boolean dryRun, ProgressListener progress)
            throws IOException, InterruptedException {
        new StoreAdmission(stores, clusters.managerState(), progress).require(spec, dryRun);
    }

    @Override
    public void requireAdded(
            ClusterSpec current, ClusterSpec desired, boolean dryRun, ProgressListener progress)
            throws IOException, InterruptedException {
        new StoreAdmission(stores, clusters.managerState(), progress)
                .requireAdded(current, desired, dryRun);
    }

    @Override
    public void advise(ClusterSpec spec, boolean dryRun, ProgressListener progress)
            throws IOException, InterruptedException {
        new StoreAdmission(stores, clusters.managerState(), progress).advise(spec, dryRun);
    }

    @Override
    public boolean belongsToAnother(
            StoreAddress address, String name, SigningKey key, ProgressListener progress)
            throws IOException {
        return ClusterStore.belongsToAnother(stores, address, name, key, progress);
    }

    @Override
    public void noteLocation(Cluster cluster, ProgressListener progress) throws IOException {
        ClusterStore.noteLocation(clusters.managerState(), cluster, progress);
    }
}
