package dev.quorate.app.status;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.AppContext;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.status.Conditions.Diagnosis;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.CurrentLineage;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.manager.control.CertificateValidity;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Reports the status of clusters and of the daemon. It changes no cluster, but it updates a record
/// that the hosts show to be outdated.
public record StatusService(AppContext app) {
    /// The default time that a member has to respond. A member that misses it gets
    /// [Probes#CONFIRM].
    public static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

    /// How long an archive that was current shows that the cluster has quorum.
    private static final Duration ARCHIVE_EVIDENCE = Duration.ofSeconds(10);

    /// Probes a cluster and returns its status.
    ///
    /// @param name null for the only cluster
    /// @param timeout how long each member has to respond
    public ClusterStatus status(@Nullable String name, Duration timeout)
            throws IOException, InterruptedException {
        try (var cluster = app.open(name)) {
            return status(cluster, timeout);
        }
    }

    private ClusterStatus status(Cluster cluster, Duration timeout)
            throws IOException, InterruptedException {
        AppContext.requireNotDestroyed(cluster);
        IncompleteLifecycle.catchUp(cluster, app.stateRoot(), app.variables());
        var indexes = cluster.state().appliedIndexes();
        var view = cluster.observeForStatus(timeout, Probes.CONFIRM);
        if (archiveContradicts(cluster.state(), view)) {
            view = cluster.observeForStatus(Probes.CONFIRM, Probes.CONFIRM);
        }
        var certificates = CertificateValidity.read(cluster.spec(), cluster.pki(), view.at());
        return status(cluster, view, certificates, indexes);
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

    /// Evaluates a completed probe.
    ClusterStatus status(
            Cluster cluster,
            ClusterView view,
            List<Usable> certificates,
            Map<MemberId, Long> indexes)
            throws IOException, InterruptedException {
        var expiry = certificates.stream().map(Usable::notAfter).min(Comparator.naturalOrder());
        var operation = cluster.state().locks().holder(Role.OPERATION);
        // A diagnosis reads the whole journal, so it is skipped while all members are healthy.
        var diagnosis =
                cluster.isExternal()
                                || Availability.of(cluster.spec(), view, Diagnosis.NONE).isEmpty()
                        ? Diagnosis.NONE
                        : diagnose(cluster, view, cluster.history(new Intent.Repair(), indexes));
        var incomplete = IncompleteLifecycle.of(cluster);
        if (incomplete.isPresent()) {
            // The holder of the lock may be finishing the creation or destruction right now.
            diagnosis =
                    new Diagnosis(
                            diagnosis.stopped(),
                            incomplete.filter(_ -> operation.isEmpty()).map(Refuse::remedy));
        }
        var recovery = BackupStatus.of(cluster, app.clock());
        var store = ActiveConditions.store(cluster.state()).filter(_ -> recovery.daemonRunning());
        var conditions =
                Conditions.of(cluster.state(), view, recovery, certificates, store, diagnosis);
        var incidents = Incident.of(conditions, Optional.of(new Incident.Context(view, recovery)));
        var health = Health.of(conditions);
        var quorum = view.quorum();
        return new ClusterStatus(
                cluster.name(),
                cluster.isExternal() ? "external" : "managed",
                health != Health.UNKNOWN,
                view.membership().map(list -> "%016x".formatted(list.clusterId())).orElse(""),
                lineage(cluster, view),
                health,
                conditions,
                incidents,
                new ClusterStatus.QuorumStatus(
                        quorum.voters(),
                        quorum.healthy(),
                        quorum.required(),
                        quorum.faultTolerance()),
                view.leader().map(leader -> leader.member().id().toString()),
                Optional.of(view.revision()).filter(revision -> revision > 0),
                view.membership().map(Membership::confirmed).orElse(false),
                MemberStatus.of(view, diagnosis.stopped()),
                new ClusterStatus.BackupTarget(
                        ClusterStore.address(app.managerState(), cluster).toString(),
                        !cluster.spec().backup().recipients().isEmpty(),
                        StoreCondition.inventory(cluster.state(), cluster.spec())
                                .map(StoreInventory::protection)
                                .orElse(StoreProtection.UNKNOWN)
                                .text()),
                recovery,
                new ClusterStatus.Certificates(expiry.map(Text::time)),
                operation.map(holder ->
                        new ClusterStatus.RunningOperation(
                                holder.command(), holder.user(), holder.since(), holder.pid())),
                RemediationStatus.of(cluster, view.at()),
                next(incidents, health));
    }

    /// Joins the remedies of the incidents behind the verdict, or of the warnings if the cluster is
    /// healthy.
    private static Optional<String> next(List<Incident> incidents, Health health) {
        return incidents.stream()
                .filter(incident ->
                        health == Health.HEALTHY
                                ? incident.first().needsAttention()
                                : incident.first().affectsHealth())
                .flatMap(incident -> incident.next().stream())
                .flatMap(String::lines)
                .distinct()
                .reduce((first, second) -> first + "\n" + second);
    }

    /// Asks the planner whether it would refuse to repair the cluster.
    private static Diagnosis diagnose(Cluster cluster, ClusterView view, ClusterHistory history)
            throws IOException {
        var stopped = history.remediation().stopped();
        var preview = PlanPreview.of(cluster.spec(), view, history, view.at());
        // Recording a member ID is bookkeeping, not a repair.
        var repairsNothing =
                preview.steps().stream().allMatch(next -> next.step() instanceof RecordMemberId);
        if (preview.end() instanceof Refuse refuse && refuse.code() == ErrorCode.STRAY_LEARNER) {
            // A repair has no use for the learner of an interrupted replacement.
            var open =
                    cluster.state()
                            .journal()
                            .open()
                            .filter(each -> each.intent() instanceof Intent.Replace);
            if (open.isPresent()) {
                return new Diagnosis(stopped, Optional.of("quorate ops resume " + open.get().id()));
            }
        }
        var outdated = OutdatedSpec.of(cluster, view);
        return new Diagnosis(
                stopped,
                outdated.isPresent()
                        ? outdated.map(Refuse::remedy)
                        : repairsNothing
                                        && preview.end() instanceof Refuse refuse
                                        && refuse.code() != ErrorCode.PAUSED
                                ? Optional.of(refuse.remedy())
                                : Optional.empty());
    }

    /// Returns the lineage ID. If no member responds, the cluster ID comes from the journal.
    private static Optional<String> lineage(Cluster cluster, ClusterView view)
            throws IOException, InterruptedException {
        var reported = view.membership().map(Membership::clusterId);
        var clusterId =
                reported.isPresent() || cluster.isExternal()
                        ? reported
                        : cluster.context().recordedClusterId();
        var incarnation = cluster.record().incarnation();
        var first = clusterId.map(id -> LineageId.of(id, incarnation));
        // After a rollback, the cluster has the same ID but a later lineage.
        return CurrentLineage.read(cluster.state())
                .map(CurrentLineage::lineage)
                .filter(last -> first.isEmpty() || last.startsWith(first.get().clusterId()))
                .or(() -> first.map(LineageId::text));
    }

    /// Lists all clusters. A cluster with unreadable files causes a warning and does not hide the
    /// others.
    public List<ClusterSummary> list(boolean includeDestroyed, ProgressListener progress)
            throws IOException, InterruptedException {
        var clusters = new ArrayList<ClusterSummary>();
        for (var name : app.managerState().clusters()) {
            try (var cluster = app.clusters().open(name)) {
                var state = cluster.record().state();
                var version =
                        Optional.of(
                                cluster.spec() instanceof ManagedSpec spec
                                        ? spec.version().toString()
                                        : "unknown");
                if (state != State.DESTROYED) {
                    var status = status(cluster, PROBE_TIMEOUT);
                    clusters.add(ClusterSummary.of(status).in(state));
                } else if (includeDestroyed) {
                    clusters.add(
                            new ClusterSummary(
                                    name,
                                    cluster.isExternal() ? "FORGOTTEN" : state.name(),
                                    Optional.of(0).filter(_ -> !cluster.isExternal()),
                                    version,
                                    Optional.empty()));
                }
            } catch (OperatorException | IOException e) {
                warnUnreadable(progress, name, e);
                clusters.add(ClusterSummary.unknown(name));
            }
        }
        return clusters;
    }

    /// Returns the status of the daemon. A cluster with unreadable files causes a warning and does
    /// not hide the others.
    public DaemonStatus daemon(ProgressListener progress) throws IOException {
        var directory = app.managerState();
        // One request replaces several for each cluster.
        directory.stateStore().cache();
        var daemons =
                directory.daemons().stream().sorted(Comparator.comparing(Holder::since)).toList();
        var daemon = daemons.stream().findFirst();
        var clusters = new ArrayList<DaemonStatus.Entry>();
        for (var name : directory.clusters()) {
            try {
                var state = directory.cluster(name).orElseThrow();
                if (state.record().state() != State.DESTROYED) {
                    var owner = directory.daemon(state).map(DaemonStatus.Instance::of);
                    clusters.add(
                            new DaemonStatus.Entry(
                                    name,
                                    owner,
                                    state.reconcileStatus()
                                            .filter(_ -> owner.isPresent() || daemons.isEmpty())
                                            .map(DaemonDecision::of),
                                    owner.isPresent() ? ActiveConditions.read(state) : List.of()));
                }
            } catch (OperatorException | IOException e) {
                warnUnreadable(progress, name, e);
                clusters.add(
                        new DaemonStatus.Entry(
                                name, Optional.empty(), Optional.empty(), List.of()));
            }
        }
        return new DaemonStatus(
                daemon.isPresent(),
                daemon.map(Holder::pid),
                daemon.map(Holder::since),
                daemon.map(Holder::user),
                directory.stateStore().shared(),
                daemons.stream().map(DaemonStatus.Instance::of).toList(),
                clusters);
    }

    /// Warns that a cluster's files in the state directory cannot be read.
    public static void warnUnreadable(ProgressListener progress, String cluster, Exception cause) {
        var error = Errors.toOperatorException(cause);
        progress.warning(
                "%s: %s".formatted(cluster, Text.printable(error.problem().replace("\n", "; "))));
        error.remedy().lines().forEach(progress::next);
    }
}
