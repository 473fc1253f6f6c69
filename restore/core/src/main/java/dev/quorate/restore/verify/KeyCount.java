package dev.quorate.restore.verify;

import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Counts the keys that a cluster serves at a revision.
@FunctionalInterface
public interface KeyCount {
    long of(Cluster cluster, List<Endpoint> members, long revision)
            throws EtcdException, IOException, InterruptedException;

    /// Returns an implementation that asks the members, with a deadline for the request.
    static KeyCount served(Duration deadline) {
        return (cluster, members, revision) ->
                cluster.etcd().countKeys(members, revision, deadline);
    }
}
