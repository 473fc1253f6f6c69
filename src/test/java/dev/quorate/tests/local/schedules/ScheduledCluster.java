package dev.quorate.tests.local.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.StoredSpec;

import org.awaitility.Awaitility;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;

/// Runs a single-member cluster with a configurable snapshot schedule.
public record ScheduledCluster(Quorate quorate, CreatedCluster cluster) {
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final Pattern TYPE = Pattern.compile("(?m)^# TYPE (\\w+) ");
    private static final Pattern CREATED_AT = Pattern.compile("\"createdAt\"\\s*:\\s*\"[^\"]+\"");

    /// @param cron the snapshot schedule
    public static ScheduledCluster create(Quorate quorate, String name, String cron)
            throws Exception {
        var cluster = quorate.create(name, 1, "3.6.18");
        var file = cluster.directory().resolve("cluster.yaml");
        var spec = Files.readString(file);
        assertThat(spec).contains("cron: \"0 * * * *\"", "flushEvery: 5s");
        StoredSpec.writeConfirmed(
                file,
                spec.replace("cron: \"0 * * * *\"", "cron: \"%s\"".formatted(cron))
                                .replace("flushEvery: 5s", "flushEvery: 1s")
                        + "  objectives:\n    rpo: 10s\n    rto: 10m\n");
        return new ScheduledCluster(quorate, cluster);
    }

    /// Adds a drill schedule. Past slots become due.
    void drills(String cron) throws IOException {
        var file = cluster.directory().resolve("cluster.yaml");
        Files.writeString(
                file, Files.readString(file) + "  drills:\n    cron: \"%s\"\n".formatted(cron));
    }

    /// Enables encryption for future backups.
    ///
    /// @return the identity file that decrypts them
    Path encrypt(Path directory) throws IOException, InterruptedException {
        return cluster.encrypt(directory);
    }

    public RunningCommand startDaemon() throws IOException {
        return quorate.start("daemon", "run", "--listen", "off");
    }

    public RunningCommand startDaemon(int port) throws IOException {
        return quorate.start("daemon", "run", "--listen", "127.0.0.1:" + port);
    }

    private InProcessCli cli() {
        return new InProcessCli(quorate.stateRoot());
    }

    CommandRun status() {
        return cli().run("cluster", "status", cluster.name(), "-o", "json");
    }

    /// Waits until `cluster status` exits with 0, and returns its `protection` field.
    JsonNode awaitProtection() {
        return Awaitility.await("cluster status exits with 0")
                .atMost(DEADLINE)
                .until(this::status, status -> status.exitCode() == 0)
                .json()
                .path("protection");
    }

    JsonNode snapshots() {
        return schedule("snapshot");
    }

    /// Returns the names of all metrics that the daemon exports on a port.
    static Set<String> metrics(int port) throws IOException, InterruptedException {
        try (var client = HttpClient.newHttpClient()) {
            var uri = URI.create("http://127.0.0.1:%d/metrics".formatted(port));
            var answer =
                    client.send(
                            HttpRequest.newBuilder(uri).timeout(DEADLINE).build(),
                            BodyHandlers.ofString());
            return TYPE.matcher(answer.body())
                    .results()
                    .map(found -> found.group(1))
                    .collect(Collectors.toSet());
        }
    }

    private JsonNode schedule(String name) {
        return schedules().stream()
                .filter(schedule -> schedule.path("name").asString().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private List<JsonNode> schedules() {
        return items(
                cli().run(
                                "backup",
                                "schedule",
                                "list",
                                "-c",
                                cluster.name(),
                                "--runs",
                                "1000",
                                "-o",
                                "json")
                        .json());
    }

    /// Returns the successful runs of the snapshot schedule, oldest first.
    List<JsonNode> successfulRuns() {
        return successfulRuns("snapshot");
    }

    List<JsonNode> runs(String schedule) {
        return schedule(schedule).path("runs").valueStream().toList();
    }

    List<JsonNode> successfulRuns(String schedule) {
        return runs(schedule).stream()
                .filter(run -> run.path("result").asString().equals("succeeded"))
                .toList();
    }

    List<String> successfulSlots() {
        return successfulRuns().stream().map(run -> run.path("slot").asString()).toList();
    }

    void awaitRuns(int count) {
        awaitRuns("snapshot", count);
    }

    void awaitRuns(String schedule, int count) {
        Awaitility.await("%d successful runs of the %s schedule".formatted(count, schedule))
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> successfulRuns(schedule).size() >= count);
    }

    /// Writes a key and waits until it is archived.
    public void awaitArchived(String key) throws Exception {
        var endpoint = cluster.endpoints().getFirst();
        var written =
                new JsonMapper()
                        .readTree(cluster.etcdctl(endpoint, "put", key, "v", "-w", "json"))
                        .path("header")
                        .path("revision")
                        .asLong();
        Awaitility.await("revision %d is archived".formatted(written))
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() ->
                        status().json().path("protection").path("archivedRevision").asLong()
                                >= written);
    }

    List<JsonNode> backups() {
        return items(cli().succeed("backup", "list", "-c", cluster.name(), "-o", "json").json());
    }

    JsonNode window() {
        return cli().succeed("backup", "status", "-c", cluster.name(), "-o", "json").json();
    }

    /// Backdates the cluster, because no run is due before its creation time.
    void createdAt(Instant time) throws IOException {
        var file = cluster.directory().resolve("record.json");
        var aged =
                CREATED_AT
                        .matcher(Files.readString(file))
                        .replaceFirst("\"createdAt\" : \"%s\"".formatted(time));
        Files.writeString(file, aged);
    }

    Path record(String name) {
        return cluster.directory().resolve("records").resolve(name);
    }

    static List<JsonNode> items(JsonNode document) {
        return StreamSupport.stream(document.path("items").spliterator(), false).toList();
    }

    static void signal(long pid, String signal) throws IOException, InterruptedException {
        var kill = new ProcessBuilder("kill", "-" + signal, Long.toString(pid)).start();
        assertThat(kill.waitFor()).isZero();
    }
}
