package dev.quorate.app.recovery;

import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.HistoryChoice;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.restore.RestorePreflight;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.Prerequisite;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.drill.RestoreReadiness;
import dev.quorate.restore.install.RestoreTool;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Replaces the data of an existing cluster: `restore run --in-place`, `restore undo` and `dr
/// recover-quorum`.
public final class InPlaceService {
    private final Clusters clusters;
    private final InPlaceDrivers targets;
    private final SourcePlanner sources;
    private final Repositories repositories;
    private final ClusterBinaries binaries;
    private final RestoreTool tool;
    private final Stopwatch commandTime;
    private final Function<BackupScope, BackupService> backups;
    private final Function<Cluster, InventoryService> inventories;
    private final Map<String, String> variables;
    private final EtcdInstaller installer;

    public InPlaceService(
            Clusters clusters,
            InPlaceDrivers targets,
            SourcePlanner sources,
            Repositories repositories,
            ClusterBinaries binaries,
            RestoreTool tool,
            Stopwatch commandTime,
            Function<BackupScope, BackupService> backups,
            Function<Cluster, InventoryService> inventories,
            Map<String, String> variables,
            EtcdInstaller installer) {
        this.clusters = clusters;
        this.targets = targets;
        this.sources = sources;
        this.repositories = repositories;
        this.binaries = binaries;
        this.tool = tool;
        this.commandTime = commandTime;
        this.backups = backups;
        this.inventories = inventories;
        this.variables = variables;
        this.installer = installer;
    }

    /// Waits until no other command is changing the cluster, and inspects it.
    public InPlacePlanner open(
            Cluster cluster, ReplacementOptions options, ProgressListener progress)
            throws IOException, InterruptedException {

        InPlaceCluster opened;
        try {
            opened = targets.open(cluster, options, progress);
        } catch (OperatorException refused) {
            throw RestoreReadiness.recordRefusal(cluster, refused);
        }
        return new InPlacePlanner(
                new InPlaceObserver(opened, clusters.registry(), binaries, repositories),
                sources,
                repositories,
                binaries,
                installer,
                commandTime);
    }

    /// Returns the run that applies a planner's plan. The planner must stay open until the run
    /// ends.
    public InPlaceRun runFor(InPlacePlanner planner) {
        return new InPlaceRun(
                planner,
                planner.observer().registry(),
                repositories,
                binaries,
                tool,
                backups,
                inventories);
    }

    /// Runs the preflight without planning a restore.
    ///
    /// @param backup the restore point; its version is replaced by that of the members
    /// @throws OperatorException if the members cannot be placed, so that the hosts cannot be
    ///   checked
    public void preflight(RestorePreflight preflight, RestorePlan backup, Checks checks)
            throws IOException, InterruptedException {
        Cluster cluster = preflight.cluster();
        String command = "restore run -c %s --latest --in-place".formatted(cluster.name());
        var options =
                new ReplacementOptions(
                        Optional.empty(),
                        Optional.empty(),
                        AgeIdentities.NONE,
                        List.of(),
                        HistoryChoice.NONE,
                        new FileRebuild.Choice(Optional.empty(), Set.of()),
                        Set.of(),
                        Optional.empty(),
                        command,
                        command,
                        Caller.of(variables),
                        new Timeouts(Duration.ZERO, Duration.ZERO));
        InPlaceCluster opened = targets.openForPreflight(cluster, options, preflight.progress());
        try (InPlaceDriver driver = opened.driver()) {
            RestorePlan plan = backup.inPlaceOf(opened.version());
            Intent.Restore request =
                    opened.layout(plan.version(), clusters.registry(), opened.view()).request();
            var all =
                    new ArrayList<>(
                            preflight.toBegin(
                                    driver, request, plan, SnapshotRebuilder.bytesMax(plan)));
            all.addFirst(preflight.credentials(plan.base()));
            MemberPreflight.Findings known =
                    preflight.knownFaults(opened.view(), plan.base().auth().enabled());
            known.faults()
                    .forEach(fault -> all.add(Prerequisite.unmet("the members", fault.error())));
            checks.run(
                    all,
                    known.unchecked().isEmpty()
                            ? List.of()
                            : List.of("the certificates of some members"));
        }
    }

    /// Runs checks while the driver is open.
    public interface Checks {
        /// @param unchecked the subjects that no check could read
        void run(List<Prerequisite> prerequisites, List<String> unchecked)
                throws InterruptedException;
    }
}
