package dev.quorate.daemon.metrics;

import static dev.quorate.daemon.metrics.ClusterMetrics.seconds;
import static dev.quorate.daemon.metrics.MetricFamily.point;

import dev.quorate.daemon.metrics.MetricFamily.Type;

import java.util.List;
import java.util.stream.Stream;

/// Defines the metrics of the daemon process.
final class DaemonMetrics {
    private static final double SECOND_NANOS = 1e9;

    static final List<MetricFamily<DaemonSample>> ALL =
            List.of(
                    new MetricFamily<>(
                            "quorate_build_info",
                            Type.GAUGE,
                            List.of("version", "java"),
                            "Always 1; the labels carry the Quorate and Java versions",
                            sample ->
                                    Stream.of(
                                            point(
                                                    1,
                                                    sample.version(),
                                                    Runtime.version().toString()))),
                    new MetricFamily<>(
                            "quorate_daemon_leader",
                            Type.GAUGE,
                            List.of(),
                            "1 if this daemon is active, 0 if it is on standby",
                            sample -> Stream.of(point(sample.active()))),
                    new MetricFamily<>(
                            "quorate_daemon_clusters",
                            Type.GAUGE,
                            List.of(),
                            "Number of clusters that this daemon monitors",
                            sample -> Stream.of(point(sample.clusters()))),
                    new MetricFamily<>(
                            "quorate_daemon_heartbeat_timestamp_seconds",
                            Type.GAUGE,
                            List.of(),
                            "Time of the last iteration of the main loop, which runs twice a"
                                    + " second",
                            sample -> Stream.of(point(seconds(sample.heartbeatAt())))),
                    new MetricFamily<>(
                            "quorate_notifications_queued",
                            Type.GAUGE,
                            List.of("channel"),
                            "Number of notifications that the channel has not accepted",
                            sample ->
                                    sample.queueLengths().entrySet().stream()
                                            .map(each -> point(each.getValue(), each.getKey()))),
                    new MetricFamily<>(
                            "process_cpu_seconds_total",
                            Type.COUNTER,
                            List.of(),
                            "Total user and system CPU time",
                            sample ->
                                    Stream.of(
                                            point(
                                                    sample.process().processor().toNanos()
                                                            / SECOND_NANOS))),
                    new MetricFamily<>(
                            "process_resident_memory_bytes",
                            Type.GAUGE,
                            List.of(),
                            "Resident memory size",
                            sample ->
                                    sample.process().residentBytes().stream()
                                            .mapToObj(MetricFamily::point)),
                    new MetricFamily<>(
                            "process_open_fds",
                            Type.GAUGE,
                            List.of(),
                            "Number of open file descriptors",
                            sample ->
                                    sample.process().openFiles().stream()
                                            .mapToObj(MetricFamily::point)),
                    new MetricFamily<>(
                            "process_start_time_seconds",
                            Type.GAUGE,
                            List.of(),
                            "Start time of the process",
                            sample -> Stream.of(point(seconds(sample.process().startedAt())))));

    private DaemonMetrics() {}
}
