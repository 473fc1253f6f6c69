package dev.quorate.app.recovery;

import dev.quorate.OperatorException;
import dev.quorate.SafetyCheck;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ClaimService;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.app.cluster.SpecLoader;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.control.ManagedDriver;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.kubeadm.ControlPlaneRebuild;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.node.NodeDriver;
import dev.quorate.restore.node.Nodes;
import dev.quorate.restore.statefulset.StatefulSetApi;
import dev.quorate.restore.statefulset.StatefulSetDriver;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Chooses the [InPlaceDriver] of a cluster, and inspects it. The rest of a replacement is the same
/// for managed members, nodes and a StatefulSet.
public final class InPlaceDrivers {
    private static final Logger LOG = LoggerFactory.getLogger(InPlaceDrivers.class);

    private final ChangeService changes;
    private final SpecLoader specs;
    private final Repositories repositories;
    private final Map<String, String> variables;

    /// @param variables the environment, which may name a kubeconfig
    public InPlaceDrivers(
            ChangeService changes,
            SpecLoader specs,
            Repositories repositories,
            Map<String, String> variables) {
        this.changes = changes;
        this.specs = specs;
        this.repositories = repositories;
        this.variables = variables;
    }

    /// A driver, and what was observed to choose it. See [InPlaceCluster].
    ///
    /// @param mayHaveForgotten whether the hosts may have lost every trace of a replacement
    private record Chosen(
            InPlaceDriver driver,
            Optional<Nodes> nodes,
            ClusterSpec spec,
            boolean renewing,
            boolean mayHaveForgotten,
            ClusterView view) {}

    /// Waits until no other command is changing the cluster, and updates its record from the hosts.
    InPlaceCluster open(Cluster cluster, ReplacementOptions options, ProgressListener progress)
            throws IOException, InterruptedException {
        return connect(cluster, options, progress, /* readData= */ true);
    }

    /// Like [#open], but leaves the members' data unread, because that may take Jobs.
    InPlaceCluster openForPreflight(
            Cluster cluster, ReplacementOptions options, ProgressListener progress)
            throws IOException, InterruptedException {
        return connect(cluster, options, progress, /* readData= */ false);
    }

    private InPlaceCluster connect(
            Cluster cluster,
            ReplacementOptions options,
            ProgressListener progress,
            boolean readData)
            throws IOException, InterruptedException {
        cluster.managerState().sharing().requireStoppable(cluster.spec());
        ClusterRecord found = cluster.record();
        changes.awaitReady(cluster, options.timeouts().lock(), progress);

        ClusterSpec stored = cluster.spec();
        Chosen chosen =
                switch (cluster) {
                    case ManagedCluster managed -> members(managed, options, progress);
                    case AdoptedCluster adopted -> ofOwner(adopted, options, progress);
                };
        InPlaceDriver driver = chosen.driver();
        InPlaceCluster opened = null;
        try {
            if (driver instanceof StatefulSetDriver statefulSet) {
                statefulSet.catchUp(/* resuming= */ readData);
            }
            ClusterView view = chosen.view();
            // The planner reads the volumes of a StatefulSet, after a recovery has blocked its
            // pods.
            if (readData && !(driver instanceof StatefulSetDriver)) {
                Set<Incarnation> backedUp =
                        chosen.mayHaveForgotten() ? backedUp(cluster, options) : Set.of();
                if (DataReplacement.catchUp(
                        cluster.state(), driver.report(view), driver::report, backedUp)) {
                    view = InPlaceCluster.observe(cluster, chosen.renewing());
                }
            }
            if (cluster.record().state() != State.RESTORING) {
                Optional<Refuse> incomplete = IncompleteLifecycle.of(cluster);
                if (incomplete.isPresent()) {
                    throw incomplete.get().error();
                }
            }
            opened =
                    new InPlaceCluster(
                            cluster,
                            options,
                            progress,
                            driver,
                            chosen.nodes(),
                            found,
                            cluster.record(),
                            stored,
                            chosen.spec(),
                            driver.version(),
                            chosen.renewing(),
                            view);
            return opened;
        } finally {
            if (opened == null) {
                driver.close();
            }
        }
    }

    private Chosen ofOwner(
            AdoptedCluster cluster, ReplacementOptions options, ProgressListener progress)
            throws IOException, InterruptedException {
        if (options.specFile().isPresent()) {
            throw cluster.notManaged();
        }
        AdoptedSpec spec = cluster.spec();
        if (spec.access().statefulSet().isPresent()) {
            return statefulSet(cluster, spec, options, progress);
        }
        return nodes(cluster, spec, options, progress);
    }

    private Chosen members(
            ManagedCluster cluster, ReplacementOptions options, ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterView view = InPlaceCluster.observe(cluster, false);
        var relocation = new Relocation(specs, cluster, view, progress);
        ManagedSpec spec =
                options.specFile().isPresent()
                        ? relocation.spec(options.specFile().get())
                        : relocation.unmoved();
        var driver = new ManagedDriver(cluster.context(), spec, targetOptions(options, progress));
        return new Chosen(
                driver, Optional.empty(), spec, false, !QuorumStarter.hasQuorum(view), view);
    }

    private Chosen statefulSet(
            AdoptedCluster cluster,
            AdoptedSpec spec,
            ReplacementOptions options,
            ProgressListener progress)
            throws IOException, InterruptedException {
        ClusterView view = InPlaceCluster.observe(cluster, false);
        var api =
                StatefulSetApi.connect(
                        spec.access().statefulSet().orElseThrow(), variables, KubeClient.TIMEOUT);
        try {
            var driver =
                    new StatefulSetDriver(
                            cluster,
                            api,
                            targetOptions(options, progress),
                            cluster.clock(),
                            progress,
                            id -> openLineage(cluster, id),
                            () -> lastVersion(view, cluster, options));
            return new Chosen(driver, Optional.empty(), spec, false, false, view);
        } catch (OperatorException | IOException | InterruptedException failed) {
            api.close();
            throw failed;
        }
    }

    /// Returns the version that a member reports even without quorum, or else that of the newest
    /// backup.
    private Optional<EtcdVersion> lastVersion(
            ClusterView view, Cluster cluster, ReplacementOptions options) throws IOException {
        Optional<EtcdVersion> reported =
                view.answers().stream()
                        .flatMap(status -> EtcdVersion.reported(status.version()).stream())
                        .min(Comparator.naturalOrder());
        return reported.isPresent() ? reported : backedUpVersion(cluster, options);
    }

    private Optional<EtcdVersion> backedUpVersion(Cluster cluster, ReplacementOptions options)
            throws IOException {
        try (var scope = options.openBackups(repositories, cluster.name())) {
            return scope.repository()
                    .catalog()
                    .newest(scope.requireSigner())
                    .flatMap(backup -> EtcdVersion.reported(backup.manifest().etcdVersion()));
        }
    }

    private Chosen nodes(
            AdoptedCluster cluster,
            AdoptedSpec spec,
            ReplacementOptions options,
            ProgressListener progress)
            throws IOException, InterruptedException {
        ControlPlaneRebuild.Catalog catalog =
                () -> {
                    try (var scope = options.openSource(repositories, cluster.name())) {
                        return scope.repository().controlPlaneFiles().list(scope.requireSigner());
                    }
                };
        var rebuild =
                new ControlPlaneRebuild(
                        cluster,
                        catalog,
                        options.fromCluster().isPresent(),
                        options.identities(),
                        options.files(),
                        cluster.clock().instant(),
                        progress);
        Nodes nodes;
        try (var _ = progress.task("Reading etcd's configuration on the nodes")) {
            ClaimService.requireAdmittedByHosts(cluster);
            nodes = Nodes.read(cluster, rebuild);
        }
        boolean renewing = rebuild.refreshClient(nodes.usable());
        ClusterView view = InPlaceCluster.observe(cluster, renewing);
        var driver =
                new NodeDriver(nodes, targetOptions(options, progress), cluster.clock(), progress);
        return new Chosen(
                driver, Optional.of(nodes), spec, renewing, !QuorumStarter.hasQuorum(view), view);
    }

    private static ManagedDriver.Options targetOptions(
            ReplacementOptions options, ProgressListener progress) {
        return new ManagedDriver.Options(
                options.command(),
                options.caller().user(),
                options.timeouts().operation(),
                options.overrides().contains(SafetyCheck.UNREACHABLE_HOSTS),
                progress.steps());
    }

    /// Names the new lineage before its members start, so that a daemon with another state
    /// directory continues in it. Such a daemon would otherwise report a rollback. The outage does
    /// not wait for a slow store.
    private void openLineage(Cluster cluster, long clusterId) throws InterruptedException {
        Runnable open =
                () -> {
                    try (var scope =
                            repositories.openForWriting(cluster.name(), StoreChoice.CONFIGURED)) {
                        var record = cluster.record();
                        var signer = cluster.pki().signer();
                        var lineage = LineageId.of(clusterId, record.incarnation());
                        scope.repository().requireOwner(record.uid(), signer.verifyingKey());
                        HistoryLedger.openFirstLineage(
                                cluster, scope.repository(), lineage, cluster.clock().instant());
                    } catch (OperatorException | IOException | InterruptedException failed) {
                        // The backup after the restore reports the cause.
                        LOG.debug("cannot open the lineage", failed);
                    }
                };
        var _ = Thread.startVirtualThread(open).join(Cluster.PROBE_TIMEOUT);
    }

    /// Returns the replacements that have begun a lineage in the store. The hosts may have lost
    /// every trace of them.
    private Set<Incarnation> backedUp(Cluster cluster, ReplacementOptions options)
            throws IOException {
        var created = cluster.record().createdAt();
        try (var scope = repositories.openForReading(cluster.name(), options.storeChoice())) {
            return scope.repository().lineages(scope.requireTrust()).manifests().stream()
                    .map(LineageManifest::incarnation)
                    .filter(incarnation -> incarnation.beganSince(created))
                    .collect(Collectors.toSet());
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException | IOException failed) {
            // The table of sources reports the cause.
            LOG.debug("cannot read the lineages", failed);
            return Set.of();
        }
    }
}
