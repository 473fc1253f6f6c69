package dev.quorate.app.status;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.ProcessorTime;
import dev.quorate.Text;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.app.status.model.ClusterSummary;
import dev.quorate.app.status.model.ClusterSummary.Lifecycle;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.PodFacts;
import dev.quorate.app.status.rules.StatusRules;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.manager.apply.CertificateValidity;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.apply.PresentedCertificates;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Reports the status of clusters and of the daemon. It changes no cluster, but it updates a record
/// that the hosts show to be outdated.
public final class StatusService {
    /// How long an archive that was current shows that the cluster has quorum.
    private static final Duration ARCHIVE_EVIDENCE = Duration.ofSeconds(10);

    private final Clusters clusters;
    private final ProcessorTime processor;

    public StatusService(Clusters clusters, ProcessorTime processor) {
        this.clusters = clusters;
        this.processor = processor;
    }

    /// Probes a cluster and returns its status.
    ///
    /// @param name null for the only cluster
    /// @param timeout how long each member has to respond
    public ClusterStatus status(@Nullable String name, Duration timeout)
            throws IOException, InterruptedException {
        try (var cluster = clusters.open(name)) {
            return status(cluster, timeout, /* withPods= */ false);
        }
    }

    /// Like [#status(String, Duration)], but also inspects the pods of a StatefulSet. It reads the
    /// volume of a pod that fails or is blocked with a temporary Job, so only an operator's command
    /// may call it.
    public ClusterStatus statusWithPods(@Nullable String name, Duration timeout)
            throws IOException, InterruptedException {
        try (var cluster = clusters.open(name)) {
            return status(cluster, timeout, /* withPods= */ true);
        }
    }

    private ClusterStatus status(Cluster cluster, Duration timeout, boolean withPods)
            throws IOException, InterruptedException {
        Clusters.requireNotDestroyed(cluster);
        IncompleteLifecycle.catchUp(cluster);
        var indexes = cluster.state().appliedIndexes();
        var view = cluster.observeForStatus(timeout, Probes.CONFIRM);
        if (archiveContradicts(cluster.state(), view)) {
            view = cluster.observeForStatus(Probes.CONFIRM, Probes.CONFIRM);
        }
        var _ = V2Keys.refresh(cluster, view);
        var certificates =
                new ArrayList<>(CertificateValidity.read(cluster.spec(), cluster.pki(), view.at()));
        certificates.addAll(
                PresentedCertificates.read(cluster.spec(), cluster.etcd(), view, Probes.BRIEF)
                        .served());
        boolean starved = view.hasLateProbe() && processor.starved();
        Optional<Problem> denied = MemberPreflight.rootDenied(cluster.etcd(), view, timeout);
        PodFacts pods = new PodFacts.Skipped();
        if (withPods
                && cluster instanceof AdoptedCluster adopted
                && adopted.spec().isStatefulSet()) {
            pods = new PodInspection(adopted).inspect(view);
        }
        var checks = new ClusterFacts.Checks(starved && !pods.explainSilence(), denied);
        return status(
                cluster,
                FactReader.of(cluster),
                new LiveStatus.Probe(view, certificates, checks),
                indexes,
                pods);
    }

    /// Returns whether probes that timed out suggest an outage, although the archive has just
    /// advanced.
    public static boolean archiveContradicts(StoredClusterState state, ClusterView view)
            throws IOException {
        return view.quorumInDoubt()
                && ArchiverHeartbeat.read(state)
                        .flatMap(ArchiverHeartbeat::currentAsOf)
                        .filter(time ->
                                Duration.between(time, view.at()).abs().compareTo(ARCHIVE_EVIDENCE)
                                        < 0)
                        .isPresent();
    }

    /// Evaluates a completed probe for the dashboard.
    ClusterStatus status(Cluster cluster, LiveStatus.Probe probe, Map<MemberId, Long> indexes)
            throws IOException {
        return status(
                cluster,
                FactReader.of(cluster).forDaemon(),
                probe,
                indexes,
                new PodFacts.Skipped());
    }

    private static ClusterStatus status(
            Cluster cluster,
            FactReader reader,
            LiveStatus.Probe probe,
            Map<MemberId, Long> indexes,
            PodFacts pods)
            throws IOException {
        ClusterFacts.Diagnosis diagnosis = new Diagnoser(cluster, probe.view()).diagnose(indexes);
        boolean running = reader.daemonState() == ClusterFacts.DaemonState.RUNNING;
        BackupStatus backups =
                FactReader.backups(cluster.state(), cluster.spec(), running, cluster.clock());
        Optional<Condition> store =
                running ? ActiveConditions.store(cluster.state()) : Optional.empty();
        return StatusRules.status(
                reader.read(probe, backups, store, diagnosis, pods), cluster.backupStore());
    }

    /// Lists all clusters. A cluster with unreadable files causes a warning and does not hide the
    /// others.
    public List<ClusterSummary> list(boolean includeDestroyed, ProgressListener progress)
            throws IOException, InterruptedException {
        var rows = new ArrayList<ClusterSummary>();
        for (var name : clusters.managerState().clusters()) {
            try (var cluster = clusters.registry().open(name)) {
                var state = cluster.record().state();
                var version = cluster.spec().desiredVersion().map(Object::toString);
                if (state != State.DESTROYED) {
                    var status = status(cluster, Cluster.STATUS_TIMEOUT, /* withPods= */ false);
                    rows.add(ClusterSummary.of(status).in(state));
                } else if (includeDestroyed) {
                    rows.add(
                            switch (cluster) {
                                case ManagedCluster _ ->
                                        new ClusterSummary(
                                                name,
                                                Optional.of(Lifecycle.DESTROYED),
                                                Optional.of(0),
                                                version);
                                case AdoptedCluster _ ->
                                        new ClusterSummary(
                                                name,
                                                Optional.of(Lifecycle.FORGOTTEN),
                                                Optional.empty(),
                                                version);
                            });
                }
            } catch (OperatorException | IOException e) {
                warnUnreadable(progress, name, e);
                rows.add(ClusterSummary.unknown(name));
            }
        }
        return rows;
    }

    /// Warns that a cluster's files in the state directory cannot be read.
    public static void warnUnreadable(ProgressListener progress, String cluster, Exception cause) {
        var error = Errors.toOperatorException(cause);
        progress.warning(
                "%s: %s".formatted(cluster, Text.printable(error.problem().replace("\n", "; "))));
        progress.next(error.remedy());
    }
}
