package dev.quorate.tests.local.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Disk;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.Volume;

import org.awaitility.Awaitility;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.StreamSupport;

/// A local three-member cluster for daemon tests, with a grace period of one second for lost data.
public record DaemonTestCluster(Quorate quorate, CreatedCluster cluster) {
    /// The grace period set in the spec.
    public static final Duration GRACE = Duration.ofSeconds(1);

    private static final Duration DEADLINE = Duration.ofMinutes(3);

    /// How long to wait for the daemon before starting members manually.
    private static final Duration MANUAL_RESTART_DELAY = Duration.ofSeconds(30);

    /// A few such values must fill the 16 MiB by which bbolt extends its file.
    private static final int LARGE_BYTES = 1_000_000;

    public static DaemonTestCluster create(Quorate quorate, String name) throws Exception {
        var cluster = quorate.create(name, 3, "3.6.18");
        var file = cluster.directory().resolve("cluster.yaml");
        var spec = Files.readString(file);
        assertThat(spec).contains("dataLost: 10s", "maxPerDay: 2");
        Files.writeString(
                file,
                spec.replace("dataLost: 10s", "dataLost: 1s")
                        .replace("maxPerDay: 2", "maxPerDay: 24"));
        return new DaemonTestCluster(quorate, cluster);
    }

    /// Starts a daemon, which becomes active or standby.
    public RunningCommand startDaemon() throws IOException {
        return quorate.start("daemon", "run", "--listen", "off");
    }

    /// Returns a runner for commands in the test's JVM.
    public InProcessCli cli() {
        return new InProcessCli(quorate.stateRoot());
    }

    public JsonNode status() {
        return cli().run("cluster", "status", cluster.name(), "-o", "json").json();
    }

    public JsonNode daemonStatus() {
        return cli().run("daemon", "status", "-o", "json").json();
    }

    /// Returns the daemon's latest decision about the cluster.
    public JsonNode decision() {
        return daemonStatus().path("clusters").path(0).path("decision");
    }

    public JsonNode awaitDecision(String what, Predicate<JsonNode> wanted) {
        return Awaitility.await(what)
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(100))
                .until(this::decision, wanted);
    }

    public void awaitActiveDaemon(long pid) {
        awaitActiveDaemon(pid, DEADLINE);
    }

    public void awaitActiveDaemon(long pid, Duration deadline) {
        Awaitility.await("daemon with pid %d is active".formatted(pid))
                .atMost(deadline)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> {
                    var status = daemonStatus();
                    return status.path("pid").asLong() == pid
                            && status.path("clusters").path(0).path("decision").isObject();
                });
    }

    /// Waits for three healthy voters that do not include the given member.
    public JsonNode awaitReplaced(String lostId) {
        Awaitility.await("three healthy voters without " + lostId)
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> {
                    var status = status();
                    return isHealthy(status) && !CreatedCluster.each(status, "id").contains(lostId);
                });
        return status();
    }

    public void awaitHealthy() {
        Awaitility.await("three healthy voters")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> isHealthy(status()));
    }

    /// Waits until the member on a host is reported as partitioned.
    public void awaitPartitioned(String host) {
        Awaitility.await(host + " is partitioned")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(50))
                .until(() ->
                        member(status(), seen -> seen.path("host").asString().equals(host))
                                .path("state")
                                .asString()
                                .equals("partitioned"));
    }

    /// Waits for three healthy voters, starting members manually if they exceed the daemon's hourly
    /// restart limit.
    public void awaitHealthyWithManualRestarts() {
        var manualRestartAt = System.nanoTime() + MANUAL_RESTART_DELAY.toNanos();
        Awaitility.await("three healthy voters, with manual restarts")
                .atMost(DEADLINE)
                .until(() -> {
                    var code = decision().path("reason").asString("");
                    if (code.equals("CRASH_LOOP") || System.nanoTime() > manualRestartAt) {
                        startAll();
                    }
                    return status().path("quorum").path("healthy").asInt(0) == 3;
                });
        awaitHealthy();
    }

    /// Runs `member start` for all members.
    public void startAll() {
        cli().run("member", "start", "-c", cluster.name(), "--yes");
    }

    /// Fills a member's disk until etcd exits, then frees the space.
    public void fillDisk(String host) throws Exception {
        var other =
                CreatedCluster.each(status(), "host").stream()
                        .filter(each -> !each.equals(host))
                        .findFirst()
                        .orElseThrow();
        try (var volume = Volume.under(new Disk(cluster, host))) {
            awaitHealthyWithManualRestarts();
            var process = cluster.process(host);
            volume.fill();
            Awaitility.await("exit of the member on " + host)
                    .atMost(DEADLINE)
                    .pollInterval(Duration.ofMillis(50))
                    .until(() -> {
                        writeLargeValueVia(other);
                        return MemberProcess.on(cluster.dataDirectory(host))
                                .filter(process::equals)
                                .isEmpty();
                    });
            volume.free();
        }
        awaitHealthyWithManualRestarts();
    }

    /// Writes a large value through the member on this host, if the cluster has quorum.
    public void writeLargeValueVia(String host) {
        var member = member(status(), seen -> seen.path("host").asString().equals(host));
        try {
            new Etcdctl(cluster.programs(), cluster.tls())
                    .run(
                            CreatedCluster.endpoint(member),
                            "v".repeat(LARGE_BYTES),
                            "put",
                            "large-" + System.nanoTime());
        } catch (IllegalStateException noQuorumAnyMore) {
            // Expected once the disks are full.
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static boolean isHealthy(JsonNode status) {
        return status.path("health").asString().equals("healthy")
                && status.path("quorum").path("healthy").asInt(0) == 3;
    }

    public static JsonNode member(JsonNode status, Predicate<JsonNode> wanted) {
        return CreatedCluster.members(status).filter(wanted).findFirst().orElseThrow();
    }

    /// Returns the history items of this kind.
    public List<JsonNode> history(String kind) {
        return history(item -> item.path("kind").asString().equals(kind));
    }

    private List<JsonNode> history(Predicate<JsonNode> wanted) {
        var items = cli().succeed("cluster", "history", cluster.name(), "-o", "json").json();
        return StreamSupport.stream(items.path("items").spliterator(), false)
                .filter(wanted)
                .toList();
    }

    /// Returns whether this member was removed. Reads the journal directly, because polling
    /// `cluster history` every few milliseconds would use a whole CPU.
    public boolean hasRemoved(JsonNode member) throws IOException {
        return cluster.hasCompletedStep("RemoveMember", member.path("name").asString());
    }

    /// Counts the daemon's completed steps whose description starts with the prefix.
    public long daemonStepCount(String prefix) {
        return daemonStepCount(history("repair"), prefix);
    }

    /// Counts the matching steps of both the daemon and commands.
    public long stepCount(String prefix) {
        return daemonStepCount(history(_ -> true), prefix);
    }

    private static long daemonStepCount(List<JsonNode> operations, String prefix) {
        return operations.stream()
                .flatMap(item -> StreamSupport.stream(item.path("entries").spliterator(), false))
                .filter(entry -> entry.path("type").asString().equals("done"))
                .filter(entry -> entry.path("step").asString().startsWith(prefix))
                .count();
    }

    /// Waits until the daemon has refused with this code for longer than the grace period.
    public JsonNode awaitRefusal(String code) {
        awaitDecision(code, decision -> decision.path("reason").asString("").equals(code));
        Awaitility.await("still " + code)
                .during(GRACE.multipliedBy(2))
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> decision().path("reason").asString("").equals(code));
        return decision();
    }

    /// Waits until the daemon reports the cluster as healthy.
    public void awaitHealthyDecision() {
        awaitDecision(
                "a healthy cluster",
                decision -> decision.path("kind").asString().equals("healthy"));
    }

    public static void signal(long pid, String signal) throws IOException, InterruptedException {
        var kill = new ProcessBuilder("kill", "-" + signal, Long.toString(pid)).start();
        assertThat(kill.waitFor()).isZero();
    }
}
