package dev.quorate.app.recovery;

import dev.quorate.SafetyCheck;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.Repositories;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.observe.ClusterView;

import java.io.IOException;
import java.util.Map;

/// The options and services with which an [Installation] opens a cluster.
///
/// @param variables the environment, which may name a kubeconfig
public record InPlaceContext(
        ReplacementOptions options,
        Repositories repositories,
        Map<String, String> variables,
        ProgressListener progress) {
    /// Observes the cluster at its stored addresses.
    ///
    /// @param renewing see [InPlaceTarget#renewing]
    /// @throws dev.quorate.OperatorException if this manager was replaced, or its certificate is
    ///   invalid
    public ClusterView observe(Cluster cluster, boolean renewing)
            throws IOException, InterruptedException {
        return InPlaceCluster.observe(cluster, renewing);
    }

    public ManagedDriver.Options driverOptions() {
        return new ManagedDriver.Options(
                options.command(),
                options.caller().user(),
                options.timeouts().operation(),
                options.overrides().contains(SafetyCheck.UNREACHABLE_HOSTS),
                progress.steps());
    }

    /// Opens the cluster's own backups. The caller closes them.
    public BackupScope openBackups(Cluster cluster) throws IOException {
        return options.openBackups(repositories, cluster.name());
    }

    /// Opens the backups that a restore reads, which may be another cluster's. The caller closes
    /// them.
    public BackupScope openSource(Cluster cluster) throws IOException {
        return options.openSource(repositories, cluster.name());
    }
}
