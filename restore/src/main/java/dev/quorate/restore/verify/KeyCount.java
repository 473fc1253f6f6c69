package dev.quorate.restore.verify;

import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// How many keys clients read from a cluster.
@FunctionalInterface
public interface KeyCount {
    /// @param revision at which they are counted
    long of(Cluster cluster, List<Endpoint> members, long revision)
            throws EtcdException, IOException, InterruptedException;

    /// As a client of it.
    static KeyCount served(Duration deadline) {
        return (cluster, members, revision) -> {
            try (var keyValues = KeyValueClient.of(members, Cluster.tls(cluster.pki()), deadline)) {
                return keyValues.countAt(revision);
            }
        };
    }
}
