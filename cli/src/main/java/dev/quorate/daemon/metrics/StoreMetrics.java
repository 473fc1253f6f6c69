package dev.quorate.daemon.metrics;

import static dev.quorate.daemon.metrics.ClusterMetrics.gauge;

import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.RepositorySummary.Window;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// What is told of each cluster's store: whether it answers, and what could be brought back from it
/// when it was last looked through.
final class StoreMetrics {
    private static final double MILLISECONDS = 1e3;

    static final List<MetricFamily<ClusterSample>> ALL =
            List.of(
                    gauge(
                            "quorate_repo_up",
                            "1 while the cluster's store answers, 0 while it does not; it is asked"
                                    + " once a minute",
                            sight -> sight.kept().store(),
                            answer -> answer.answered() ? 1 : 0),
                    gauge(
                            "quorate_clock_skew_seconds",
                            "how far this machine's clock is ahead of that of the cluster's S3"
                                    + " store, negative when behind; 0 while they agree to the"
                                    + " second",
                            sight -> sight.kept().store().flatMap(StoreProbeResult::clockAhead),
                            ahead -> ahead.toMillis() / MILLISECONDS),
                    gauge(
                            "quorate_repo_bytes",
                            "what snapshots and archive of the cluster take in the store",
                            sight -> sight.kept().survey().map(RepositorySummary::storedBytes),
                            bytes -> bytes),
                    gauge(
                            "quorate_restore_window_start_timestamp_seconds",
                            "the oldest moment from which on the cluster can be brought back",
                            sight -> window(sight).map(Window::start),
                            ClusterMetrics::seconds),
                    gauge(
                            "quorate_restore_window_end_timestamp_seconds",
                            "the newest such moment",
                            StoreMetrics::windowEnd,
                            ClusterMetrics::seconds),
                    gauge(
                            "quorate_archive_gaps",
                            "stretches of revisions that cannot be brought back, though older ones"
                                    + " can",
                            StoreMetrics::window,
                            window ->
                                    window.gaps().stream().filter(gap -> !gap.intended()).count()),
                    gauge(
                            "quorate_archive_gap_revisions",
                            "revisions that cannot be brought back, though older ones can",
                            StoreMetrics::window,
                            Window::missingRevisions),
                    gauge(
                            "quorate_rto_estimate_seconds",
                            "how long it would take to bring the newest revision back, by what"
                                    + " restores and drills took here; none before there was one",
                            sight ->
                                    sight.kept().survey().flatMap(RepositorySummary::restoreMillis),
                            millis -> millis / MILLISECONDS));

    private StoreMetrics() {}

    private static Optional<Window> window(ClusterSample sight) {
        return sight.kept().survey().flatMap(RepositorySummary::window);
    }

    /// The archive goes on after the store was looked through.
    private static Optional<Instant> windowEnd(ClusterSample sight) {
        return window(sight)
                .map(Window::end)
                .map(end ->
                        sight.archive()
                                .flatMap(ArchiverStatus::currentAsOf)
                                .filter(current -> current.isAfter(end))
                                .orElse(end));
    }
}
