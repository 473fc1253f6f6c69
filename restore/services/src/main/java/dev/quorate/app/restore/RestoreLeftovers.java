package dev.quorate.app.restore;

import dev.quorate.app.cluster.RestoreCleanup;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.ScratchSnapshot;
import dev.quorate.restore.install.RestoreTool;

import java.io.IOException;

/// Removes the files that a restore has left, before their cluster is destroyed.
public final class RestoreLeftovers implements RestoreCleanup {
    private final RestoreTool restoreTool;

    public RestoreLeftovers(RestoreTool restoreTool) {
        this.restoreTool = restoreTool;
    }

    @Override
    public void removeFiles(ManagedCluster cluster, EtcdBinaries binaries)
            throws IOException, InterruptedException {
        ClusterRecord record = cluster.record();
        if (record.state() == ClusterRecord.State.BOOTSTRAPPING) {
            Restorer.removePartialFiles(cluster, binaries);
        }
        ScratchSnapshot.deleteFiles(cluster, record.incarnation());
        if (record.state() == ClusterRecord.State.RESTORING) {
            new ScratchSnapshot(cluster, binaries, restoreTool).removePartialFiles(cluster.spec());
        }
    }
}
