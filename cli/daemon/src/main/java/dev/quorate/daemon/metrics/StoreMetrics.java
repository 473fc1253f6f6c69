package dev.quorate.daemon.metrics;

import static dev.quorate.daemon.metrics.ClusterMetrics.gauge;

import dev.quorate.app.automation.StoreProbeResult;
import dev.quorate.app.status.RecoveryStatus;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.RepositorySummary.Window;

import java.util.List;
import java.util.Optional;

/// Defines the metrics for the backup store and the recovery window.
final class StoreMetrics {
    private static final double MILLISECONDS = 1e3;

    static final List<MetricFamily<ClusterSample>> ALL =
            List.of(
                    gauge(
                            "quorate_repo_up",
                            "1 if the backup store is reachable; probed every 15 seconds",
                            sample -> sample.stored().store(),
                            probe -> probe.reachable() ? 1 : 0),
                    gauge(
                            "quorate_clock_skew_seconds",
                            "Offset of the local clock from the S3 server's clock, positive if"
                                    + " ahead; 0 within one second",
                            sample -> sample.stored().store().flatMap(StoreProbeResult::clockAhead),
                            ahead -> ahead.toMillis() / MILLISECONDS),
                    gauge(
                            "quorate_repo_bytes",
                            "Size of the cluster's snapshots and archive in the backup store",
                            sample -> sample.stored().summary().map(RepositorySummary::storedBytes),
                            bytes -> bytes),
                    gauge(
                            "quorate_secondary_lag_seconds",
                            "Time since the secondary store last had everything in the backup"
                                    + " store; absent without a secondary store",
                            sample -> sample.stored().recovery().flatMap(RecoveryStatus::secondary),
                            secondary -> secondary.lagSeconds().toMillis() / MILLISECONDS),
                    gauge(
                            "quorate_recovery_window_start_timestamp_seconds",
                            "Oldest point in time of the current recovery window",
                            sample -> window(sample).map(Window::start),
                            ClusterMetrics::seconds),
                    gauge(
                            "quorate_recovery_window_end_timestamp_seconds",
                            "Newest point in time that can be restored",
                            sample -> sample.stored().recovery().flatMap(RecoveryStatus::windowEnd),
                            ClusterMetrics::seconds),
                    gauge(
                            "quorate_archive_gaps",
                            "Number of gaps in the archive, excluding those left by retention",
                            StoreMetrics::window,
                            window ->
                                    window.gaps().stream().filter(gap -> !gap.intended()).count()),
                    gauge(
                            "quorate_archive_gap_revisions",
                            "Number of revisions in those gaps",
                            StoreMetrics::window,
                            Window::missingRevisions),
                    gauge(
                            "quorate_rto_estimate_seconds",
                            "Estimated time to restore the latest revision, based on earlier"
                                    + " restores and drills; absent before the first one",
                            sample ->
                                    sample.stored()
                                            .summary()
                                            .flatMap(RepositorySummary::restoreMillis),
                            millis -> millis / MILLISECONDS));

    private StoreMetrics() {}

    private static Optional<Window> window(ClusterSample sample) {
        return sample.stored().summary().flatMap(RepositorySummary::window);
    }
}
