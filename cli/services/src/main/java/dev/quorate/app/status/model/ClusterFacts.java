package dev.quorate.app.status.model;

import dev.quorate.NeededKey;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.RemedyRenderer;
import dev.quorate.RemedyStep;
import dev.quorate.backup.history.CurrentLineage;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.HistoryFindings.BranchSummary;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.CleanupRefusal;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterCas;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.claim.UnconfirmedSettings;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.OutageAdvice;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.directory.FormerStores;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The facts from which the status of a cluster is computed. The rules read nothing else.
///
/// @param backups also has the spec and the time of the status
public record ClusterFacts(
        ClusterRecord record,
        ClusterView view,
        BackupStatus backups,
        CertificateFacts certificates,
        StoreFacts store,
        HistoryFacts history,
        ManagerFacts manager,
        Optional<PerformanceReport> performance,
        Checks checks,
        Diagnosis diagnosis,
        PodFacts pods) {

    /// The certificates in the state, and the progress of their rotation.
    ///
    /// @param cas those of a managed cluster, if they are readable
    public record CertificateFacts(List<Usable> all, Phase rotation, Optional<ClusterCas> cas) {
        public CertificateFacts {
            all = List.copyOf(all);
        }
    }

    /// The state's facts about the configured backup store.
    ///
    /// @param probe the failure or the clock skew that the daemon's last probe has found
    /// @param v2Keys describes the v2 keys that the members have, and no backup contains
    /// @param outdatedKit present if the cluster has a recovery kit, and that is not current
    /// @param cleanups the last refusals, also of stores that the spec no longer has
    public record StoreFacts(
            Optional<Condition> probe,
            Optional<StoreInventory> inventory,
            Optional<LatestBackup> lastBackup,
            EscrowFacts escrow,
            Optional<String> v2Keys,
            Optional<OutdatedKit> outdatedKit,
            FormerStoreFacts former,
            List<CleanupRefusal> cleanups) {}

    public record OutdatedKit(String reason, Remedy remedy) {}

    /// @param unmarked the former stores that do not say that the backups have moved
    /// @param corruptRecord the location of their record, if it cannot be read
    public record FormerStoreFacts(
            List<FormerStores.Entry> unmarked, Optional<String> corruptRecord) {}

    /// @param changed whether the state has changed since the last upload
    /// @param nodesUnread whether the control plane files were never compared with the saved ones
    public record EscrowFacts(Optional<Problem> failure, boolean changed, boolean nodesUnread) {
        public static final EscrowFacts NONE = new EscrowFacts(Optional.empty(), false, false);
    }

    /// @param mismatches those that no operator has accepted
    /// @param comparison the last HashKV comparison of the members
    /// @param mostVoters the highest number of voters that an adopted cluster has had; otherwise 0
    public record HistoryFacts(
            Optional<CurrentLineage> lineage,
            Optional<ArchiveWatermark> archived,
            List<BranchSummary> branches,
            List<HistoryFindings.Mismatch> mismatches,
            Optional<HistoryFindings.Loss> lost,
            Optional<DataComparison> comparison,
            ReturnedCopies returned,
            int mostVoters) {
        public HistoryFacts {
            branches = List.copyOf(branches);
            mismatches = List.copyOf(mismatches);
        }
    }

    /// The state of the daemon that should monitor the cluster.
    public enum DaemonState {
        NEVER_STARTED,
        RUNNING,
        /// Its process exists, but has missed its heartbeats.
        UNRESPONSIVE,
        STOPPED
    }

    /// @param since when it began to monitor the cluster
    public record DaemonProcess(long pid, Instant since) {}

    /// @param daemon the process of a running or unresponsive daemon
    /// @param place selects the remedies that work on this machine
    /// @param decision the daemon's last decision, which remains after it has exited
    /// @param operation the holder of the operation lock
    /// @param stateProblem why a shared state is unavailable
    /// @param conflict present if this manager is replaced or outdated
    /// @param unknownSuccessor the succession record that no trusted key has signed
    public record ManagerFacts(
            DaemonState daemonState,
            Optional<DaemonProcess> daemon,
            RemedyStep.Place place,
            NeededKey backupKey,
            Optional<ReconcileStatus> decision,
            Optional<Holder> operation,
            Suspensions suspensions,
            List<String> rejectedNotifications,
            Optional<EndpointsHook.Failed> hookFailure,
            Optional<EndpointsHook.Baseline> endpointsBefore,
            Optional<Problem> stateProblem,
            Optional<ClaimConflict> conflict,
            Optional<String> unknownSuccessor,
            SettingsFacts settings) {
        /// Returns the renderer for commands that are run on this machine.
        public RemedyRenderer remedies() {
            return RemedyRenderer.at(place).withKey(backupKey);
        }
    }

    /// @param recipients for whom new backups are encrypted, which may differ from the spec
    /// @param onlyRestores whether this machine was registered only to restore the cluster
    /// @param daemon the keys of the last daemon that has monitored the cluster
    public record SettingsFacts(
            Optional<UnconfirmedSettings> unconfirmed,
            List<String> recipients,
            boolean onlyRestores,
            Optional<DaemonRecipients> daemon,
            boolean hasKit) {}

    /// The results of the checks that follow the probes of `cluster status`.
    ///
    /// @param starved whether probes timed out while this process had too little processor time
    /// @param snapshotsDenied etcd's error if it would deny a snapshot
    public record Checks(boolean starved, Optional<Problem> snapshotsDenied) {
        public static final Checks NONE = new Checks(false, Optional.empty());
    }

    /// The facts from the journal, which is too expensive to read for a scrape. They affect
    /// messages and remedies, but never which conditions apply.
    ///
    /// @param stopped the members that an operator stopped
    /// @param remedy the operator's next step if `cluster apply` may not repair the cluster
    /// @param clusterId the recorded ID, if no member reports one
    /// @param rolloutOpen whether an upgrade or a downgrade is unfinished
    public record Diagnosis(
            Set<String> stopped,
            Optional<Remedy> remedy,
            Optional<Long> clusterId,
            boolean rolloutOpen) {
        public Diagnosis {
            stopped = Set.copyOf(stopped);
        }
    }

    public ClusterSpec spec() {
        return backups.spec();
    }

    public String name() {
        return spec().name();
    }

    public Instant now() {
        return backups.now();
    }

    public boolean can(Capability wanted) {
        return spec().can(wanted);
    }

    public OutageAdvice advice() {
        return new OutageAdvice(spec(), view);
    }

    public List<MemberStatus> members() {
        return MemberStatus.of(view, diagnosis.stopped());
    }
}
