package dev.quorate.app.recovery;

import dev.quorate.OperatorException;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.RelatedClusters;
import dev.quorate.restore.drill.RestoreReadiness;

import java.io.IOException;
import java.util.Set;

/// Observes the cluster whose data one command replaces. It keeps the state directory up to date
/// with that: the cluster record if the hosts are ahead of it, and the readiness if they refuse.
final class InPlaceObserver {
    private final ClusterRegistry registry;
    private final ClusterBinaries binaries;
    private final Repositories repositories;

    /// The highest revision that this manager knew of when the command began. Later, the record has
    /// the raised revision of this replacement.
    private final long recordedRevision;

    private InPlaceCluster cluster;
    private ClusterView view;
    private InPlaceSafeguards safeguards;

    /// The highest revision that a member has reported to this command.
    private long observedRevision;

    InPlaceObserver(
            InPlaceCluster cluster,
            ClusterRegistry registry,
            ClusterBinaries binaries,
            Repositories repositories)
            throws IOException {
        this.registry = registry;
        this.binaries = binaries;
        this.repositories = repositories;
        this.cluster = cluster;
        this.view = cluster.view();
        this.observedRevision = view.revision();
        this.safeguards = new InPlaceSafeguards(cluster, binaries, repositories);
        this.recordedRevision =
                RelatedClusters.of(cluster.handle().managerState(), cluster.handle().name())
                        .highestRevision();
    }

    /// Replaces the observation that plans are made from, after members were started or stopped.
    ClusterView observeAgain() throws IOException, InterruptedException {
        view = cluster.observe();
        observedRevision = Math.max(observedRevision, view.revision());
        return view;
    }

    /// Returns the observation that the plan was made from.
    ClusterView view() {
        return view;
    }

    InPlaceCluster cluster() {
        return cluster;
    }

    ClusterRegistry registry() {
        return registry;
    }

    InPlaceSafeguards safeguards() {
        return safeguards;
    }

    /// Inspects the hosts. The volumes of a StatefulSet are first read here, so they may show a
    /// replacement that the record lacks.
    DataReport report() throws IOException, InterruptedException {
        InPlaceDriver driver = cluster.driver();
        DataReport report;
        try {
            report = driver.report(view);
        } catch (OperatorException refused) {
            throw RestoreReadiness.recordRefusal(cluster.handle(), refused);
        }
        if (cluster.blocks().isPresent()
                && DataReplacement.catchUp(
                        cluster.handle().state(), report, driver::report, Set.of())) {
            cluster = cluster.withRecord(cluster.handle().record());
            safeguards = new InPlaceSafeguards(cluster, binaries, repositories);
            return driver.report(view);
        }
        return report;
    }

    InPlaceDriver.Layout place(EtcdVersion version) throws IOException, InterruptedException {
        try {
            return cluster.layout(version, registry, view);
        } catch (OperatorException refused) {
            throw RestoreReadiness.recordRefusal(cluster.handle(), refused);
        }
    }

    /// Returns the highest revision that the old members are known to have reached.
    long reachedRevision() throws IOException {
        return Math.max(observedRevision, backedUpRevision(cluster.handle().state()));
    }

    /// Returns the highest revision that any client may have seen, also in a related cluster.
    long highestRevision() throws IOException {
        return Math.max(recordedRevision, reachedRevision());
    }

    /// Returns the highest revision that this manager has archived or backed up, or 0.
    static long backedUpRevision(StoredClusterState state) throws IOException {
        return Math.max(
                ArchiveWatermark.read(state).map(ArchiveWatermark::revision).orElse(0L),
                LatestBackup.read(state).map(LatestBackup::revision).orElse(0L));
    }
}
