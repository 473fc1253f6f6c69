package dev.quorate.app.recovery;

import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.HistoryChoice;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.recovery.InPlacePlanner.Options;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.DiskSpaceCheck;
import dev.quorate.restore.install.RestoreTool;
import dev.quorate.restore.kubeadm.FileReview;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Replaces the data of an existing cluster: `restore run --in-place`, `restore undo` and `dr
/// recover-quorum`.
public record InPlaceService(
        Clusters clusters,
        InPlaceDrivers targets,
        SourcePlanner sources,
        Repositories repositories,
        ClusterBinaries binaries,
        RestoreTool tool) {
    /// Waits until no other command is changing the cluster, and inspects it.
    public InPlacePlanner open(Cluster cluster, Options options, ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterRegistry registry = clusters.registry();
        InPlaceCluster opened = targets.open(cluster, options, progress);
        return new InPlacePlanner(opened, registry, sources, binaries);
    }

    /// Returns the run that applies a planner's plan. The planner must stay open until the run
    /// ends.
    public InPlaceRun runFor(InPlacePlanner planner) {
        return new InPlaceRun(planner, planner.registry(), repositories, binaries, tool);
    }

    /// Checks the preconditions of an in-place restore on the hosts, and changes nothing on them.
    ///
    /// @param bytes the size of the database
    /// @return false if the cluster has no hosts on which Quorate could restore it
    /// @throws OperatorException with the refusal that the restore would meet
    public boolean check(Cluster cluster, long bytes, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        var spec = cluster.spec();
        if (cluster.record().state() != State.ACTIVE
                || spec.accessibleHosts().isEmpty()
                || !cluster.can(Capability.REPLACE_DATA)) {
            return false;
        }
        String command = "restore run -c %s --latest --in-place".formatted(spec.name());
        var options =
                new Options(
                        Optional.empty(),
                        AgeIdentities.NONE,
                        List.of(),
                        HistoryChoice.NONE,
                        new FileReview.Choice(Optional.empty(), Set.of()),
                        false,
                        Optional.empty(),
                        command,
                        command,
                        caller,
                        new Timeouts(Duration.ZERO, Duration.ZERO));
        var opened = targets.open(cluster, options, progress);
        for (var member :
                opened.layout(opened.version(), clusters.registry()).request().placements()) {
            opened.driver().requireSpace(member.host(), DiskSpaceCheck.bytesFor(bytes, 1) - bytes);
        }
        return true;
    }
}
