package dev.quorate.app.cluster;

import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.release.EtcdBinaries;

import java.io.IOException;

/// Removes what a restore has left of a cluster that is being destroyed. `RestoreLeftovers`
/// implements it in `restore/services`, which depends on this module.
public interface RestoreCleanup {
    /// Removes the snapshot file of the cluster's last restore, and the partial files of an
    /// unfinished one. It deletes no member's data directory.
    void removeFiles(ManagedCluster cluster, EtcdBinaries binaries)
            throws IOException, InterruptedException;
}
