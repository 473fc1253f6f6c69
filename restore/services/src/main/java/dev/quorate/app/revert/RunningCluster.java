package dev.quorate.app.revert;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.backup.BackedUpCluster;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.restore.ClusterKeys;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.state.Journal;
import dev.quorate.restore.revert.LiveChanges;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The cluster that a revert reads and writes. Closing ends its connections.
record RunningCluster(Cluster cluster, ClusterKeys keys, BackedUpCluster backedUp)
        implements AutoCloseable {
    /// etcd sends about 10,000 old revisions per second. Beyond this, a backup is faster.
    private static final long REVISIONS_MAX = 200_000;

    /// @param resume the command that continues after a failure
    static RunningCluster open(Clusters clusters, TrustedHistory history, Remedy resume)
            throws IOException, InterruptedException {
        Cluster cluster = clusters.registry().open(history.name());
        try {
            return new RunningCluster(cluster, new ClusterKeys(cluster, resume), history.cluster());
        } catch (Throwable failed) {
            cluster.close();
            throw failed;
        }
    }

    LiveRevision revision() throws IOException, InterruptedException {
        Optional<LiveRevision> revision = backedUp.revision().filter(LiveRevision::certain);
        if (revision.isEmpty()) {
            throw ErrorCode.ETCD_TIMEOUT.error(
                    "cannot revert: no member of cluster %s answers a read, which needs quorum"
                            .formatted(cluster.name()),
                    Subcommand.CLUSTER_STATUS.on(cluster.name()));
        }
        return revision.get();
    }

    /// Visits the changes after one revision up to another. Returns false if they are compacted, or
    /// too many.
    boolean readChanges(long after, long last, LiveChanges.Visitor visitor)
            throws IOException, InterruptedException {
        if (after >= last) {
            return true;
        }
        if (last - after > REVISIONS_MAX) {
            return false;
        }
        try (WatchClient client = cluster.etcd().newWatchClient()) {
            return new LiveChanges(client, cluster.endpoints()).read(after, last, visitor);
        } catch (EtcdException failed) {
            throw keys.explained(failed);
        }
    }

    /// Returns the cluster's history of operations, oldest first.
    List<Journal.Operation> operations() throws IOException {
        return cluster.state().journal().operations();
    }

    @Override
    public void close() {
        try (cluster) {
            keys.close();
        }
    }
}
