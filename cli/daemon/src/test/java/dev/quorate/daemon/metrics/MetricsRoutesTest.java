package dev.quorate.daemon.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.app.automation.StoreProbeResult;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Performance;
import dev.quorate.app.status.model.PerformanceReport;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.plan.model.RemediationState.Pause;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.web.WebServer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests the responses of `/metrics`, `/healthz` and `/readyz`.
class MetricsRoutesTest {
    @TempDir Path root;

    private volatile Instant now = ClusterFixture.NOW;
    private Metrics metrics;
    private WebServer server;

    @BeforeEach
    void serve() throws IOException {
        metrics =
                new Metrics(
                        "1.2.3",
                        () -> now,
                        () -> ClusterFixture.NOW.until(now).toNanos(),
                        () -> false);
        server = Scrape.serve(metrics, root);
    }

    @AfterEach
    void end() {
        server.close();
    }

    private String scrape() throws IOException, InterruptedException {
        return Scrape.get(server, "/metrics").body();
    }

    @Test
    void exportsTheQuotaOfAnAdoptedCluster() throws Exception {
        var known = ClusterFixture.in(root, "dev");
        var measured =
                new Performance(
                        ClusterFixture.NOW, List.of(), Optional.of(4096L), Optional.empty());
        PerformanceReport.file(known.state()).write(new PerformanceReport(1, measured, List.of()));
        var collector = metrics.register(known.state());

        collector.observed(known.adoptedSpec(), known.view(3), Duration.ZERO);

        assertThat(scrape()).contains("quorate_cluster_db_quota_bytes{cluster=\"dev\"} 4096.0");
    }

    @Test
    void serviceIsOkOnlyAfterTheClusterAndItsStoreWereReached() throws Exception {
        var known = ClusterFixture.in(root, "dev");
        var collector = metrics.register(known.state());
        assertThat(metrics.serviceStatus().text())
                .isEqualTo("Starting: waiting for cluster \"dev\"");

        collector.failed("the key is unreadable");
        assertThat(metrics.serviceStatus().text())
                .isEqualTo("Failing: cannot reach cluster \"dev\": the key is unreadable");

        collector.observed(known.spec(), known.healthyView(), Duration.ofMillis(3));
        assertThat(metrics.serviceStatus().text())
                .startsWith("Starting: waiting for the backup store");

        collector.storeProbed(
                new StoreProbeResult(Optional.of(new Problem("access denied")), Optional.empty()));
        assertThat(metrics.serviceStatus().text())
                .startsWith("Failing: ")
                .endsWith("\"dev\": access denied");

        collector.storeProbed(new StoreProbeResult(Optional.empty(), Optional.empty()));
        assertThat(metrics.serviceStatus().isOk()).isTrue();

        now = now.plus(Duration.ofMinutes(1));
        assertThat(metrics.serviceStatus().isConfirmedAfter(Duration.ofSeconds(15))).isFalse();
        assertThat(metrics.serviceStatus().isConfirmedAfter(Duration.ofSeconds(90))).isTrue();
    }

    @Test
    void isStalledOnlyIfAllReconcileLoopsHang() throws Exception {
        var collector = metrics.register(ClusterFixture.in(root, "dev").state());
        metrics.register(ClusterFixture.in(root, "prod").state());

        now = now.plus(Duration.ofMinutes(16));
        assertThat(metrics.stalled()).isTrue();

        collector.progressed();
        assertThat(metrics.stalled()).isFalse();
    }

    @Test
    void reportsMemberHealthAndFailureTolerance() throws Exception {
        var known = ClusterFixture.in(root, "dev");
        var collector = metrics.register(known.state());
        collector.observed(known.spec(), known.healthyView(), Duration.ofMillis(3));

        assertThat(scrape())
                .contains(
                        "quorate_cluster_has_quorum{cluster=\"dev\"} 1.0\n",
                        "quorate_cluster_failure_tolerance{cluster=\"dev\"} 1.0\n",
                        "quorate_cluster_members{cluster=\"dev\",role=\"voter\",state=\"healthy\"}"
                                + " 3.0\n",
                        "quorate_member_raft_lag_entries{cluster=\"dev\",member=\"dev-3\"} 20.0\n",
                        "quorate_member_alarm{alarm=\"NOSPACE\",cluster=\"dev\",member=\"dev-1\"}"
                                + " 1.0\n",
                        "quorate_member_alarm{alarm=\"CORRUPT\",cluster=\"dev\",member=\"0000000000000009\"}"
                            + " 1.0\n",
                        "quorate_member_alarm{alarm=\"CORRUPT\",cluster=\"dev\",member=\"all\"}"
                                + " 1.0\n",
                        "quorate_cluster_probe_duration_seconds_bucket{cluster=\"dev\",le=\"0.005\"}"
                            + " 1\n");

        collector.observed(known.spec(), known.view(1), Duration.ofSeconds(20));
        collector.decided(ClusterFixture.decision("refused", "QUORUM_LOST"));

        assertThat(scrape())
                .contains(
                        "quorate_cluster_up{cluster=\"dev\"} 1.0\n",
                        "quorate_cluster_has_quorum{cluster=\"dev\"} 0.0\n",
                        "quorate_cluster_failure_tolerance{cluster=\"dev\"} -1.0\n",
                        "quorate_cluster_members{cluster=\"dev\",role=\"voter\",state=\"down\"}"
                                + " 2.0\n",
                        "quorate_member_healthy{cluster=\"dev\",member=\"dev-2\"} 0.0\n",
                        "quorate_auto_repair_blocked{cluster=\"dev\",reason=\"QUORUM_LOST\"} 1.0\n",
                        "quorate_reconcile_decisions_total{cluster=\"dev\",kind=\"acting\"} 0.0\n",
                        "quorate_reconcile_decisions_total{cluster=\"dev\",kind=\"refused\"} 1.0\n",
                        "quorate_cluster_probe_duration_seconds_bucket{cluster=\"dev\",le=\"10.0\"}"
                                + " 1\n",
                        "quorate_cluster_probe_duration_seconds_count{cluster=\"dev\"} 2\n")
                .doesNotContain(
                        "member=\"dev-2\"} 8192", "NOSPACE\",cluster=\"dev\",member=\"dev-3");
    }

    /// etcd names a member `default` if it was given no name.
    @Test
    void labelsMembersWithTheSameNameById() throws Exception {
        var known = ClusterFixture.in(root, "dev");
        var whole = known.healthyView();
        var members =
                whole.members().stream()
                        .map(MemberView::member)
                        .map(member ->
                                new Member(
                                        member.id(),
                                        member.name().equals("dev-1") ? "dev-1" : "default",
                                        member.peerUrls(),
                                        member.clientUrls(),
                                        false))
                        .toList();
        var list = new Membership(7, 2, true, members);
        var view = new ClusterView(whole.at(), Optional.of(list), whole.hosts());
        metrics.register(known.state()).observed(known.spec(), view, Duration.ofMillis(3));

        var healthy = "quorate_member_healthy{cluster=\"dev\",member=\"%s\"} 1.0\n";
        assertThat(scrape())
                .contains(
                        healthy.formatted("dev-1"),
                        healthy.formatted("0000000000000002"),
                        healthy.formatted("0000000000000003"));
    }

    @Test
    void countsOperationsByKindAndResult() throws Exception {
        var known = ClusterFixture.in(root, "dev");
        metrics.register(known.state()).read(known.operations());

        assertThat(scrape())
                .contains(
                        "quorate_operations_total{cluster=\"dev\",kind=\"repair\",outcome=\"done\"}"
                                + " 1.0\n",
                        "quorate_operations_total{cluster=\"dev\",kind=\"repair\",outcome=\"refused\"}"
                            + " 1.0\n",
                        "quorate_operation_duration_seconds_count{cluster=\"dev\",kind=\"repair\"}"
                                + " 2\n",
                        "quorate_operation_duration_seconds_sum{cluster=\"dev\",kind=\"repair\"}"
                                + " 8.0\n",
                        "quorate_operations_open{cluster=\"dev\"} 0.0\n");
    }

    @Test
    void reportsBackupAndRecoveryMetrics() throws Exception {
        var known = ClusterFixture.in(root, "dev").withBackup();
        metrics.archives(_ -> Optional.of(ClusterFixture.archive()));
        var collector = metrics.register(known.state());
        collector.observed(known.spec(), known.healthyView(), Duration.ofMillis(3));
        collector.storeProbed(
                new StoreProbeResult(
                        Optional.of(new Problem("connection refused")),
                        Optional.of(Duration.ofMillis(-2500))));

        assertThat(scrape())
                .contains(
                        "quorate_store_up{cluster=\"dev\"} 0.0\n",
                        "quorate_store_clock_skew_seconds{cluster=\"dev\"} -2.5\n",
                        "quorate_store_size_bytes{cluster=\"dev\"} 65536.0\n",
                        "quorate_cluster_compact_revision{cluster=\"dev\"} 17.0\n",
                        "quorate_archive_gaps{cluster=\"dev\"} 1.0\n",
                        "quorate_archive_gap_revisions{cluster=\"dev\"} 5.0\n",
                        "quorate_archive_upload_failures_total{cluster=\"dev\"} 2.0\n",
                        "quorate_archive_divergences_total{cluster=\"dev\"} 1.0\n",
                        "quorate_backup_failures_total{cluster=\"dev\"} 3.0\n",
                        "quorate_verification_failures_total{cluster=\"dev\"} 0.0\n",
                        "quorate_rto_estimate_seconds{cluster=\"dev\"} 4.2\n",
                        "quorate_drill_last_duration_seconds{cluster=\"dev\",phase=\"start\"}"
                                + " 3.0\n",
                        "quorate_drill_last_passed{cluster=\"dev\"} 0.0\n",
                        "quorate_drill_last_success_timestamp_seconds{cluster=\"dev\"} "
                                + seconds("2026-02-22T02:00:00Z"),
                        "quorate_recovery_window_end_timestamp_seconds{cluster=\"dev\"} "
                                + seconds("2026-03-01T11:59:58Z"),
                        "quorate_auto_repair_enabled{cluster=\"dev\"} 1.0\n");

        known.state()
                .writeOrders(
                        new Suspensions(
                                Optional.of(new Pause("maintenance", "ops", ClusterFixture.NOW)),
                                Map.of()));

        assertThat(scrape()).contains("quorate_auto_repair_enabled{cluster=\"dev\"} 0.0\n");
    }

    @Test
    void exportsTheRpoAndTheConditionThatFollowsFromIt() throws Exception {
        var known = ClusterFixture.in(root, "dev").withBackup();
        metrics.register(known.state())
                .observed(known.spec(), known.healthyView(), Duration.ofMillis(3));
        assertThat(scrape())
                .contains(
                        "quorate_rpo_seconds{cluster=\"dev\"} 2.0\n",
                        condition("critical", "RpoMissed", 0));
        now = now.plusSeconds(60);
        assertThat(scrape())
                .contains(
                        "quorate_rpo_seconds{cluster=\"dev\"} 62.0\n",
                        condition("critical", "RpoMissed", 1),
                        health("critical", 1));
    }

    @Test
    void exportsConditionsAndTheVerdict() throws Exception {
        var known = ClusterFixture.in(root, "dev").withBackup();
        var collector = metrics.register(known.state());
        collector.observed(known.spec(), known.view(2), Duration.ofMillis(3));
        assertThat(scrape())
                .contains(
                        condition("degraded", "MemberUnhealthy", 1),
                        condition("degraded", "NoFailureTolerance", 1),
                        condition("critical", "Alarm", 1),
                        condition("warning", "DrillFailed", 1),
                        condition("critical", "QuorumLost", 0),
                        health("degraded", 0),
                        health("critical", 1));
        collector.observed(known.spec(), known.view(1), Duration.ofMillis(3));
        assertThat(scrape())
                .contains(
                        condition("critical", "QuorumLost", 1),
                        condition("degraded", "NoFailureTolerance", 0),
                        health("degraded", 0),
                        health("critical", 1));
    }

    private static String condition(String severity, String reason, int value) {
        String type =
                Stream.of(Condition.Reason.values())
                        .filter(each -> each.text().equals(reason))
                        .findFirst()
                        .orElseThrow()
                        .type()
                        .text();
        return "quorate_cluster_condition{cluster=\"dev\",reason=\"%s\",severity=\"%s\",type=\"%s\"} %d.0\n"
                .formatted(reason, severity, type, value);
    }

    private static String health(String verdict, int value) {
        return "quorate_cluster_health{cluster=\"dev\",health=\"%s\"} %d.0\n"
                .formatted(verdict, value);
    }

    @Test
    void reportsAHungStoreAsDown() throws Exception {
        var known = ClusterFixture.in(root, "dev");
        metrics.register(known.state())
                .storeProbed(new StoreProbeResult(Optional.empty(), Optional.empty()));
        assertThat(scrape()).contains("quorate_store_up{cluster=\"dev\"} 1.0\n");

        now = now.plus(Duration.ofMinutes(4));

        assertThat(scrape()).contains("quorate_store_up{cluster=\"dev\"} 0.0\n");
    }

    @Test
    void suspectSnapshotCountsAsAnAttemptButNotAsASuccess() throws Exception {
        var known = ClusterFixture.in(root, "dev").withBackup();
        var record = known.state().directory().resolve("records/last-backup.json");
        Files.writeString(
                record,
                """
                {"format": 1, "id": "y", "revision": 50, "takenAt": "2026-03-01T11:55:00Z",
                 "storedBytes": 10, "location": "file:///store", "suspect": true, "before": %s,
                 "compactRevision": 12, "tookMillis": 0, "options": [],
                 "store": "file:///store", "level": "structure", "elsewhere": []}
                """
                        .formatted(Files.readString(record)));
        metrics.register(known.state());

        assertThat(scrape())
                .contains(
                        "quorate_backup_last_success_timestamp_seconds{cluster=\"dev\"} "
                                + seconds("2026-03-01T11:00:00Z"),
                        "quorate_backup_last_revision{cluster=\"dev\"} 41.0\n",
                        "quorate_backup_last_duration_seconds{cluster=\"dev\"} 1.5\n",
                        "quorate_backup_last_attempt_timestamp_seconds{cluster=\"dev\"} "
                                + seconds("2026-03-01T11:55:00Z"));
    }

    /// Formats a timestamp as the exposition format does.
    private static String seconds(String time) {
        return Double.toString((double) Instant.parse(time).getEpochSecond());
    }

    @Test
    void omitsUnknownValuesAndRemovedClusters() throws Exception {
        metrics.register(ClusterFixture.in(root, "dev").state());

        assertThat(scrape())
                .contains("quorate_reconcile_failures_total{cluster=\"dev\"} 0.0")
                .doesNotContain("quorate_cluster_up", "quorate_backup", "quorate_archive");

        metrics.unregister("dev");

        assertThat(scrape()).contains("quorate_daemon_clusters 0.0").doesNotContain("\"dev\"");
    }

    @Test
    void isReadyOnceActiveAndAllClustersWereProbed() throws Exception {
        assertThat(Scrape.get(server, "/healthz").statusCode()).isEqualTo(200);
        var standingBy = Scrape.get(server, "/readyz");
        assertThat(standingBy.statusCode()).isEqualTo(503);
        assertThat(standingBy.body()).contains("standing by");

        metrics.heartbeat(true);
        var known = ClusterFixture.in(root, "dev");
        var collector = metrics.register(known.state());
        var early = Scrape.get(server, "/readyz");
        assertThat(early.statusCode()).isEqualTo(503);
        assertThat(early.body()).contains("not probed yet: dev");

        collector.observed(known.spec(), known.view(0), Duration.ofMillis(3));
        assertThat(Scrape.get(server, "/readyz").statusCode()).isEqualTo(200);
    }

    @Test
    void failsLivenessWhenTheMainLoopHangs() throws Exception {
        metrics.heartbeat(true);
        now = now.plusSeconds(31);

        var health = Scrape.get(server, "/healthz");
        assertThat(health.statusCode()).isEqualTo(503);
        assertThat(health.body()).contains("31s");
        assertThat(Scrape.get(server, "/readyz").statusCode()).isEqualTo(503);

        metrics.heartbeat(true);
        assertThat(Scrape.get(server, "/healthz").statusCode()).isEqualTo(200);
    }

    @Test
    void rejectsOtherPathsAndMethods() throws Exception {
        assertThat(Scrape.get(server, "/metrics/more").statusCode()).isEqualTo(401);
        assertThat(Scrape.ask(server, "/metrics", "POST").statusCode()).isEqualTo(405);
        var head = Scrape.ask(server, "/metrics", "HEAD");
        assertThat(head.statusCode()).isEqualTo(200);
        assertThat(head.body()).isEmpty();
    }
}
