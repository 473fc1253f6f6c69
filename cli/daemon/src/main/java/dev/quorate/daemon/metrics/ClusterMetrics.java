package dev.quorate.daemon.metrics;

import static dev.quorate.daemon.metrics.MetricFamily.point;

import dev.quorate.app.status.Condition;
import dev.quorate.app.status.Health;
import dev.quorate.daemon.metrics.ClusterSample.Probe;
import dev.quorate.daemon.metrics.MetricFamily.Buckets;
import dev.quorate.daemon.metrics.MetricFamily.Point;
import dev.quorate.daemon.metrics.MetricFamily.Type;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ReconcileStatus;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/// Defines the metrics for health, members and the daemon's decisions.
final class ClusterMetrics {
    private static final List<String> CLUSTER = List.of("cluster");
    private static final List<String> MEMBER = List.of("cluster", "member");
    private static final double MILLISECONDS = 1e3;

    static final List<MetricFamily<ClusterSample>> ALL =
            List.of(
                    new MetricFamily<>(
                            "quorate_cluster_health",
                            Type.GAUGE,
                            List.of("cluster", "health"),
                            "1 for the verdict of `cluster status` (`healthy`, `degraded`,"
                                    + " `critical`, `unknown`), 0 for the others",
                            ClusterMetrics::health),
                    new MetricFamily<>(
                            "quorate_cluster_condition",
                            Type.GAUGE,
                            List.of("cluster", "type", "severity"),
                            "1 if the cluster has a condition of this type, otherwise 0",
                            ClusterMetrics::conditions),
                    gauge(
                            "quorate_cluster_up",
                            "1 if at least one member responds",
                            probe -> probe.view().answers().isEmpty() ? 0 : 1),
                    gauge(
                            "quorate_cluster_has_quorum",
                            "1 if a majority of voters serve linearizable reads",
                            probe -> probe.view().quorum().held() ? 1 : 0),
                    gauge(
                            "quorate_cluster_has_leader",
                            "1 if the healthy voters agree on a leader",
                            probe -> probe.view().leader().isPresent() ? 1 : 0),
                    gauge(
                            "quorate_cluster_failure_tolerance",
                            "Number of voters that can fail without loss of quorum; negative if"
                                + " quorum is lost; omitted if a voter of an external cluster has"
                                + " never been reachable",
                            sample ->
                                    sample.probe().filter(probe -> !probe.view().partlyObserved()),
                            probe -> probe.view().quorum().faultTolerance()),
                    gauge(
                            "quorate_cluster_members_desired",
                            "Number of voters in the spec of a managed cluster",
                            ClusterMetrics::managed,
                            ManagedSpec::members),
                    new MetricFamily<>(
                            "quorate_cluster_members",
                            Type.GAUGE,
                            List.of("cluster", "role", "state"),
                            "Number of members by role (`voter`, `learner`) and state (`healthy`,"
                                + " `learning`, `unresponsive`, `unstarted`, `crashed`, `corrupt`,"
                                + " `lost`, `unknown`); zero counts are omitted",
                            ClusterMetrics::members),
                    gauge(
                            "quorate_cluster_revision",
                            "Highest revision reported by any member; 0 if none responds",
                            probe -> probe.view().revision()),
                    gauge(
                            "quorate_cluster_db_quota_bytes",
                            "Database size at which a managed cluster rejects writes",
                            ClusterMetrics::managed,
                            spec -> spec.etcd().quotaBytes()),
                    gauge(
                            "quorate_cluster_probe_timestamp_seconds",
                            "Time of the last completed probe",
                            probe -> seconds(probe.view().at())),
                    new MetricFamily<>(
                            "quorate_cluster_probe_duration_seconds",
                            Type.HISTOGRAM,
                            CLUSTER,
                            "Time taken to probe all hosts and members",
                            sample -> Stream.of(new Buckets(of(sample), sample.probeDurations()))),
                    new MetricFamily<>(
                            "quorate_reconcile_errors_total",
                            Type.COUNTER,
                            CLUSTER,
                            "Reconcile passes that failed",
                            sample ->
                                    Stream.of(
                                            point(
                                                    (double) sample.reconcileErrors(),
                                                    sample.cluster()))),
                    member(
                            "quorate_member_healthy",
                            "1 if the member serves linearizable reads; omitted for a member of an"
                                    + " external cluster that has never been reachable",
                            (probe, member) ->
                                    probe.spec().external().isPresent()
                                                    && member.state() == MemberView.State.UNKNOWN
                                            ? Stream.empty()
                                            : Stream.of(member.healthy() ? 1.0 : 0.0)),
                    member(
                            "quorate_member_raft_lag_entries",
                            "Applied Raft entries by which the member trails the most advanced"
                                    + " voter",
                            (probe, member) ->
                                    reported(
                                            member,
                                            answer ->
                                                    Math.max(
                                                            0,
                                                            probe.view().appliedIndexMax()
                                                                    - answer.appliedIndex()))),
                    member(
                            "quorate_member_db_size_bytes",
                            "Size of the member's database file",
                            (_, member) -> reported(member, Answered::dbSize)),
                    member(
                            "quorate_member_db_size_in_use_bytes",
                            "Part of the database file that is in use; defragmentation reclaims the"
                                    + " rest",
                            (_, member) -> reported(member, Answered::dbSizeInUse)),
                    new MetricFamily<>(
                            "quorate_member_alarm",
                            Type.GAUGE,
                            List.of("cluster", "member", "alarm"),
                            "1 for each active etcd alarm (`NOSPACE`, `CORRUPT`); `member` is `all`"
                                    + " if the alarm names no member",
                            ClusterMetrics::alarms),
                    new MetricFamily<>(
                            "quorate_reconcile_decision",
                            Type.GAUGE,
                            List.of("cluster", "kind"),
                            "1 for the daemon's current decision (`healthy`, `acting`, `waiting`,"
                                    + " `refused`), 0 for the others",
                            sample ->
                                    decision(
                                            sample,
                                            status ->
                                                    ClusterCollector.KINDS.stream()
                                                            .map(kind ->
                                                                    point(
                                                                            kind.equals(
                                                                                    status.kind()),
                                                                            sample.cluster(),
                                                                            kind)))),
                    new MetricFamily<>(
                            "quorate_reconcile_decision_timestamp_seconds",
                            Type.GAUGE,
                            CLUSTER,
                            "Time at which the current decision was made",
                            sample ->
                                    decision(
                                            sample,
                                            status ->
                                                    Stream.of(
                                                            point(
                                                                    seconds(status.since()),
                                                                    sample.cluster())))),
                    new MetricFamily<>(
                            "quorate_reconcile_decisions_total",
                            Type.COUNTER,
                            List.of("cluster", "kind"),
                            "Decisions made by this daemon",
                            ClusterMetrics::decisions),
                    gauge(
                            "quorate_auto_repair_enabled",
                            "1 if automatic repair is enabled, 0 after `cluster pause`",
                            sample ->
                                    sample.stored()
                                            .suspensions()
                                            .filter(_ -> sample.probe().equals(managed(sample))),
                            suspensions -> suspensions.pause().isEmpty() ? 1 : 0),
                    new MetricFamily<>(
                            "quorate_auto_repair_blocked",
                            Type.GAUGE,
                            List.of("cluster", "reason"),
                            "1 for each reason why the daemon refuses a repair, such as"
                                    + " `QUORUM_LOST`, `PAUSED` or `STOPPED`",
                            sample ->
                                    decision(
                                            sample,
                                            status ->
                                                    status.all()
                                                            .map(ReconcileStatus::code)
                                                            .filter(code -> !code.isEmpty())
                                                            .distinct()
                                                            .map(code ->
                                                                    point(
                                                                            1,
                                                                            sample.cluster(),
                                                                            code)))));

    private ClusterMetrics() {}

    private static Optional<ManagedSpec> managed(ClusterSample sample) {
        return sample.probe().flatMap(probe -> probe.spec().managed());
    }

    static double seconds(Instant at) {
        return at.toEpochMilli() / MILLISECONDS;
    }

    private static Stream<Point> health(ClusterSample sample) {
        return sample.conditions().map(Health::of).stream()
                .flatMap(verdict ->
                        Stream.of(Health.values())
                                .map(health ->
                                        point(
                                                health == verdict,
                                                sample.cluster(),
                                                health.name().toLowerCase(Locale.ROOT))));
    }

    private static Stream<Point> conditions(ClusterSample sample) {
        return sample.conditions().stream()
                .flatMap(conditions ->
                        Stream.of(Condition.Type.values())
                                .map(type ->
                                        point(
                                                conditions.stream()
                                                        .anyMatch(condition ->
                                                                condition.type() == type),
                                                sample.cluster(),
                                                type.text(),
                                                type.severity().text())));
    }

    private static List<String> of(ClusterSample sample) {
        return List.of(sample.cluster());
    }

    private static MetricFamily<ClusterSample> gauge(
            String name, String help, ToDoubleFunction<Probe> value) {
        return gauge(name, help, ClusterSample::probe, value);
    }

    /// Defines a gauge with one series for each cluster for which `part` is known.
    static <P> MetricFamily<ClusterSample> gauge(
            String name,
            String help,
            Function<ClusterSample, Optional<P>> part,
            ToDoubleFunction<P> value) {
        return new MetricFamily<>(
                name,
                Type.GAUGE,
                CLUSTER,
                help,
                sample ->
                        part.apply(sample).stream()
                                .map(known -> point(value.applyAsDouble(known), sample.cluster())));
    }

    private static MetricFamily<ClusterSample> member(
            String name, String help, BiFunction<Probe, MemberView, Stream<Double>> value) {
        return new MetricFamily<>(
                name,
                Type.GAUGE,
                MEMBER,
                help,
                sample -> sample.probe().stream().flatMap(probe -> ofEach(probe, sample, value)));
    }

    private static Stream<Point> ofEach(
            Probe probe,
            ClusterSample sample,
            BiFunction<Probe, MemberView, Stream<Double>> value) {
        var view = probe.view();
        return view.members().stream()
                .flatMap(member ->
                        value.apply(probe, member)
                                .map(number ->
                                        point(number, sample.cluster(), label(member, view))));
    }

    /// Returns the member's name, or its ID if the name is not unique, as with members added
    /// outside Quorate. Duplicate series would invalidate the whole scrape.
    private static String label(MemberView member, ClusterView view) {
        var name = member.member().label();
        var namesakes =
                view.members().stream().filter(each -> each.member().label().equals(name)).count();
        return namesakes > 1 ? member.member().id().toString() : name;
    }

    /// Labels the member that raised an alarm. A removed member is known only by its ID.
    private static String alarmSource(ClusterView view, MemberId id) {
        return id.equals(MemberId.NONE)
                ? "all"
                : view.member(id).map(member -> label(member, view)).orElseGet(id::toString);
    }

    private static Stream<Double> reported(MemberView member, ToDoubleFunction<Answered> value) {
        return member.answered().stream().map(value::applyAsDouble);
    }

    private static Stream<Point> members(ClusterSample sample) {
        var counts = new TreeMap<List<String>, Integer>(ClusterMetrics::compare);
        sample.probe()
                .ifPresent(probe ->
                        probe.view()
                                .members()
                                .forEach(member ->
                                        counts.merge(
                                                List.of(
                                                        sample.cluster(),
                                                        member.member().learner()
                                                                ? "learner"
                                                                : "voter",
                                                        member.state()
                                                                .name()
                                                                .toLowerCase(Locale.ROOT)),
                                                1,
                                                Integer::sum)));
        return counts.entrySet().stream()
                .map(entry -> new MetricFamily.Single(entry.getKey(), entry.getValue()));
    }

    private static int compare(List<String> one, List<String> other) {
        return String.join(" ", one).compareTo(String.join(" ", other));
    }

    private static Stream<Point> alarms(ClusterSample sample) {
        return sample.probe().stream()
                .map(Probe::view)
                .flatMap(view ->
                        view.alarms().entrySet().stream()
                                .flatMap(alarm ->
                                        alarm.getValue().stream()
                                                .map(id ->
                                                        point(
                                                                1,
                                                                sample.cluster(),
                                                                alarmSource(view, id),
                                                                alarm.getKey()))));
    }

    private static Stream<Point> decision(
            ClusterSample sample, Function<ReconcileStatus, Stream<Point>> points) {
        return sample.decision().stream().flatMap(points);
    }

    private static Stream<Point> decisions(ClusterSample sample) {
        return sample.decisions().entrySet().stream()
                .map(entry -> point(entry.getValue(), sample.cluster(), entry.getKey()));
    }
}
