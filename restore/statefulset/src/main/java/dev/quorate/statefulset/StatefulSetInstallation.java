package dev.quorate.statefulset;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.app.recovery.InPlaceContext;
import dev.quorate.app.recovery.InPlaceTarget;
import dev.quorate.app.recovery.Installation;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.StatefulSetSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.drill.RestoreReadiness.Missing;
import dev.quorate.restore.kubernetes.KubeClient;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/// The installation of etcd as a StatefulSet, which Quorate reaches through the Kubernetes API.
public final class StatefulSetInstallation implements Installation {
    private static final Logger LOG = LoggerFactory.getLogger(StatefulSetInstallation.class);

    @Override
    public boolean handles(AdoptedAccess access) {
        return access.statefulSet().isPresent();
    }

    private static StatefulSetSpec statefulSetOf(AdoptedCluster cluster) throws IOException {
        return cluster.spec().access().statefulSet().orElseThrow();
    }

    @Override
    public NodeHosts hosts(
            SshHost.Owner owner,
            AdoptedAccess access,
            Map<String, String> variables,
            InstantSource clock) {
        return new PodHosts(owner.cluster(), access.statefulSet().orElseThrow(), variables, clock);
    }

    @Override
    public void catchUp(AdoptedCluster cluster, Map<String, String> variables)
            throws IOException, InterruptedException {
        RestoreAnnotation.catchUp(cluster, variables);
    }

    @Override
    public Optional<Missing> missingSetUp(AdoptedCluster cluster, Map<String, String> variables)
            throws IOException, InterruptedException {
        if (!StatefulSetApi.isWithheld(statefulSetOf(cluster), variables)) {
            return Optional.empty();
        }
        return Optional.of(
                new Missing(
                        "this pod has no rights on the StatefulSet",
                        Remedy.check(
                                "upgrade the Helm release with --reuse-values --set"
                                        + " rbac.restoreStatefulSet=true"),
                        true));
    }

    /// A StatefulSet has no hosts in its spec, so nothing asks for their files.
    @Override
    public NodeFiles collect(AdoptedCluster cluster, HostSpec host) {
        throw new IllegalStateException("a pod has no control plane files");
    }

    @Override
    public InPlaceTarget open(AdoptedCluster cluster, InPlaceContext context)
            throws IOException, InterruptedException {
        AdoptedSpec spec = cluster.spec();
        ClusterView view = context.observe(cluster, /* renewing= */ false);
        StatefulSetApi api =
                StatefulSetApi.connect(
                        statefulSetOf(cluster), context.variables(), KubeClient.TIMEOUT);
        try {
            var driver =
                    new StatefulSetDriver(
                            cluster,
                            api,
                            context.driverOptions(),
                            cluster.clock(),
                            context.progress(),
                            id -> openLineage(context.repositories(), cluster, id),
                            () -> lastVersion(view, cluster, context));
            // Kubernetes restarts the pods.
            return new InPlaceTarget(
                    driver,
                    spec,
                    view,
                    /* renewing= */ false,
                    FileRebuild.NONE,
                    Optional.empty(),
                    Optional.of(driver.pods()));
        } catch (OperatorException | IOException | InterruptedException failed) {
            api.close();
            throw failed;
        }
    }

    /// Returns the version that a member reports even without quorum, or else that of the newest
    /// backup.
    private static Optional<EtcdVersion> lastVersion(
            ClusterView view, Cluster cluster, InPlaceContext context) throws IOException {
        Optional<EtcdVersion> reported =
                view.answers().stream()
                        .flatMap(status -> EtcdVersion.reported(status.version()).stream())
                        .min(Comparator.naturalOrder());
        return reported.isPresent() ? reported : backedUpVersion(cluster, context);
    }

    private static Optional<EtcdVersion> backedUpVersion(Cluster cluster, InPlaceContext context)
            throws IOException {
        try (var scope = context.openBackups(cluster)) {
            return scope.catalogOfSigner()
                    .newest()
                    .flatMap(backup -> EtcdVersion.reported(backup.manifest().etcdVersion()));
        }
    }

    /// Names the new lineage before its members start, so that a daemon with another state
    /// directory continues in it. Such a daemon would otherwise report a rollback. The outage does
    /// not wait for a slow store.
    private static void openLineage(Repositories repositories, Cluster cluster, long clusterId)
            throws InterruptedException {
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
}
