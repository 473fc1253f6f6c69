package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.KeyClient;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.restore.keys.LiveKeys;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// A connection to the keys of a cluster, which explains its failures to the operator.
public final class ClusterKeys implements LiveKeys, AutoCloseable {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    private final ClusterSpec spec;
    private final Remedy resume;
    private final KeyClient client;
    private boolean writing;

    /// @param resume the command that continues after a failure
    public ClusterKeys(Cluster cluster, Remedy resume) throws IOException, InterruptedException {

        this.resume = resume;
        Clusters.requireNotDestroyed(cluster);
        this.spec = cluster.spec();
        try {
            this.client = cluster.etcd().newKeyClient(cluster.endpoints(), REQUEST_TIMEOUT);
        } catch (EtcdException failed) {
            throw explained(spec, failed, resume);
        }
    }

    @Override
    public List<Optional<KeyClient.Value>> read(List<byte[]> keys) throws InterruptedException {
        try {
            return client.read(keys);
        } catch (EtcdException failed) {
            throw failure(failed, keys.size());
        }
    }

    @Override
    public OptionalLong writeUnlessChanged(List<KeyClient.Write> writes)
            throws InterruptedException {
        writing = true;
        try {
            return client.writeUnlessChanged(writes);
        } catch (EtcdException failed) {
            throw failure(failed, writes.size());
        }
    }

    private RuntimeException failure(EtcdException failed, int keys) {
        if (failed.kind() == EtcdException.Kind.TOO_LARGE && keys > 1) {
            return new TooLargeException(failed);
        }
        OperatorException error = explained(spec, failed, resume);
        return writing
                ? error.withUnchanged(
                        "Keys that were already written remain. Nothing else was changed.")
                : error;
    }

    /// Returns the error for a failed call to a cluster that has not been changed.
    public static OperatorException explained(
            ClusterSpec spec, EtcdException failed, Remedy resume) {
        String unchanged = "Nothing was changed.";
        if (failed.kind() == EtcdException.Kind.DENIED) {
            return AccessDenied.of(spec, String.valueOf(failed.getMessage()), unchanged);
        }
        return ErrorCode.ETCD_TIMEOUT.error(
                "a request to cluster %s failed: %s".formatted(spec.name(), failed.getMessage()),
                unchanged,
                Subcommand.CLUSTER_STATUS
                        .on(spec.name())
                        .then(resume.comment("skips keys that are already written")),
                failed);
    }

    @Override
    public void close() {
        client.close();
    }
}
