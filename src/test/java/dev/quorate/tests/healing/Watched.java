package dev.quorate.tests.healing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.Disk;
import dev.quorate.tests.fixture.InProcess;
import dev.quorate.tests.fixture.ManagedCluster;
import dev.quorate.tests.fixture.MemberProcess;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.RunningCommand;
import dev.quorate.tests.fixture.Volume;

import org.awaitility.Awaitility;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.StreamSupport;

/// A local cluster of three whose lost members are replaced after a second.
public record Watched(Quorate quorate, ManagedCluster cluster) {
    /// What the specification says.
    public static final Duration GRACE = Duration.ofSeconds(1);

    private static final Duration DEADLINE = Duration.ofMinutes(3);

    /// How long a person leaves it to the daemon.
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final int LARGE_BYTES = 100_000;

    public static Watched create(Quorate quorate, String name) throws Exception {
        var cluster = quorate.create(name, 3, "3.6.16");
        var file = cluster.directory().resolve("cluster.yaml");
        var spec = Files.readString(file);
        assertThat(spec).contains("dataLost: 10s", "maxPerDay: 2");
        Files.writeString(
                file,
                spec.replace("dataLost: 10s", "dataLost: 1s")
                        .replace("maxPerDay: 2", "maxPerDay: 24"));
        return new Watched(quorate, cluster);
    }

    /// A daemon that stands by or watches.
    public RunningCommand daemon() throws IOException {
        return quorate.begin("daemon", "run", "--listen", "off");
    }

    /// Commands that are over at once.
    public InProcess here() {
        return new InProcess(quorate.home());
    }

    public JsonNode status() {
        return here().run("cluster", "status", cluster.name(), "-o", "json").json();
    }

    public JsonNode daemonStatus() {
        return here().run("daemon", "status", "-o", "json").json();
    }

    /// What the daemon last decided about the cluster.
    public JsonNode decision() {
        return daemonStatus().path("clusters").path(0).path("decision");
    }

    public JsonNode awaitDecision(String what, Predicate<JsonNode> wanted) {
        return Awaitility.await(what)
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(100))
                .until(this::decision, wanted);
    }

    public void awaitWatch(long pid) {
        awaitWatch(pid, DEADLINE);
    }

    public void awaitWatch(long pid, Duration deadline) {
        Awaitility.await("pid %d watches".formatted(pid))
                .atMost(deadline)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> {
                    var status = daemonStatus();
                    return status.path("pid").asLong() == pid
                            && status.path("clusters").path(0).path("decision").isObject();
                });
    }

    /// Three healthy voters, and not this member among them.
    public JsonNode awaitHealed(String lostId) {
        Awaitility.await("three healthy voters without " + lostId)
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> {
                    var status = status();
                    return whole(status) && !ManagedCluster.each(status, "id").contains(lostId);
                });
        return status();
    }

    public void awaitWhole() {
        Awaitility.await("three healthy voters")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> whole(status()));
    }

    /// Until the member on a host is seen to be cut off: what was done to it has had its effect.
    public void awaitPartitioned(String host) {
        Awaitility.await(host + " alone")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(50))
                .until(() ->
                        member(status(), seen -> seen.path("host").asString().equals(host))
                                .path("state")
                                .asString()
                                .equals("PARTITIONED"));
    }

    /// The same where members end more often than a daemon starts them within the hour: a person
    /// helps.
    public void awaitWholeWithHelp() {
        var patient = System.nanoTime() + PATIENCE.toNanos();
        Awaitility.await("whole, with a person's help")
                .atMost(DEADLINE)
                .until(() -> {
                    var code = decision().path("code").asString("");
                    if (code.equals("CRASH_LOOP") || System.nanoTime() > patient) {
                        startAll();
                    }
                    return status().path("quorum").path("healthy").asInt() == 3;
                });
        awaitWhole();
    }

    /// As a person does.
    public void startAll() {
        here().run("member", "start", "-c", cluster.name(), "--yes");
    }

    /// The disk of a member is full until etcd has ended of that.
    public void fillTheDiskOf(String host) throws Exception {
        var other =
                ManagedCluster.each(status(), "host").stream()
                        .filter(each -> !each.equals(host))
                        .findFirst()
                        .orElseThrow();
        try (var volume = Volume.under(new Disk(cluster, host))) {
            awaitWholeWithHelp();
            var process = cluster.process(host);
            volume.fill();
            Awaitility.await("the end of the member on " + host)
                    .atMost(DEADLINE)
                    .pollInterval(Duration.ofMillis(50))
                    .until(() -> {
                        writeMuchBy(other);
                        return MemberProcess.on(cluster.dataDirectory(host))
                                .filter(process::equals)
                                .isEmpty();
                    });
            volume.free();
        }
        awaitWholeWithHelp();
    }

    /// Writes a large value by the member on this host, if there is a quorum.
    public void writeMuchBy(String host) {
        var member = member(status(), seen -> seen.path("host").asString().equals(host));
        try {
            cluster.etcdctl(
                    ManagedCluster.endpoint(member),
                    "put",
                    "large-" + System.nanoTime(),
                    "v".repeat(LARGE_BYTES));
        } catch (IllegalStateException noQuorumAnyMore) {
            // What was wanted is near.
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static boolean whole(JsonNode status) {
        return status.path("health").asString().equals("HEALTHY")
                && status.path("quorum").path("healthy").asInt() == 3;
    }

    public static JsonNode member(JsonNode status, Predicate<JsonNode> wanted) {
        return ManagedCluster.members(status).filter(wanted).findFirst().orElseThrow();
    }

    /// The operations and decisions of this kind, as the history tells them.
    public List<JsonNode> history(String kind) {
        return history(item -> item.path("kind").asString().equals(kind));
    }

    private List<JsonNode> history(Predicate<JsonNode> wanted) {
        var items = here().done("cluster", "history", cluster.name(), "-o", "json").json();
        return StreamSupport.stream(items.path("items").spliterator(), false)
                .filter(wanted)
                .toList();
    }

    /// Whether anybody has removed this member, by the journal itself: who waits for that asks
    /// every few milliseconds, and commands that tell the history would take a whole processor.
    public boolean hasRemoved(JsonNode member) throws IOException {
        return cluster.hasDone("RemoveMember", member.path("name").asString());
    }

    /// How many steps of this kind the daemon has done.
    public long stepsDone(String prefix) {
        return stepsDone(history("repair"), prefix);
    }

    /// How many of them anybody has done.
    public long stepsDoneByAnybody(String prefix) {
        return stepsDone(history(_ -> true), prefix);
    }

    private static long stepsDone(List<JsonNode> operations, String prefix) {
        return operations.stream()
                .flatMap(item -> StreamSupport.stream(item.path("entries").spliterator(), false))
                .filter(entry -> entry.path("type").asString().equals("DONE"))
                .filter(entry -> entry.path("step").asString().startsWith(prefix))
                .count();
    }

    /// Waits until the daemon refuses with this code, and goes on refusing for longer than a lost
    /// member would be given.
    public JsonNode awaitRefusal(String code) {
        awaitDecision(code, decision -> decision.path("code").asString("").equals(code));
        Awaitility.await("still " + code)
                .during(GRACE.multipliedBy(2))
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> decision().path("code").asString("").equals(code));
        return decision();
    }

    /// Waits until nothing is left to be said.
    public void awaitContent() {
        awaitDecision("content", decision -> decision.path("kind").asString().equals("healthy"));
    }

    public static void signal(long pid, String signal) throws IOException, InterruptedException {
        var kill = new ProcessBuilder("kill", "-" + signal, Long.toString(pid)).start();
        assertThat(kill.waitFor()).isZero();
    }
}
