package dev.quorate.daemon.metrics;

import static dev.quorate.daemon.metrics.ClusterMetrics.seconds;
import static dev.quorate.daemon.metrics.MetricFamily.point;

import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary.Proven;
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

/// What is told of each cluster's protection: how much is proven, what the clock does, drills and
/// objectives.
final class RecoveryMetrics {
    private static final List<String> CLUSTER = List.of("cluster");
    private static final List<String> LEVEL = List.of("cluster", "level");
    private static final List<String> KIND = List.of("cluster", "kind");
    private static final double MILLISECONDS = 1e3;

    static final List<MetricFamily<ClusterSample>> ALL =
            List.of(
                    proven(
                            "quorate_backup_proven_timestamp_seconds",
                            "when the newest snapshot was taken that is proven to this level or"
                                    + " beyond: `stored`, `sound`, `true`, `drilled`; as the store"
                                    + " was when it was last asked",
                            Proven::takenAt),
                    proven(
                            "quorate_verify_last_success_timestamp_seconds",
                            "when a snapshot was last proven to this level or beyond",
                            Proven::verifiedAt),
                    clock(
                            "quorate_backup_schedule_next_timestamp_seconds",
                            "when `snapshot`, `verification`, `retention` or `drill` comes next;"
                                    + " none while it is paused",
                            (schedule, now) ->
                                    schedule.nextAfter(now).map(ClusterMetrics::seconds)),
                    clock(
                            "quorate_backup_schedule_interval_seconds",
                            "from that moment to the one after it",
                            RecoveryMetrics::interval),
                    clock(
                            "quorate_backup_schedule_last_success_timestamp_seconds",
                            "when it last went well; none before it ever did",
                            (schedule, _) ->
                                    schedule.standing()
                                            .good()
                                            .map(good -> seconds(good.endedAt()))),
                    clock(
                            "quorate_backup_schedule_failures",
                            "attempts in a row that failed, 0 after one that went well",
                            (schedule, _) -> Optional.of((double) schedule.standing().failures())),
                    troubles(
                            "quorate_backup_failures_total",
                            "snapshots by the clock that were not taken, are suspect, or found a"
                                    + " damaged member",
                            JobType.SNAPSHOT),
                    troubles(
                            "quorate_verify_failures_total",
                            "verifications by the clock that could not be done, or found damage",
                            JobType.VERIFICATION),
                    new MetricFamily<>(
                            "quorate_backup_last_attempt_timestamp_seconds",
                            Type.GAUGE,
                            CLUSTER,
                            "when a snapshot was last tried by the clock, or taken by anybody",
                            RecoveryMetrics::lastAttempt),
                    drill(
                            "quorate_drill_last_timestamp_seconds",
                            "when the last drill of this manager began",
                            drill -> seconds(drill.at())),
                    drill(
                            "quorate_drill_last_passed",
                            "1 when it passed, 0 when it failed",
                            drill -> drill.problem().isEmpty() ? 1 : 0),
                    ClusterMetrics.gauge(
                            "quorate_drill_last_success_timestamp_seconds",
                            "when the last one began that passed",
                            sight -> sight.kept().drill().flatMap(LatestDrill::passedAt),
                            ClusterMetrics::seconds),
                    new MetricFamily<>(
                            "quorate_drill_duration_seconds",
                            Type.GAUGE,
                            List.of("cluster", "phase"),
                            "the recovery time that the last one measured, as far as it came, in"
                                + " its phases: `fetch`, `rebuild`, `install`, `start`, `verify`",
                            RecoveryMetrics::phases),
                    objective(
                            "quorate_rpo_objective_seconds",
                            "how much of the newest history may be lost, by the specification",
                            ObjectiveSettings::rpo),
                    objective(
                            "quorate_rto_objective_seconds",
                            "how long it may take to bring the cluster back, by the specification",
                            ObjectiveSettings::rto));

    private RecoveryMetrics() {}

    /// What a schedule says at a moment, if it says anything.
    private interface Reading {
        Optional<Double> of(Schedule schedule, Instant now);
    }

    private static MetricFamily<ClusterSample> proven(
            String name, String meaning, Function<Proven, Instant> moment) {
        return new MetricFamily<>(
                name,
                Type.GAUGE,
                LEVEL,
                meaning,
                sight ->
                        sight.kept().survey().stream()
                                .flatMap(survey -> survey.levels().stream())
                                .map(proven ->
                                        point(
                                                seconds(moment.apply(proven)),
                                                sight.cluster(),
                                                proven.level())));
    }

    private static MetricFamily<ClusterSample> clock(String name, String meaning, Reading reading) {
        return new MetricFamily<>(
                name,
                Type.GAUGE,
                KIND,
                meaning,
                sight ->
                        sight.kept().schedules().stream()
                                .flatMap(schedule ->
                                        reading.of(schedule, sight.kept().at()).stream()
                                                .map(value ->
                                                        point(
                                                                value,
                                                                sight.cluster(),
                                                                schedule.kind().text()))));
    }

    private static MetricFamily<ClusterSample> troubles(String name, String meaning, JobType kind) {
        return new MetricFamily<>(
                name,
                Type.COUNTER,
                CLUSTER,
                meaning,
                sight ->
                        schedule(sight, kind).stream()
                                .map(schedule ->
                                        point(
                                                (double) schedule.standing().troubles(),
                                                sight.cluster())));
    }

    private static Optional<Schedule> schedule(ClusterSample sight, JobType kind) {
        return sight.kept().schedules().stream()
                .filter(schedule -> schedule.kind() == kind)
                .findFirst();
    }

    private static Stream<Point> lastAttempt(ClusterSample sight) {
        return Stream.of(
                schedule(sight, JobType.SNAPSHOT)
                        .flatMap(schedule -> schedule.standing().lastTried()),
                sight.backup().map(LatestBackup::takenAt))
                .flatMap(Optional::stream)
                .max(Comparator.naturalOrder())
                .map(at -> point(seconds(at), sight.cluster()))
                .stream();
    }

    private static Stream<Point> phases(ClusterSample sight) {
        return sight.kept().drill().stream()
                .flatMap(drill -> new TreeMap<>(drill.phases()).entrySet().stream())
                .map(phase ->
                        point(phase.getValue() / MILLISECONDS, sight.cluster(), phase.getKey()));
    }

    private static Optional<Double> interval(Schedule schedule, Instant now) {
        return schedule.nextAfter(now)
                .flatMap(next ->
                        schedule.nextAfter(next)
                                .map(after -> (double) Duration.between(next, after).toSeconds()));
    }

    private static MetricFamily<ClusterSample> drill(
            String name, String meaning, ToDoubleFunction<LatestDrill> value) {
        return ClusterMetrics.gauge(name, meaning, sight -> sight.kept().drill(), value);
    }

    private static MetricFamily<ClusterSample> objective(
            String name, String meaning, Function<ObjectiveSettings, Optional<Duration>> wanted) {
        return new MetricFamily<>(
                name,
                Type.GAUGE,
                CLUSTER,
                meaning,
                sight ->
                        sight.look().stream()
                                .flatMap(look -> wanted.apply(look.spec().objectives()).stream())
                                .<Point>map(duration ->
                                        point((double) duration.toSeconds(), sight.cluster())));
    }
}
