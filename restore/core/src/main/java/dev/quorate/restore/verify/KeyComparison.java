package dev.quorate.restore.verify;

import dev.quorate.Problem;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.RangeReader;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Compares every key that a member serves with the snapshot file that it was restored from.
@FunctionalInterface
public interface KeyComparison {
    /// @return a description of the differences; empty if there are none
    Optional<Problem> of(Cluster cluster, Endpoint member, RebuildResult rebuilt)
            throws EtcdException, IOException, InterruptedException;

    /// Returns a comparison that reads the keys with an etcd client.
    static KeyComparison served(Duration deadline) {
        return (cluster, member, rebuilt) -> {
            var tls = cluster.credentials();
            try (var file = SnapshotFile.open(rebuilt.file());
                    var served = new RangeReader(member, tls, deadline)) {

                return new KeyVerifier(
                                Rebuild.from(file), served::forEach, rebuilt.report().revision())
                        .compare()
                        .problem();
            }
        };
    }
}
