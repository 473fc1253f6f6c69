package dev.quorate.app.status;

import dev.quorate.NeededKey;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Subcommand;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.kit.KitRecord;
import dev.quorate.app.status.model.BackupDoubts;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.ClusterFacts.DaemonState;
import dev.quorate.app.status.model.ClusterFacts.Diagnosis;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.DaemonRecipients;
import dev.quorate.app.status.model.PerformanceReport;
import dev.quorate.app.status.model.PodFacts;
import dev.quorate.app.status.model.SecondaryReport;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.CleanupRefusal;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.certs.ClusterCas;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.FormerStores;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.drill.RestoreReadiness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Reads [ClusterFacts] from the state. It contacts no member and no backup store, so a metrics
/// scrape can use it.
public record FactReader(
        StoredClusterState state,
        DaemonState daemonState,
        Optional<ClusterFacts.DaemonProcess> daemon,
        boolean inDaemon) {
    /// Returns the reader for a process that may not be the daemon.
    static FactReader of(Cluster cluster) throws IOException {
        Optional<Holder> daemon = cluster.daemon();
        var daemonState = DaemonState.RUNNING;
        if (daemon.isEmpty()) {
            daemon = cluster.managerState().unresponsiveDaemon(cluster.state());
            daemonState = DaemonState.UNRESPONSIVE;
        }
        if (daemon.isEmpty()) {
            daemonState =
                    cluster.state().reconcileStatus().isPresent()
                            ? DaemonState.STOPPED
                            : DaemonState.NEVER_STARTED;
        }
        return new FactReader(
                cluster.state(),
                daemonState,
                daemon.map(holder -> new ClusterFacts.DaemonProcess(holder.pid(), holder.since())),
                /* inDaemon= */ false);
    }

    /// Returns a reader whose advice no terminal completes.
    FactReader forDaemon() {
        return new FactReader(state, daemonState, daemon, /* inDaemon= */ true);
    }

    /// Returns the facts for the daemon's own metrics and notifications.
    ///
    /// @param since when the daemon began to monitor the cluster
    /// @param storeProbe what the last probe of the backup store has found, if anything
    public static ClusterFacts inDaemon(
            StoredClusterState state,
            Instant since,
            LiveStatus.Probe probe,
            BackupStatus backups,
            Optional<Condition> storeProbe)
            throws IOException {
        var diagnosis =
                new Diagnosis(
                        Set.of(),
                        Optional.of(Subcommand.CLUSTER_STATUS.on(state.name())),
                        Optional.empty(),
                        rolloutOpen(state, backups.spec(), probe.view()));
        var self = new ClusterFacts.DaemonProcess(ProcessHandle.current().pid(), since);
        return new FactReader(state, DaemonState.RUNNING, Optional.of(self), /* inDaemon= */ true)
                .read(probe, backups, storeProbe, diagnosis, new PodFacts.Skipped());
    }

    ClusterFacts read(
            LiveStatus.Probe probe,
            BackupStatus backups,
            Optional<Condition> storeProbe,
            Diagnosis diagnosis,
            PodFacts pods)
            throws IOException {
        ClusterSpec spec = backups.spec();
        return new ClusterFacts(
                state.record(),
                probe.view(),
                backups,
                new ClusterFacts.CertificateFacts(probe.certificates(), rotation(spec), cas(spec)),
                new ClusterFacts.StoreFacts(
                        storeProbe,
                        inventory(spec),
                        LatestBackup.read(state),
                        escrow(spec),
                        V2Keys.current(state),
                        outdatedKit(spec),
                        formerStores(spec),
                        cleanups()),
                history(spec, probe.view()),
                manager(spec, probe.view()),
                PerformanceReport.current(state, backups.now()),
                probe.checks(),
                diagnosis,
                pods);
    }

    /// Reads the journal only if a member runs another version than the spec has.
    static boolean rolloutOpen(StoredClusterState state, ClusterSpec spec, ClusterView view)
            throws IOException {
        boolean differs =
                view.hosts().stream()
                        .map(HostView::version)
                        .anyMatch(version ->
                                version.isPresent() && !version.equals(spec.desiredVersion()));
        return differs
                && state.journal()
                        .open()
                        .filter(operation -> operation.intent() instanceof Intent.Rollout)
                        .isPresent();
    }

    public static BackupStatus backups(Cluster cluster) throws IOException {
        return backups(
                cluster.state(), cluster.spec(), cluster.daemon().isPresent(), cluster.clock());
    }

    /// Reads the records while the daemon updates them, and this process may be paused for long. A
    /// time before the reads would put a new record in the future, and a time after them would age
    /// the records. The status is therefore as of the start, or of the newest record if that is
    /// later.
    public static BackupStatus backups(
            StoredClusterState state, ClusterSpec spec, boolean daemonRunning, InstantSource clock)
            throws IOException {
        Instant start = clock.instant();
        Optional<RepositorySummary> summary = RepositorySummary.read(state);
        Optional<LatestBackup> latest = LatestBackup.read(state);
        Optional<ArchiverHeartbeat> archiver = ArchiverHeartbeat.read(state);
        Instant end = clock.instant();
        boolean archiving =
                archiver.filter(last -> last.running(start) && !last.stuck()).isPresent();
        BackupDoubts doubts =
                BackupDoubts.of(
                        summary.map(RepositorySummary::snapshots).orElse(List.of()),
                        latest
                                .filter(backup ->
                                        summary.filter(scan -> scan.covers(backup)).isEmpty())
                                .stream()
                                .toList());
        if (daemonRunning) {
            // Only the daemon probes the store.
            doubts = doubts.given(ActiveConditions.read(state));
        }
        return new BackupStatus(
                        spec,
                        state.record().createdAt(),
                        daemonRunning,
                        BackupStatus.newest(latest, summary, end),
                        summary,
                        archiver,
                        archiving,
                        List.copyOf(new ScheduleRecords(state).schedules(spec)),
                        RepositorySummary.lastDrill(state),
                        readiness(state),
                        secondary(state, spec, start),
                        doubts,
                        end)
                .asOf(start);
    }

    private static Optional<RestoreReadiness> readiness(StoredClusterState state)
            throws IOException {
        Optional<RestoreReadiness> last = RestoreReadiness.read(state);
        return last.isPresent() ? Optional.of(last.get().withV2Keys(state)) : last;
    }

    private static Optional<SecondaryReport> secondary(
            StoredClusterState state, ClusterSpec spec, Instant now) throws IOException {
        if (spec.backup().secondary().isEmpty()) {
            return Optional.empty();
        }
        StoreAddress store = spec.backup().secondary().get();
        var status = SecondaryStatus.read(state, store);
        var lag = Duration.between(status.currentAsOf().orElse(state.record().createdAt()), now);
        var problems =
                new SecondaryReport.Problems(
                        status.problem(),
                        status.pruneProblem(),
                        SecondaryStatus.Drills.read(state, store).problem());
        return Optional.of(
                new SecondaryReport(
                        store.toString(),
                        status.currentAsOf(),
                        lag.isNegative() ? Duration.ZERO : lag,
                        problems));
    }

    private Optional<ClusterCas> cas(ClusterSpec spec) throws IOException {
        try {
            return switch (spec) {
                case ManagedSpec _ -> state.openPki().cas();
                case AdoptedSpec _ -> Optional.empty();
            };
        } catch (UncheckedIOException | OperatorException _) {
            // The outage of a shared state has its own condition.
            return Optional.empty();
        }
    }

    private Phase rotation(ClusterSpec spec) throws IOException {
        return switch (spec) {
            case ManagedSpec _ -> rotation();
            case AdoptedSpec _ -> Phase.NONE;
        };
    }

    private Phase rotation() throws IOException {
        try {
            return state.openPki().rotation().phase();
        } catch (UncheckedIOException | OperatorException unreadable) {
            // The outage of a shared state has its own condition.
            if (state.store().problem().isEmpty()) {
                throw unreadable;
            }
            return Phase.NONE;
        }
    }

    private Optional<StoreInventory> inventory(ClusterSpec spec) throws IOException {
        return StoreInventory.read(state)
                .filter(last ->
                        spec.backup().store().stream()
                                .allMatch(store -> store.id().equals(last.store())));
    }

    private List<CleanupRefusal> cleanups() throws IOException {
        var refusals = new ArrayList<CleanupRefusal>();
        CleanupRefusal.ofPrimary(state).readIfValid().ifPresent(refusals::add);
        CleanupRefusal.ofSecondary(state).readIfValid().ifPresent(refusals::add);
        return refusals;
    }

    private ClusterFacts.EscrowFacts escrow(ClusterSpec spec) {
        try {
            Optional<Problem> failure =
                    spec.backup().escrow().isEmpty() ? Optional.empty() : Escrow.failure(state);
            boolean nodesUnread = false;
            if (failure.isEmpty() && ControlPlaneBackup.enabled(spec)) {
                var check = ControlPlaneBackup.LastCheck.file(state).readIfValid();
                failure =
                        check.flatMap(last -> last.problems().stream().findFirst())
                                .map(Problem::new);
                nodesUnread = check.isEmpty();
            }
            // The comparison reads every key, and a daemon uploads a change within seconds.
            boolean changed =
                    failure.isEmpty()
                            && daemonState != DaemonState.RUNNING
                            && Escrow.outdated(state, spec);
            return new ClusterFacts.EscrowFacts(failure, changed, nodesUnread);
        } catch (IOException | UncheckedIOException | OperatorException unreadable) {
            // A key is being replaced or belongs to another user, or a shared state is down.
            return ClusterFacts.EscrowFacts.NONE;
        }
    }

    private Optional<ClusterFacts.OutdatedKit> outdatedKit(ClusterSpec spec) {
        try {
            return KitRecord.findOutdated(state, spec)
                    .map(kit -> new ClusterFacts.OutdatedKit(kit.reason(), kit.remedy()));
        } catch (IOException | UncheckedIOException | OperatorException _) {
            // A key is being replaced or belongs to another user, or a shared state is down.
            return Optional.empty();
        }
    }

    private ClusterFacts.FormerStoreFacts formerStores(ClusterSpec spec) throws IOException {
        FormerStores former = state.formerStores();
        return new ClusterFacts.FormerStoreFacts(former.unmarked(spec), former.corruptRecord());
    }

    private ClusterFacts.HistoryFacts history(ClusterSpec spec, ClusterView view)
            throws IOException {
        Optional<HistoryFindings> findings = HistoryLedger.findings(state);
        return new ClusterFacts.HistoryFacts(
                HistoryLedger.current(state),
                ArchiveWatermark.read(state),
                findings.map(HistoryFindings::branches).orElse(List.of()),
                findings.map(HistoryFindings::mismatches).orElse(List.of()),
                findings.flatMap(HistoryFindings::lost),
                state.dataComparison(),
                ReturnedCopies.read(state, view),
                mostVoters(spec));
    }

    private int mostVoters(ClusterSpec spec) throws IOException {
        return switch (spec) {
            case ManagedSpec _ -> 0;
            case AdoptedSpec adopted ->
                    state.knownMembers()
                            .ifFrom(adopted.access().endpoints())
                            .mostVoters()
                            .orElse(0);
        };
    }

    /// A command leaves the choice of the key to its terminal, which knows the given ones.
    private NeededKey backupKey(List<String> recipients) throws IOException {
        if (!inDaemon) {
            return recipients.isEmpty() ? NeededKey.UNENCRYPTED : NeededKey.IDENTITY;
        }
        return DaemonRecipients.adviceFor(state, recipients);
    }

    private ClusterFacts.ManagerFacts manager(ClusterSpec spec, ClusterView view)
            throws IOException {
        Optional<Problem> stateProblem = state.store().problem();
        Optional<Holder> operation =
                stateProblem.isPresent() ? Optional.empty() : state.locks().holder(Role.OPERATION);
        SettingsGate gate = new SettingsGate(state);
        return new ClusterFacts.ManagerFacts(
                daemonState,
                daemon,
                Machine.current().place(),
                backupKey(gate.recipients(spec)),
                state.reconcileStatus(),
                operation,
                state.suspensions(),
                RejectedNotifications.read(state),
                EndpointsHook.failure(spec, state),
                EndpointsHook.Baseline.file(state).readIfValid(),
                stateProblem,
                new ClaimState(state).compare(view),
                new ClaimState(state).unknownSuccessor(),
                new ClusterFacts.SettingsFacts(
                        gate.unconfirmed(spec),
                        gate.recipients(spec),
                        gate.onlyRestores(),
                        DaemonRecipients.file(state).readIfValid(),
                        state.hasRecoveryKit()));
    }
}
