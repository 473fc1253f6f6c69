package dev.quorate.restore.verify;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.restore.keys.BackupKeys;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Whether a member serves every key as the file has it that its data was made from.
@FunctionalInterface
public interface KeyComparison {
    /// @return how they differ; empty when they do not
    Optional<String> of(Cluster cluster, Endpoint member, RebuildResult rebuilt)
            throws EtcdException, IOException, InterruptedException;

    /// As a client of it.
    static KeyComparison served(Duration deadline) {
        return (cluster, member, rebuilt) -> {
            var tls = Cluster.tls(cluster.pki());
            try (var file = SnapshotFile.open(rebuilt.file());
                    var served = KeyValueClient.of(List.of(member), tls, deadline)) {
                var kept = new BackupKeys(Rebuild.from(file), KeyScope.all());
                return new KeyVerifier(kept, served, rebuilt.report().revision())
                        .compare()
                        .problem();
            }
        };
    }
}
