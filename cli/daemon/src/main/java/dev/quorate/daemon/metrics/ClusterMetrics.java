package dev.quorate.daemon.metrics;

import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Health;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.Performance;
import dev.quorate.app.status.model.PerformanceReport;
import dev.quorate.daemon.metrics.ClusterSample.Probe;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ReconcileStatus;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Defines the metrics for health, members and the daemon's decisions.
record ClusterMetrics(ClusterSample sample, Series series) {
    void collect() {
        sample.conditions().ifPresent(this::conditions);
        sample.probe().ifPresent(this::cluster);
        sample.decision().ifPresent(this::decision);
        sample.stored()
                .performance()
                .map(PerformanceReport::performance)
                .ifPresent(this::performance);
        series.counter(
                "quorate_reconcile_failures_total",
                "Reconcile passes that failed",
                sample.reconcileErrors());
        for (var kind : sample.decisions().entrySet()) {
            series.with("kind", kind.getKey())
                    .counter(
                            "quorate_reconcile_decisions_total",
                            "Decisions made by this daemon",
                            kind.getValue());
        }
        if (sample.probe().map(probe -> probe.spec().repairsAutomatically()).orElse(true)) {
            series.gauge(
                    "quorate_auto_repair_enabled",
                    "1 if automatic repair is enabled, 0 after `cluster pause`",
                    sample.stored().suspensions().map(all -> all.pause().isEmpty()));
        }
    }

    private void conditions(List<Condition> conditions) {
        for (var health : Health.values()) {
            series.with("health", health.name().toLowerCase(Locale.ROOT))
                    .gauge(
                            "quorate_cluster_health",
                            "1 for the verdict of `cluster status` (`healthy`, `degraded`,"
                                    + " `critical`, `unknown`), 0 for the others",
                            health == Health.of(conditions));
        }
        for (var reason : Condition.Reason.values()) {
            series.with("type", reason.type().text())
                    .with("reason", reason.text())
                    .with("severity", reason.severity().text())
                    .gauge(
                            "quorate_cluster_condition",
                            "1 if the cluster has a condition with this reason, otherwise 0",
                            conditions.stream()
                                    .anyMatch(condition -> condition.reason() == reason));
        }
    }

    private void cluster(Probe probe) {
        var view = probe.view();
        series.gauge(
                "quorate_cluster_up",
                "1 if at least one member responds",
                !view.answers().isEmpty());
        series.gauge(
                "quorate_cluster_has_quorum",
                "1 if a majority of voters serve linearizable reads",
                view.quorum().held());
        series.gauge(
                "quorate_cluster_has_leader",
                "1 if the healthy voters agree on a leader",
                view.leader().isPresent());
        series.gauge(
                "quorate_cluster_revision",
                "Highest revision reported by any member; omitted if none responds",
                Optional.of(view.revision()).filter(revision -> revision > 0));
        series.gauge(
                "quorate_cluster_probe_timestamp_seconds",
                "Time of the last completed probe",
                view.at());
        if (!view.partlyObserved()) {
            series.gauge(
                    "quorate_cluster_failure_tolerance",
                    "Number of voters that can fail without loss of quorum; negative if quorum is"
                            + " lost; omitted if a voter of an adopted cluster has never been"
                            + " reachable",
                    view.quorum().faultTolerance());
        }
        if (probe.spec() instanceof ManagedSpec spec) {
            series.gauge(
                    "quorate_cluster_members_desired",
                    "Number of voters in the spec of a managed cluster",
                    spec.members());
        }
        series.gauge(
                "quorate_cluster_db_quota_bytes",
                "Database size at which the cluster rejects writes; for an adopted cluster, the"
                        + " lowest quota in its members' metrics",
                quota(probe.spec()));
        labels(probe.spec());
        view.members().forEach(member -> member(probe, member));
        counts(view);
        view.alarms().forEach((alarm, members) -> members.forEach(id -> alarm(view, alarm, id)));
    }

    private Optional<Long> quota(ClusterSpec spec) {
        if (spec instanceof ManagedSpec managed) {
            return Optional.of(managed.etcd().quotaBytes());
        }
        return sample.stored().performance().flatMap(report -> report.performance().quotaBytes());
    }

    private void labels(ClusterSpec spec) {
        Series labelled = series;
        for (var label : spec.policies().labels().entrySet()) {
            labelled = labelled.with(label.getKey(), label.getValue());
        }
        labelled.info("quorate_cluster_info", "Always 1; also has the spec's `metadata.labels`");
    }

    private void member(Probe probe, MemberView member) {
        var view = probe.view();
        var own = series.with("member", label(member, view));
        boolean healthIsKnown =
                switch (probe.spec()) {
                    case ManagedSpec _ -> true;
                    case AdoptedSpec _ -> member.state() != MemberView.State.UNKNOWN;
                };
        if (healthIsKnown) {
            own.gauge(
                    "quorate_member_healthy",
                    "1 if the member serves linearizable reads; omitted for a member of an adopted"
                            + " cluster that has never been reachable",
                    member.healthy());
        }
        var answer = member.answered();
        own.gauge(
                "quorate_member_raft_lag_entries",
                "Applied Raft entries by which the member trails the most advanced voter",
                answer.map(at -> Math.max(0, view.appliedIndexMax() - at.appliedIndex())));
        own.gauge(
                "quorate_member_db_size_bytes",
                "Size of the member's database file",
                answer.map(Answered::dbSize));
        own.gauge(
                "quorate_member_db_size_in_use_bytes",
                "Part of the database file that is in use; defragmentation reclaims the rest",
                answer.map(Answered::dbSizeInUse));
    }

    private void performance(Performance performance) {
        series.gauge(
                "quorate_cluster_db_quota_reached_timestamp_seconds",
                "Predicted time at which the database reaches its quota; omitted without steady"
                        + " growth",
                performance.growth().map(Performance.Growth::quotaReachedAt));
        for (Performance.Measured member : performance.members()) {
            Series own = series.with("member", member.name());
            MemberFigures figures = member.figures();
            own.gauge(
                    "quorate_member_wal_fsync_p99_seconds",
                    "Median over five minutes of each minute's 99th percentile of WAL fsync",
                    figures.syncSeconds());
            own.gauge(
                    "quorate_member_backend_commit_p99_seconds",
                    "Median over five minutes of each minute's 99th percentile of backend commit",
                    figures.commitSeconds());
            own.gauge(
                    "quorate_member_peer_round_trip_seconds",
                    "Median over five minutes of the round trip to the member's nearest peer",
                    figures.nearestPeerSeconds());
            own.gauge(
                    "quorate_member_recent_elections",
                    "Leader changes that the member has seen in five minutes",
                    figures.elections());
            own.gauge(
                    "quorate_member_recent_failed_proposals",
                    "Proposals that have failed on the member in five minutes",
                    figures.failedProposals());
        }
    }

    private void counts(ClusterView view) {
        record Group(String role, String state) {}
        var counts = new HashMap<Group, Integer>();
        for (var member : view.members()) {
            var role = member.member().learner() ? "learner" : "voter";
            String state =
                    member.state() == MemberView.State.CRASHED
                            ? "down"
                            : member.state().name().toLowerCase(Locale.ROOT);
            counts.merge(new Group(role, state), 1, Integer::sum);
        }
        for (var group : counts.entrySet()) {
            series.with("role", group.getKey().role())
                    .with("state", group.getKey().state())
                    .gauge(
                            "quorate_cluster_members",
                            "Number of members by role (`voter`, `learner`) and state (`healthy`,"
                                    + " `learning`, `unresponsive`, `unstarted`, `down`, `corrupt`,"
                                    + " `lost`, `unknown`); zero counts are omitted",
                            group.getValue());
        }
    }

    private void alarm(ClusterView view, String alarm, MemberId id) {
        // A removed member is known only by its ID.
        var source = view.member(id).map(member -> label(member, view)).orElseGet(id::toString);
        series.with("member", id.equals(MemberId.NONE) ? "all" : source)
                .with("alarm", alarm)
                .gauge(
                        "quorate_member_alarm",
                        "1 for each active etcd alarm (`NOSPACE`, `CORRUPT`); `member` is `all` if"
                                + " the alarm names no member",
                        1);
    }

    private void decision(ReconcileStatus status) {
        for (var kind : ClusterCollector.KINDS) {
            series.with("kind", kind)
                    .gauge(
                            "quorate_reconcile_decision",
                            "1 for the daemon's current decision (`healthy`, `acting`, `waiting`,"
                                    + " `refused`), 0 for the others",
                            kind.equals(status.kind().text()));
        }
        series.gauge(
                "quorate_reconcile_decision_timestamp_seconds",
                "Time at which the current decision was made",
                status.since());
        var reasons = status.all().map(ReconcileStatus::code).filter(code -> !code.isEmpty());
        for (var reason : reasons.distinct().toList()) {
            series.with("reason", reason)
                    .gauge(
                            "quorate_auto_repair_blocked",
                            "1 for each reason why the daemon refuses a repair, such as"
                                    + " `QUORUM_LOST`, `PAUSED` or `STOPPED`",
                            1);
        }
    }

    /// Returns the member's name, or its ID if the name is not unique, as with members added
    /// outside Quorate. Duplicate series would invalidate the whole scrape.
    private static String label(MemberView member, ClusterView view) {
        var name = member.member().label();
        var namesakes =
                view.members().stream().filter(each -> each.member().label().equals(name)).count();
        return namesakes > 1 ? member.member().id().toString() : name;
    }
}
