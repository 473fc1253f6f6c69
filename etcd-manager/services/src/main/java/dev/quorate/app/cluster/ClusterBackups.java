package dev.quorate.app.cluster;

import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.util.Set;

/// Gives the services of a cluster's lifecycle access to its backups. The wiring implements it,
/// because the modules of backup and status depend on this one.
public interface ClusterBackups {
    /// Returns whether the state records a backup. It does not contact the store.
    boolean hasBackup(StoredClusterState state) throws IOException;

    /// Returns a clause that says what a restore would recover, for an error message.
    String restorable(Cluster cluster) throws IOException;

    /// Returns the names of the hosts whose old data has yet to be compared with the backups.
    Set<String> hostsAwaitingExamination(Cluster cluster, ClusterView view) throws IOException;

    /// Takes and verifies a backup, and reports it to `progress`.
    Taken backUp(Cluster cluster, Duration lockTimeout, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException;

    /// What a new backup shows about the cluster.
    record Taken(boolean authEnabled) {}
}
