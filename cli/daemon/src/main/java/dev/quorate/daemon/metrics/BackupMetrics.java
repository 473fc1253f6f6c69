package dev.quorate.daemon.metrics;

import dev.quorate.app.automation.StoreProbeResult;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;

import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;

/// Defines the metrics for RPO, the backup store, scheduled jobs and drills.
record BackupMetrics(ClusterSample sample, Series series) {
    void collect() {
        var stored = sample.stored();
        stored.recovery().ifPresent(this::recovery);
        stored.summary().ifPresent(this::repository);
        stored.drill().ifPresent(this::drill);
        stored.schedules().forEach(this::schedule);
        series.gauge(
                "quorate_store_up",
                "1 if the backup store is reachable; probed every 30 seconds",
                stored.store().map(StoreProbeResult::reachable));
        series.gauge(
                "quorate_store_clock_skew_seconds",
                "Offset of the local clock from the backup store's clock, positive if ahead; 0"
                        + " within one second",
                stored.store().flatMap(StoreProbeResult::clockAhead));
        var scheduled =
                stored.schedules().stream()
                        .filter(schedule -> schedule.kind() == JobType.SNAPSHOT)
                        .flatMap(schedule -> schedule.status().lastTried().stream());
        series.gauge(
                "quorate_backup_last_attempt_timestamp_seconds",
                "Time of the last scheduled snapshot attempt or manual snapshot",
                Stream.concat(scheduled, sample.backup().map(LatestBackup::takenAt).stream())
                        .max(Comparator.naturalOrder()));
        var objectives = stored.recovery().map(recovery -> recovery.spec().objectives());
        series.gauge(
                "quorate_rpo_objective_seconds",
                "RPO objective in the spec",
                objectives.flatMap(ObjectiveSettings::rpo).map(Duration::toSeconds));
        series.gauge(
                "quorate_rto_objective_seconds",
                "RTO objective in the spec",
                objectives.flatMap(ObjectiveSettings::rto).map(Duration::toSeconds));
    }

    private void recovery(BackupStatus recovery) {
        series.gauge(
                "quorate_rpo_seconds",
                "Current RPO: how far back writes would be lost if the cluster were lost now; the"
                        + " same value as in `cluster status`",
                recovery.rpo());
        series.gauge(
                "quorate_secondary_lag_seconds",
                "Time since the secondary store last had everything in the backup store; absent"
                        + " without a secondary store",
                recovery.secondary().map(secondary -> secondary.lagSeconds()));
        series.gauge(
                "quorate_recovery_window_end_timestamp_seconds",
                "Newest point in time that can be restored",
                recovery.windowEnd());
    }

    private void repository(RepositorySummary summary) {
        series.gauge(
                "quorate_store_size_bytes",
                "Size of the cluster's snapshots and archive in the backup store",
                summary.storedBytes());
        series.gauge(
                "quorate_rto_estimate_seconds",
                "Estimated time to restore the latest revision, based on earlier restores and"
                        + " drills; absent before the first one",
                summary.restoreMillis().map(Duration::ofMillis));
        if (!summary.window().ranges().isEmpty()) {
            window(summary.window());
        }
        for (var level : summary.levels()) {
            var own = series.with("level", level.level());
            own.gauge(
                    "quorate_backup_verified_timestamp_seconds",
                    "Creation time of the newest snapshot verified to at least this level"
                            + " (`checksum`, `structure`, `hashkv`, `restored`), as of the last"
                            + " repository scan",
                    level.takenAt());
            own.gauge(
                    "quorate_verification_last_success_timestamp_seconds",
                    "Time at which a snapshot was last verified to at least this level",
                    level.verifiedAt());
        }
    }

    private void window(RecoveryWindow window) {
        series.gauge(
                "quorate_recovery_window_start_timestamp_seconds",
                "Oldest point in time after the last gap; includes the lineages before a restore or"
                        + " a rollback",
                window.start());
        series.gauge(
                "quorate_archive_gaps",
                "Number of gaps in the archive, excluding those left by retention",
                window.gaps().size());
        series.gauge(
                "quorate_archive_gap_revisions",
                "Number of revisions in those gaps",
                window.gaps().stream().mapToLong(gap -> gap.revisions().count()).sum());
    }

    private void schedule(Schedule schedule) {
        var own = series.with("kind", schedule.kind().text());
        var status = schedule.status();
        var next = schedule.nextAfter(sample.stored().at());
        own.gauge(
                "quorate_backup_schedule_next_timestamp_seconds",
                "Time of the job's next run (`snapshot`, `verification`, `retention`, `drill`);"
                        + " absent while the schedule is paused",
                next);
        own.gauge(
                "quorate_backup_schedule_interval_seconds",
                "Interval between the job's next two runs",
                next.flatMap(schedule::nextAfter)
                        .map(after -> Duration.between(next.orElseThrow(), after).toSeconds()));
        own.gauge(
                "quorate_backup_schedule_last_success_timestamp_seconds",
                "Time of the job's last successful run",
                status.lastSuccess().map(run -> run.endedAt()));
        own.gauge(
                "quorate_backup_schedule_overdue_timestamp_seconds",
                "Time at which the job has missed two runs in a row; absent while the schedule is"
                        + " paused, and before its first success",
                schedule.overdueAt());
        own.gauge(
                "quorate_backup_schedule_consecutive_failures",
                "Failed attempts since the job's last successful run",
                status.failures());
        if (schedule.kind() == JobType.SNAPSHOT) {
            series.counter(
                    "quorate_backup_failures_total",
                    "Scheduled snapshots that failed, were suspect or found a corrupt member",
                    status.totalProblems());
        } else if (schedule.kind() == JobType.VERIFICATION) {
            series.counter(
                    "quorate_verification_failures_total",
                    "Scheduled verifications that failed or found corruption",
                    status.totalProblems());
        }
    }

    private void drill(LatestDrill drill) {
        series.gauge(
                "quorate_drill_last_attempt_timestamp_seconds",
                "Start time of the last drill",
                drill.at());
        series.gauge(
                "quorate_drill_last_passed",
                "1 if the last drill passed, 0 if it failed",
                drill.problem().isEmpty());
        series.gauge(
                "quorate_drill_last_success_timestamp_seconds",
                "Start time of the last drill that passed",
                drill.passedAt());
        for (var phase : drill.phases().entrySet()) {
            series.with("phase", phase.getKey())
                    .gauge(
                            "quorate_drill_last_duration_seconds",
                            "Duration of each phase of the last drill (`fetch`, `rebuild`,"
                                    + " `install`, `start`, `verify`)",
                            Duration.ofMillis(phase.getValue()));
        }
    }
}
