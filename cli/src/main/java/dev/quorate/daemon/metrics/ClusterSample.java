package dev.quorate.daemon.metrics;

import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.restore.drill.LatestDrill;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// All that is known of one cluster when somebody asks for numbers.
///
/// @param look the last one; empty until there was one
/// @param decision the last one; empty until there was one
/// @param decisions how often it came to each kind
/// @param roundsFailed how often something kept a round from being done
/// @param operations of its journal, oldest first
/// @param certificates that can be used, as they were a few minutes ago
/// @param backup the last that this manager took
/// @param archive empty while this process does not archive it
record ClusterSample(
        String cluster,
        Optional<Look> look,
        DurationHistogram.Counts looks,
        Optional<ReconcileStatus> decision,
        Map<String, Long> decisions,
        long roundsFailed,
        List<Operation> operations,
        List<CertificateStatus.Usable> certificates,
        Optional<LatestBackup> backup,
        Optional<ArchiverStatus> archive,
        Kept kept) {
    /// What its records tell of its protection.
    ///
    /// @param at when they were read
    /// @param orders what persons told the daemon to leave alone
    /// @param store what it answered when it was last asked
    record Kept(
            Instant at,
            Optional<RepositorySummary> survey,
            List<Schedule> schedules,
            Optional<LatestDrill> drill,
            Optional<Suspensions> orders,
            Optional<StoreProbeResult> store) {}

    record Look(ClusterSpec spec, ClusterView view) {}
}
