package dev.quorate.daemon.metrics;

import static dev.quorate.daemon.metrics.ClusterMetrics.seconds;
import static dev.quorate.daemon.metrics.MetricFamily.point;

import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary.LevelSummary;
import dev.quorate.daemon.metrics.MetricFamily.Point;
import dev.quorate.daemon.metrics.MetricFamily.Type;
import dev.quorate.manager.spec.ClusterSpec.ObjectiveSettings;
import dev.quorate.restore.drill.LatestDrill;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/// Defines the metrics for RPO, verification, scheduled jobs and drills.
final class RecoveryMetrics {
    private static final List<String> CLUSTER = List.of("cluster");
    private static final List<String> LEVEL = List.of("cluster", "level");
    private static final List<String> KIND = List.of("cluster", "kind");
    private static final double MILLISECONDS = 1e3;

    static final List<MetricFamily<ClusterSample>> ALL =
            List.of(
                    ClusterMetrics.gauge(
                            "quorate_rpo_seconds",
                            "Current RPO: how far back writes would be lost if the cluster were"
                                    + " lost now; the same value as in `cluster status`",
                            sample -> sample.stored().recovery(),
                            recovery -> recovery.rpo().toMillis() / MILLISECONDS),
                    verified(
                            "quorate_backup_verified_timestamp_seconds",
                            "Creation time of the newest snapshot verified to at least this level"
                                + " (`checksum`, `structure`, `hashkv`, `restored`), as of the last"
                                + " repository scan",
                            LevelSummary::takenAt),
                    verified(
                            "quorate_verify_last_success_timestamp_seconds",
                            "Time at which a snapshot was last verified to at least this level",
                            LevelSummary::verifiedAt),
                    perJob(
                            "quorate_backup_schedule_next_timestamp_seconds",
                            "Time of the job's next run (`snapshot`, `verification`, `retention`,"
                                    + " `drill`); absent while the schedule is paused",
                            (schedule, now) ->
                                    schedule.nextAfter(now).map(ClusterMetrics::seconds)),
                    perJob(
                            "quorate_backup_schedule_interval_seconds",
                            "Interval between the job's next two runs",
                            RecoveryMetrics::interval),
                    perJob(
                            "quorate_backup_schedule_last_success_timestamp_seconds",
                            "Time of the job's last successful run",
                            (schedule, _) ->
                                    schedule.status()
                                            .lastSuccess()
                                            .map(good -> seconds(good.endedAt()))),
                    perJob(
                            "quorate_backup_schedule_consecutive_failures",
                            "Failed attempts since the job's last successful run",
                            (schedule, _) -> Optional.of((double) schedule.status().failures())),
                    failures(
                            "quorate_backup_failures_total",
                            "Scheduled snapshots that failed, were suspect or found a corrupt"
                                    + " member",
                            JobType.SNAPSHOT),
                    failures(
                            "quorate_verify_failures_total",
                            "Scheduled verifications that failed or found corruption",
                            JobType.VERIFICATION),
                    new MetricFamily<>(
                            "quorate_backup_last_attempt_timestamp_seconds",
                            Type.GAUGE,
                            CLUSTER,
                            "Time of the last scheduled snapshot attempt or manual snapshot",
                            RecoveryMetrics::lastAttempt),
                    drill(
                            "quorate_drill_last_timestamp_seconds",
                            "Start time of the last drill run from this state directory",
                            drill -> seconds(drill.at())),
                    drill(
                            "quorate_drill_last_passed",
                            "1 if the last drill passed, 0 if it failed",
                            drill -> drill.problem().isEmpty() ? 1 : 0),
                    ClusterMetrics.gauge(
                            "quorate_drill_last_success_timestamp_seconds",
                            "Start time of the last drill that passed",
                            sample -> sample.stored().drill().flatMap(LatestDrill::passedAt),
                            ClusterMetrics::seconds),
                    new MetricFamily<>(
                            "quorate_drill_duration_seconds",
                            Type.GAUGE,
                            List.of("cluster", "phase"),
                            "Duration of each phase of the last drill (`fetch`, `rebuild`,"
                                    + " `install`, `start`, `verify`)",
                            RecoveryMetrics::phases),
                    objective(
                            "quorate_rpo_objective_seconds",
                            "RPO objective in the spec",
                            ObjectiveSettings::rpo),
                    objective(
                            "quorate_rto_objective_seconds",
                            "RTO objective in the spec",
                            ObjectiveSettings::rto));

    private RecoveryMetrics() {}

    /// Reads one value from a schedule, if it has that value.
    private interface Reading {
        Optional<Double> of(Schedule schedule, Instant now);
    }

    private static MetricFamily<ClusterSample> verified(
            String name, String help, Function<LevelSummary, Instant> time) {
        return new MetricFamily<>(
                name,
                Type.GAUGE,
                LEVEL,
                help,
                sample ->
                        sample.stored().summary().stream()
                                .flatMap(summary -> summary.levels().stream())
                                .map(entry ->
                                        point(
                                                seconds(time.apply(entry)),
                                                sample.cluster(),
                                                entry.level())));
    }

    private static MetricFamily<ClusterSample> perJob(String name, String help, Reading reading) {
        return new MetricFamily<>(
                name,
                Type.GAUGE,
                KIND,
                help,
                sample ->
                        sample.stored().schedules().stream()
                                .flatMap(schedule ->
                                        reading.of(schedule, sample.stored().at()).stream()
                                                .map(value ->
                                                        point(
                                                                value,
                                                                sample.cluster(),
                                                                schedule.kind().text()))));
    }

    private static MetricFamily<ClusterSample> failures(String name, String help, JobType kind) {
        return new MetricFamily<>(
                name,
                Type.COUNTER,
                CLUSTER,
                help,
                sample ->
                        schedule(sample, kind).stream()
                                .map(schedule ->
                                        point(
                                                (double) schedule.status().totalProblems(),
                                                sample.cluster())));
    }

    private static Optional<Schedule> schedule(ClusterSample sample, JobType kind) {
        return sample.stored().schedules().stream()
                .filter(schedule -> schedule.kind() == kind)
                .findFirst();
    }

    private static Stream<Point> lastAttempt(ClusterSample sample) {
        return Stream.of(
                schedule(sample, JobType.SNAPSHOT)
                        .flatMap(schedule -> schedule.status().lastTried()),
                sample.backup().map(LatestBackup::takenAt))
                .flatMap(Optional::stream)
                .max(Comparator.naturalOrder())
                .map(at -> point(seconds(at), sample.cluster()))
                .stream();
    }

    private static Stream<Point> phases(ClusterSample sample) {
        return sample.stored().drill().stream()
                .flatMap(drill -> new TreeMap<>(drill.phases()).entrySet().stream())
                .map(phase ->
                        point(phase.getValue() / MILLISECONDS, sample.cluster(), phase.getKey()));
    }

    private static Optional<Double> interval(Schedule schedule, Instant now) {
        return schedule.nextAfter(now)
                .flatMap(next ->
                        schedule.nextAfter(next)
                                .map(after -> (double) Duration.between(next, after).toSeconds()));
    }

    private static MetricFamily<ClusterSample> drill(
            String name, String help, ToDoubleFunction<LatestDrill> value) {
        return ClusterMetrics.gauge(name, help, sample -> sample.stored().drill(), value);
    }

    private static MetricFamily<ClusterSample> objective(
            String name, String help, Function<ObjectiveSettings, Optional<Duration>> objective) {
        return new MetricFamily<>(
                name,
                Type.GAUGE,
                CLUSTER,
                help,
                sample ->
                        sample.probe().stream()
                                .flatMap(probe ->
                                        objective.apply(probe.spec().objectives()).stream())
                                .<Point>map(duration ->
                                        point((double) duration.toSeconds(), sample.cluster())));
    }
}
