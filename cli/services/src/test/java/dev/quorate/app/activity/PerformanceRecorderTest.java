package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.TestState;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Health;
import dev.quorate.app.status.model.Incident;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.Performance;
import dev.quorate.app.status.model.PerformanceReport;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.MemberMetrics;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.EndpointView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.simulation.ForwardingEtcd;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.LockManager;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;

/// Tests the path from the members' metrics pages to conditions.
class PerformanceRecorderTest {
    private final List<Counters> members =
            List.of(new Counters(1), new Counters(2), new Counters(3));
    private final Counters leader = members.get(1);
    private Instant now = Instant.parse("2026-03-01T00:00:30Z");
    private Cluster cluster;
    private PerformanceRecorder recorder;

    /// A member's behavior in each minute, and what it has counted.
    private static final class Counters {
        final int id;
        final Map<String, Double> totals = new HashMap<>();
        final Map<Integer, Double> slowLinks = new HashMap<>();
        double sync = 0.003;
        double commit = 0.003;
        int writes = 100;
        int elections;
        int failures;
        boolean down;
        int servedBy;

        Counters(int id) {
            this.id = id;
            this.servedBy = id;
        }

        void passMinute() {
            observe("wal_fsync", sync);
            observe("backend_commit", commit);
            add("etcd_server_leader_changes_seen_total", elections);
            add("etcd_server_proposals_failed_total", failures);
            for (int peer = 1; peer <= 3; peer++) {
                if (peer != id) {
                    String name = "etcd_network_peer_round_trip_time_seconds_%s{To=\"%x\"}";
                    add(name.formatted("sum", peer), 4 * slowLinks.getOrDefault(peer, 0.001));
                    add(name.formatted("count", peer), 4);
                }
            }
        }

        void observe(String histogram, double seconds) {
            String name = "etcd_disk_%s_duration_seconds_bucket{le=\"%s\"}";
            for (int millis = 1; millis <= 8192; millis *= 2) {
                add(
                        name.formatted(histogram, millis / 1000.0),
                        seconds * 1000 <= millis ? writes : 0);
            }
            add(name.formatted(histogram, "+Inf"), writes);
        }

        void add(String name, double amount) {
            totals.merge(name, amount, Double::sum);
        }

        String page() {
            var page =
                    new StringBuilder(
                            "etcd_server_quota_backend_bytes 2.147483648e+09\n"
                                    + "etcd_server_id{server_id=\""
                                    + servedBy
                                    + "\"} 1\n");
            totals.forEach((name, value) -> page.append(name + " " + value + "\n"));
            return page.toString();
        }

        MemberView view() {
            var url = URI.create("http://127.0.0.1:" + id);
            ProbeResult probe =
                    down
                            ? new ProbeResult.NoResponse("connection refused")
                            : new Answered(
                                    new MemberId(id),
                                    7,
                                    Optional.of(new MemberId(2)),
                                    false,
                                    2,
                                    9,
                                    9,
                                    5,
                                    "3.6.18",
                                    "3.6.0",
                                    1,
                                    1,
                                    true,
                                    true,
                                    List.of(),
                                    List.of());
            return new MemberView(
                    new Member(new MemberId(id), "dev-" + id, List.of(), List.of(), false),
                    Optional.empty(),
                    down ? MemberView.State.CRASHED : MemberView.State.HEALTHY,
                    Optional.of(new EndpointView(url, probe)));
        }
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        var state = new TestState(directory.resolve("home"));
        state.register("dev");
        cluster = state.services().clusters().registry().open("dev");
        restartDaemon();
        pass(2);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void restartDaemon() {
        ClusterConnector system = ClusterConnector.system(() -> now);
        Etcd etcd =
                new ForwardingEtcd(cluster.etcd()) {
                    @Override
                    public MemberMetrics metrics(Endpoint endpoint, Duration deadline) {
                        return MemberMetrics.parse(members.get(endpoint.port() - 1).page());
                    }

                    @Override
                    public void close() {}
                };
        var connector =
                new ClusterConnector(_ -> etcd, system.hosts(), system.fanOut(), system.clock());
        recorder =
                new PerformanceRecorder(
                        cluster.state(),
                        () -> connector.open(cluster.managerState(), cluster.state()),
                        () -> now);
    }

    private ClusterView view() {
        List<MemberView> views = members.stream().map(Counters::view).toList();
        var list = new Membership(7, 2, true, views.stream().map(MemberView::member).toList());
        return new ClusterView(
                now,
                Optional.of(list),
                List.of(),
                views,
                views.stream().flatMap(each -> each.external().stream()).toList());
    }

    /// Returns the messages of the conditions afterward.
    private List<String> pass(int minutes) throws Exception {
        for (int i = 0; i < minutes; i++) {
            now = now.plusSeconds(60);
            members.forEach(Counters::passMinute);
            recorder.record(Optional.of(view()));
        }
        return conditions().stream().map(Condition::message).toList();
    }

    private List<Condition> conditions() throws IOException {
        return TestState.conditions(
                cluster,
                cluster.spec(),
                view(),
                Condition.Type.PERFORMANCE,
                Condition.Type.CAPACITY);
    }

    private Performance performance() throws IOException {
        return PerformanceReport.current(cluster.state(), now).orElseThrow().performance();
    }

    /// Delays only the connections that the first member opens.
    private void slowLink(int one, int other) {
        members.get(one - 1).slowLinks.put(other, 0.2);
    }

    @Test
    void slowDiskIsAWarningAfterEightMinutesAndExplainsTheElections() throws Exception {
        leader.sync = 0.2;
        assertThat(pass(7)).isEmpty();
        assertThat(pass(1)).containsExactly("dev-2: disk sync p99 is 255ms");
        members.forEach(each -> each.elections = 1);
        pass(4);

        assertThat(Health.of(conditions())).isEqualTo(Health.HEALTHY);
        assertThat(Incident.of(conditions(), Optional.empty()))
                .singleElement()
                .satisfies(incident -> {
                    assertThat(incident.summary())
                            .isEqualTo("dev-2: disk sync p99 is 255ms; 4 elections in 15 minutes");
                    assertThat(incident.next().orElseThrow().text())
                            .contains("cluster leader move", "dev-1");
                });
    }

    @Test
    void leaderIsNotMovedToAnotherSlowDisk() throws Exception {
        members.forEach(each -> each.commit = 20);

        assertThat(pass(8)).hasSize(3).contains("dev-2: disk commit p99 is 8.1s");
        assertThat(conditions().toString()).doesNotContain("leader move");
    }

    @Test
    void conditionSurvivesGoodMinutesIdleMinutesAndADaemonRestart() throws Exception {
        leader.sync = 0.2;
        pass(8);
        leader.sync = 0.003;
        assertThat(pass(4)).hasSize(1);
        leader.sync = 0.2;
        pass(1);
        leader.writes = 0;
        assertThat(pass(10)).containsExactly("dev-2: disk sync p99 was 255ms 10m ago");
        assertThat(performance().of("dev-2").syncSeconds()).isEmpty();
        restartDaemon();
        assertThat(pass(2)).hasSize(1);

        leader.writes = 100;
        leader.sync = 0.003;
        assertThat(pass(4)).hasSize(1);
        assertThat(pass(1)).isEmpty();
    }

    @Test
    void namesTheMemberWhoseLinkIsSlowAndNotItsPeers() throws Exception {
        slowLink(1, 3);
        assertThat(pass(8)).containsExactly("the round trip between dev-1 and dev-3 is 200ms");
        assertThat(performance().summary()).contains("peer round trip 200ms");
        slowLink(2, 3);
        assertThat(pass(8)).containsExactly("dev-3: the round trip to its peers is 200ms");
        assertThat(performance().summary()).endsWith("peer round trip 200ms (dev-3)");
        slowLink(1, 2);
        assertThat(pass(8)).singleElement().asString().endsWith("(3 slow links)");
    }

    @Test
    void lastRoundTripToAStoppedPeerIsIgnored() throws Exception {
        slowLink(1, 3);
        members.getLast().down = true;

        assertThat(pass(10)).isEmpty();
        assertThat(performance().summary()).endsWith("unknown for dev-3");
    }

    @Test
    void oneBurstOfElectionsOrOneMemberLosingItsLeaderRaisesNothing() throws Exception {
        members.forEach(each -> each.elections = 5);
        pass(2);
        members.forEach(each -> each.elections = 0);
        members.getFirst().elections = 2;

        assertThat(pass(10)).isEmpty();
    }

    @Test
    void electionsAndFailedProposalsBeginAndEnd() throws Exception {
        members.forEach(each -> each.elections = 1);
        leader.failures = 400;
        assertThat(pass(8))
                .containsExactly(
                        "8 elections in 15 minutes", "400 proposals per minute fail on dev-2");

        members.forEach(each -> each.elections = 0);
        leader.failures = 0;
        assertThat(pass(14)).isEmpty();
    }

    @Test
    void ownOperationsAreChartedButRaiseNothing() throws Exception {
        leader.sync = 2;
        members.forEach(each -> each.elections = 1);
        try (var _ =
                cluster.state()
                        .locks()
                        .take(LockManager.Role.OPERATION, "cluster defrag", "root")) {
            assertThat(pass(10)).isEmpty();
        }
        for (int i = 0; i < 5; i++) {
            cluster.state()
                    .journal()
                    .beginUnplanned("move", "root", "cluster leader move", 1, now)
                    .close("done", now);
            assertThat(pass(2)).isEmpty();
        }

        assertThat(performance().of("dev-2").elections()).contains(5.0);
    }

    @Test
    void minuteWithACounterResetIsUnknown() throws Exception {
        leader.totals.clear();
        pass(2);

        ActivitySeries axis =
                ActivitySeries.read(
                        MinuteFile.of(cluster.state()),
                        now.minusSeconds(180),
                        now.minusSeconds(60),
                        10);
        assertThat(MemberSeries.read(MemberMinutes.of(cluster.state()), axis).get(1).buckets())
                .extracting(bucket -> bucket.figures().syncSeconds().isPresent())
                .containsExactly(true, false, true);
    }

    @Test
    void metricsOfAnotherMemberAndOldReportsAreUnknown() throws Exception {
        leader.servedBy = 1;
        pass(1);
        assertThat(performance().of("dev-2")).isEqualTo(MemberFigures.UNKNOWN);
        assertThat(PerformanceReport.current(cluster.state(), now.plusSeconds(300))).isEmpty();
    }

    @Test
    void forecastNamesTheGrowingPrefixAndNotTheBusiest() throws Exception {
        long first = MinuteFile.number(now) - 1440;
        MinuteFile.of(cluster.state())
                .add(
                        LongStream.range(0, 1440)
                                .mapToObj(i ->
                                        MinuteFile.Minute.observed(
                                                first + i, true, 1L << 30, 500_000 * i))
                                .toList());
        var counts =
                Map.of(
                        "/registry/events/",
                        new PrefixWrites.Count(500, 100, 500_000, 500),
                        "/registry/leases/",
                        new PrefixWrites.Count(9000, 0, 9_000_000, 0));
        PrefixWrites.file(cluster.state())
                .write(PrefixWrites.NONE.plus(counts, Duration.ofMinutes(1), now));

        assertThat(pass(10))
                .containsExactly(
                        "the quota is reached in about 2 days; most growth is in"
                                + " /registry/events/");
    }
}
