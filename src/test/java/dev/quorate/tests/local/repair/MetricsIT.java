package dev.quorate.tests.local.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/// Tests the daemon's metrics and health endpoints.
class MetricsIT {
    private static final Duration DEADLINE = Duration.ofMinutes(1);

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    private final int port = TestPorts.free();

    @Test
    void metricsTrackKilledAndRestartedMember() throws Exception {
        var watched = DaemonTestCluster.create(quorate, "counted");
        var here = new InProcessCli(quorate.stateRoot());
        var daemon = quorate.start("daemon", "run", "--listen", address(), "--log-format", "json");
        await("ready", () -> get("/readyz").statusCode() == 200);
        awaitMetric(
                "quorate_cluster_members{cluster=\"counted\",role=\"voter\",state=\"healthy\"}"
                        + " 3.0");
        // A scheduled snapshot in progress yields to the command.
        here.succeed("backup", "now", "-c", "counted");

        assertThat(get("/healthz").statusCode()).isEqualTo(200);
        assertThat(scrape())
                .contains(
                        "quorate_daemon_active 1.0",
                        "quorate_cluster_has_quorum{cluster=\"counted\"} 1.0",
                        "quorate_cluster_failure_tolerance{cluster=\"counted\"} 1.0",
                        "quorate_cert_expiry_timestamp_seconds{cluster=\"counted\",kind=\"ca\",owner=\"peer-ca\"}",
                        "quorate_backup_last_revision{cluster=\"counted\"}");

        here.succeed("cluster", "pause", "counted", "--reason", "inspection", "--yes");
        awaitMetric("quorate_auto_repair_blocked{cluster=\"counted\",reason=\"PAUSED\"} 1.0");
        watched.cluster().process("local-1").kill();
        awaitMetric(
                "quorate_cluster_members{cluster=\"counted\",role=\"voter\",state=\"down\"}"
                        + " 1.0");
        // If the member was the leader, quorum returns only after an election.
        awaitMetric("quorate_cluster_has_quorum{cluster=\"counted\"} 1.0");
        awaitMetric("quorate_cluster_failure_tolerance{cluster=\"counted\"} 0.0");
        awaitMetric("quorate_cluster_health{cluster=\"counted\",health=\"degraded\"} 1.0");

        here.succeed("cluster", "resume", "counted", "--yes");
        awaitMetric("quorate_cluster_failure_tolerance{cluster=\"counted\"} 1.0");
        awaitMetric(
                "quorate_operations_total{cluster=\"counted\",kind=\"repair\",outcome=\"done\"}"
                        + " 1.0");
        assertThat(scrape()).doesNotContain("quorate_auto_repair_blocked", "state=\"down\"");

        var lines = daemon.errors().lines().toList();
        assertThat(lines)
                .hasSizeGreaterThan(3)
                .allSatisfy(line -> {
                    var event = new JsonMapper().readTree(line);
                    assertThat(event.path("time").asString()).endsWith("Z");
                    assertThat(event.path("message").asString()).isNotEmpty();
                });
        // A decision is logged when it starts and when it ends, not on every probe.
        assertThat(lines)
                .filteredOn(line -> line.contains("inspection") && line.contains("\"decision\""))
                .hasSize(2)
                .satisfiesExactly(
                        begun -> assertThat(begun).doesNotContain("ended: "),
                        over -> assertThat(over).contains("ended: "));
    }

    @Test
    void portInUseIsFatalExceptForStandbyDaemon(@TempDir Path otherHome) throws Exception {
        var first = quorate.start("daemon", "run", "--listen", address());
        await("ready", () -> get("/readyz").statusCode() == 200);
        var standingBy = quorate.start("daemon", "run", "--listen", address());
        var otherCli = new InProcessCli(otherHome);

        var refused = otherCli.run("daemon", "run", "--listen", address());

        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(refused.err()).contains("cannot listen on " + address(), "--listen off");
        assertThat(standingBy.awaitCondition(() -> standingBy.errors().contains("standing by")))
                .isTrue();
        first.kill();
        await("the standby takes over", () -> get("/readyz").statusCode() == 200);
        assertThat(scrape()).contains("quorate_daemon_active 1.0");
    }

    @Test
    void onlyTheServerLoadsVertx(@TempDir Path directory) throws Exception {
        quorate.succeed("cluster", "create", "light", "--local", "1");
        Path log = directory.resolve("classes.log");
        var logClasses = List.of("env", "QUORATE_JAVA_OPTS=-Xlog:class+load:file=" + log);

        for (String command : List.of("--help", "member list -c light")) {
            quorate.startThrough(logClasses, command.split(" ")).await().expect(0);
            assertThat(Files.readAllLines(log))
                    .as(command)
                    .noneMatch(line -> line.contains(" io.vertx."));
        }

        quorate.startThrough(logClasses, "daemon", "run", "--listen", address());
        await("healthy", () -> get("/healthz").statusCode() == 200);
        assertThat(Files.readAllLines(log)).anyMatch(line -> line.contains(" io.vertx."));
    }

    private String address() {
        return "127.0.0.1:" + port;
    }

    private void awaitMetric(String line) {
        await(line, () -> scrape().contains(line + "\n"));
    }

    private static void await(String what, Callable<Boolean> point) {
        Awaitility.await(what)
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(100))
                .ignoreException(ConnectException.class)
                .until(point);
    }

    private String scrape() throws IOException, InterruptedException {
        return get("/metrics").body();
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        try (var client = HttpClient.newHttpClient()) {
            return client.send(
                    HttpRequest.newBuilder(URI.create("http://" + address() + path))
                            .timeout(Duration.ofSeconds(30))
                            .build(),
                    BodyHandlers.ofString());
        }
    }
}
