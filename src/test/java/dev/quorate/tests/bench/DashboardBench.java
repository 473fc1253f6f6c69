package dev.quorate.tests.bench;

import static org.awaitility.Awaitility.await;

import dev.quorate.app.activity.MinuteFile;
import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.RepositorySummary.Snapshot;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.InProcessCli;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.LongStream;

/// Measures the response time of each dashboard page: `DashboardBench LAUNCHER DIRECTORY CLUSTERS`.
/// The clusters are simulated, and their 14 days of history are written directly to the local files
/// that the pages read. Exits with 1 if a median misses the goal.
final class DashboardBench {
    private static final Duration HISTORY = Duration.ofDays(14);
    private static final String CLUSTER = "fleet-000";
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final Duration WARM_UP = Duration.ofSeconds(60);
    private static final int RUNS = 15;
    private static final long GOAL_MILLIS = 300;

    private DashboardBench() {}

    public static void main(String[] arguments) throws Exception {
        var stateRoot = Files.createTempDirectory(Path.of(arguments[1]), "dashboard-");
        int clusters = Integer.parseInt(arguments[2]);
        var fleet = FleetBench.fleet(stateRoot, clusters, clusters / 10);
        var met = true;
        try (var client = HttpClient.newHttpClient()) {
            if (fleet.inputReader().readLine() == null) {
                throw new IllegalStateException(
                        "the fake clusters did not start, see " + stateRoot);
            }
            var now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
            var state = ManagerState.open(stateRoot);
            writeHistory(state, now);
            var daemon =
                    new FleetBench(Path.of(arguments[0]), stateRoot, Duration.ZERO)
                            .daemon(stateRoot);
            try {
                FleetBench.awaitReady(daemon);
                await().atMost(Duration.ofMinutes(5))
                        .until(() ->
                                state.clusters().stream()
                                        .allMatch(name ->
                                                Files.exists(
                                                        state.clusterDirectory(name)
                                                                .directory()
                                                                .resolve(
                                                                        "activity/results.json"))));
                // Right after its start, the daemon is busy with TLS handshakes and compilation.
                FleetBench.sleep(WARM_UP);
                var token = new InProcessCli(stateRoot).succeed("ui", "--token").out().strip();
                var range = "?from=%s&to=%s".formatted(now.minus(HISTORY), now);
                System.out.printf(
                        "%d clusters, goal %d ms%n%-32s %9s %9s %9s %9s%n",
                        clusters, GOAL_MILLIS, "page", "first ms", "median ms", "max ms", "KiB");
                var base = "/clusters/" + CLUSTER;
                for (var path :
                        List.of("/", base + range, base + "/recovery" + range, base + "/keys")) {
                    met &= measure(client, token, path);
                }
            } finally {
                daemon.destroy();
                daemon.waitFor();
            }
        } finally {
            fleet.outputWriter().close();
            fleet.waitFor();
        }
        System.exit(met ? 0 : 1);
    }

    /// Gives every cluster hourly snapshots, and the measured cluster writes in every minute.
    private static void writeHistory(ManagerState state, Instant now) throws IOException {
        var start = now.minus(HISTORY);
        var snapshots =
                LongStream.range(0, HISTORY.toHours())
                        .mapToObj(hour ->
                                new Snapshot(
                                        "snapshot-" + hour,
                                        LINEAGE,
                                        1 + hour * 60_000,
                                        start.plusSeconds(hour * 3600),
                                        "hashkv",
                                        false,
                                        1 << 28))
                        .toList();
        var revisions = new RevisionRange(LINEAGE, 1, HISTORY.toMinutes() * 1000);
        var range = new RecoveryWindow.Range(revisions, List.of(1L), start, now, now, true, true);
        var window = new RecoveryWindow(List.of(range), List.of(), Optional.empty());
        for (var name : state.clusters()) {
            new RepositorySummary(
                            1,
                            now,
                            Optional.empty(),
                            window,
                            snapshots,
                            List.of(),
                            0,
                            Optional.empty(),
                            false,
                            "",
                            Optional.empty())
                    .write(state.clusterDirectory(name));
        }
        MinuteFile.of(state.clusterDirectory(CLUSTER))
                .add(
                        LongStream.range(0, HISTORY.toMinutes())
                                .mapToObj(i ->
                                        new Minute(
                                                start.getEpochSecond() / 60 + i,
                                                true,
                                                900 + i % 97,
                                                i % 4001 == 0 ? 20_000 : i % 13,
                                                0,
                                                Optional.of(LINEAGE),
                                                1 + i * 1000,
                                                (i + 1) * 1000,
                                                (1 << 30) + i * 4096,
                                                1 << 29))
                                .toList());
    }

    private static boolean measure(HttpClient client, String token, String path)
            throws IOException, InterruptedException {
        var request =
                HttpRequest.newBuilder(
                                URI.create("http://127.0.0.1:" + FleetBench.METRICS_PORT + path))
                        .header("Authorization", "Bearer " + token)
                        .build();
        var millis = new ArrayList<Long>();
        int length = 0;
        for (int i = 0; i <= RUNS; i++) {
            long began = System.nanoTime();
            var response = client.send(request, BodyHandlers.ofString());
            millis.add((System.nanoTime() - began) / 1_000_000);
            if (response.statusCode() != 200) {
                throw new IllegalStateException(
                        "%s: HTTP %d%n%s".formatted(path, response.statusCode(), response.body()));
            }
            length = response.body().length();
        }
        var later = millis.stream().skip(1).sorted().toList();
        long median = later.get(RUNS / 2);
        System.out.printf(
                Locale.ROOT,
                "%-32s %9d %9d %9d %9d%s%n",
                request.uri().getPath(),
                millis.getFirst(),
                median,
                later.getLast(),
                length / 1024,
                median > GOAL_MILLIS ? "  MISSED" : "");
        return median <= GOAL_MILLIS;
    }
}
