package dev.quorate.daemon.metrics;

import static dev.quorate.daemon.metrics.ClusterMetrics.seconds;
import static dev.quorate.daemon.metrics.MetricFamily.point;

import dev.quorate.daemon.metrics.MetricFamily.Type;

import java.util.List;
import java.util.stream.Stream;

/// What is told of the daemon itself.
final class DaemonMetrics {
    private static final double SECOND_NANOS = 1e9;

    static final List<MetricFamily<DaemonSample>> ALL =
            List.of(
                    new MetricFamily<>(
                            "quorate_build_info",
                            Type.GAUGE,
                            List.of("version", "java"),
                            "always 1; which Quorate on which Java",
                            sight ->
                                    Stream.of(
                                            point(
                                                    1,
                                                    sight.version(),
                                                    Runtime.version().toString()))),
                    new MetricFamily<>(
                            "quorate_daemon_leader",
                            Type.GAUGE,
                            List.of(),
                            "1 while this daemon watches, 0 while it stands by for another on the"
                                    + " same home",
                            sight -> Stream.of(point(sight.watching()))),
                    new MetricFamily<>(
                            "quorate_daemon_clusters",
                            Type.GAUGE,
                            List.of(),
                            "clusters that it watches",
                            sight -> Stream.of(point(sight.clusters()))),
                    new MetricFamily<>(
                            "quorate_daemon_turn_timestamp_seconds",
                            Type.GAUGE,
                            List.of(),
                            "when its main loop last turned: twice a second",
                            sight -> Stream.of(point(seconds(sight.turnedAt())))),
                    new MetricFamily<>(
                            "process_cpu_seconds_total",
                            Type.COUNTER,
                            List.of(),
                            "processor time of this process, user and system",
                            sight ->
                                    Stream.of(
                                            point(
                                                    sight.process().processor().toNanos()
                                                            / SECOND_NANOS))),
                    new MetricFamily<>(
                            "process_resident_memory_bytes",
                            Type.GAUGE,
                            List.of(),
                            "memory of this process that is in use",
                            sight ->
                                    sight.process().residentBytes().stream()
                                            .mapToObj(MetricFamily::point)),
                    new MetricFamily<>(
                            "process_open_fds",
                            Type.GAUGE,
                            List.of(),
                            "its open files and connections",
                            sight ->
                                    sight.process().openFiles().stream()
                                            .mapToObj(MetricFamily::point)),
                    new MetricFamily<>(
                            "process_start_time_seconds",
                            Type.GAUGE,
                            List.of(),
                            "when it was started",
                            sight -> Stream.of(point(seconds(sight.process().startedAt())))));

    private DaemonMetrics() {}
}
