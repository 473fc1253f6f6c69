package dev.quorate.app.revert;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.backup.BackedUpCluster;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.restore.ClusterKeys;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.state.Journal;
import dev.quorate.restore.revert.LiveChanges;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The cluster whose changes a revert takes back. Closing ends its connections.
record RunningCluster(Cluster cluster, BackedUpCluster backedUp) implements AutoCloseable {
    /// etcd sends about 10,000 old revisions per second. Beyond this, a backup is faster.
    private static final long REVISIONS_MAX = 200_000;

    static RunningCluster open(Clusters clusters, TrustedHistory history) throws IOException {
        Cluster cluster = clusters.registry().open(history.name());
        try {
            Clusters.requireNotDestroyed(cluster);
            return new RunningCluster(cluster, history.cluster());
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

    /// Visits the changes of the latest revisions. Returns false if they are compacted, or too
    /// many.
    boolean readChanges(RevisionRange range, LiveChanges.Visitor visitor)
            throws IOException, InterruptedException {
        if (range.count() <= 0) {
            return true;
        }
        if (range.count() > REVISIONS_MAX) {
            return false;
        }
        try (WatchClient client = cluster.etcd().newWatchClient()) {
            return new LiveChanges(client, cluster.endpoints(), range.lineage())
                    .read(range.first() - 1, range.last(), visitor);
        } catch (EtcdException failed) {
            throw ClusterKeys.explained(cluster.spec(), failed, Remedy.repeat());
        }
    }

    /// Returns the cluster's history of operations, oldest first.
    List<Journal.Operation> operations() throws IOException {
        return cluster.state().journal().operations();
    }

    @Override
    public void close() {
        cluster.close();
    }
}
