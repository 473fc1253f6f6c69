package dev.quorate.tests.local.performance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.app.activity.MinuteFile;
import dev.quorate.app.status.model.PerformanceReport;
import dev.quorate.app.status.model.Slowdown;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.AdjustableClock;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.PeerLinks;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.SlowDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/// Runs a daemon beside a throttled disk, a delayed link and a changing leader. Its clock moves a
/// minute after each measurement.
class SlowEtcdIT {
    private static final Duration DEADLINE = Duration.ofMinutes(4);

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    private final int port = TestPorts.free();
    private CreatedCluster cluster;
    private AdjustableClock clock;
    private Duration ahead = Duration.ZERO;

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        cluster = quorate.create("prod", 3, "3.6.18");
        clock = AdjustableClock.in(directory);
    }

    @Test
    void statusNamesTheMemberWithTheSlowDisk() throws Exception {
        quorate.succeed("cluster", "leader", "move", "prod-1", "-c", "prod", "--yes");
        Endpoint leader = cluster.endpoints().getFirst();
        Optional<SlowDisk> disk = SlowDisk.under(cluster.process("local-2"));
        assumeTrue(disk.isPresent(), "needs root and a cgroup that throttles a block device");
        try (var _ = disk.orElseThrow()) {
            startDaemon();
            await("a slow sync")
                    .atMost(DEADLINE)
                    .pollInSameThread()
                    .until(() -> {
                        cluster.etcdctl(leader, "put", "key", "value");
                        return nextMinute().slowdowns().stream()
                                .anyMatch(each -> each.figure() == Slowdown.Figure.SYNC);
                    });
        }

        assertThat(status())
                .contains("prod-2: disk sync p99 is")
                .doesNotContain("prod-1: disk", "prod-3: disk");
        awaitMetric("quorate_member_wal_fsync_p99_seconds");
        awaitMetric("quorate_member_backend_commit_p99_seconds");
    }

    /// etcd samples a round trip every 30 seconds, so the eight samples for a condition would take
    /// four minutes.
    @Test
    void statusNamesTheMemberWithTheSlowLink() throws Exception {
        try (var links = PeerLinks.among(cluster)) {
            for (String peer : List.of("local-1", "local-2")) {
                links.delay(peer, "local-3", Duration.ofMillis(200));
                links.delay("local-3", peer, Duration.ofMillis(200));
            }
            startDaemon();
            double threshold = Slowdown.Figure.ROUND_TRIP.threshold();
            await("only the link of prod-3 is slow")
                    .atMost(DEADLINE)
                    .pollInSameThread()
                    .untilAsserted(() ->
                            assertThat(nextMinute().performance().members())
                                    .extracting(member ->
                                            member.figures()
                                                    .nearestPeerSeconds()
                                                    .map(seconds -> seconds > threshold))
                                    .containsExactly(
                                            Optional.of(false),
                                            Optional.of(false),
                                            Optional.of(true)));

            assertThat(status()).containsPattern("peer round trip \\S+ \\(prod-3\\)");
            awaitMetric("quorate_member_peer_round_trip_seconds");
        }
    }

    @Test
    void statusCountsTheElectionsThatQuorateDidNotCause() throws Exception {
        startDaemon();
        await("frequent elections")
                .atMost(DEADLINE)
                .pollInSameThread()
                .until(() -> {
                    moveLeaderWithEtcdctl();
                    return nextMinute().slowdowns().stream()
                            .anyMatch(each -> each.figure() == Slowdown.Figure.ELECTIONS);
                });

        assertThat(status()).containsPattern("\\b[4-9] elections in 15 minutes");
        awaitMetric("quorate_member_recent_elections");
        awaitMetric("quorate_member_recent_failed_proposals");
    }

    private void moveLeaderWithEtcdctl() throws IOException, InterruptedException {
        JsonNode status = cluster.status();
        Endpoint leader = CreatedCluster.endpoint(withRole(status, "leader"));
        cluster.etcdctl(leader, "move-leader", withRole(status, "follower").path("id").asString());
    }

    private static JsonNode withRole(JsonNode status, String role) {
        return CreatedCluster.members(status)
                .filter(member -> member.path("role").asString().equals(role))
                .findFirst()
                .orElseThrow();
    }

    private StoredClusterState state() throws IOException {
        return ManagerState.open(quorate.stateRoot()).clusterDirectory("prod");
    }

    private void startDaemon() throws IOException {
        quorate.start(clock, "daemon", "run", "--listen", "127.0.0.1:" + port);
        await("the first recorded minute")
                .atMost(DEADLINE)
                .until(() -> Files.exists(MinuteFile.of(state()).path()));
    }

    /// Sets the clock to the middle of the next minute, and waits for the measurement.
    private PerformanceReport nextMinute() throws IOException {
        Instant next = Instant.now().plus(ahead).truncatedTo(ChronoUnit.MINUTES).plusSeconds(90);
        ahead = Duration.between(Instant.now(), next);
        clock.set(ahead);
        StateRecord<PerformanceReport> file = PerformanceReport.file(state());
        return await("a measurement")
                .atMost(DEADLINE)
                .until(
                        file::readIfValid,
                        report ->
                                report.isPresent()
                                        && report.get()
                                                .performance()
                                                .measuredAt()
                                                .isAfter(next.minusSeconds(1)))
                .orElseThrow();
    }

    /// Waits until the daemon exports a value for prod-2.
    private void awaitMetric(String name) {
        URI page = URI.create("http://127.0.0.1:%d/metrics".formatted(port));
        String series = name + "{cluster=\"prod\",member=\"prod-2\"} ";
        await(name).atMost(DEADLINE).until(() -> read(page).contains(series));
    }

    private static String read(URI page) throws IOException {
        try (InputStream body = page.toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private String status() {
        return new InProcessCli(quorate.stateRoot(), () -> Instant.now().plus(ahead))
                .run("cluster", "status", "prod", "-o", "wide")
                .out();
    }
}
