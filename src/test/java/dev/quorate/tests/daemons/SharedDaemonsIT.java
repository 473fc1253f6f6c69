package dev.quorate.tests.daemons;

import static dev.quorate.tests.adoption.AdoptedCluster.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.adoption.AdoptedCluster;
import dev.quorate.tests.alerts.Receiver;
import dev.quorate.tests.fixture.ExternalEtcd;
import dev.quorate.tests.fixture.ExternalEtcd.Transport;
import dev.quorate.tests.fixture.InProcessCli;
import dev.quorate.tests.fixture.ManagedCluster;
import dev.quorate.tests.fixture.Ports;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.RecordingWriter;
import dev.quorate.tests.fixture.RunningCommand;
import dev.quorate.tests.fixture.StateEtcd;
import dev.quorate.tests.repair.DaemonTestCluster;
import dev.quorate.tests.servers.Fleet;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests two daemons that have their state in etcd and share only the backup store.
class SharedDaemonsIT {
    private static final Duration OUTAGE = Duration.ofMinutes(1);

    @TempDir private Path directory;

    private final List<ExternalEtcd> clusters = new ArrayList<>();
    private final List<RunningCommand> daemons = new ArrayList<>();
    private final int secondPort = Ports.free();
    private StateEtcd state;
    private Quorate first;
    private Quorate second;

    @BeforeEach
    void startState() throws Exception {
        state = StateEtcd.start(directory.resolve("state"));
        clusters.add(state.etcd());
        var variables = state.variables();
        first = Quorate.forTheClass(variables);
        second = Quorate.forTheClass(variables);
    }

    @AfterEach
    void stopAll() throws IOException {
        for (var daemon : daemons) {
            System.out.println(daemon.errors());
        }
        first.remove();
        second.remove();
        clusters.forEach(ExternalEtcd::close);
    }

    @Test
    void takesOverAnExternalClusterFromAKilledDaemon() throws Exception {
        var etcd = etcd("prod", Transport.MUTUAL_TLS);
        var prod = new AdoptedCluster(first, etcd, directory);
        var active = start(first);
        awaitArchiver(active);
        var standby = start(second);
        try (var writer = RecordingWriter.to(etcd.endpoints(), etcd.credentials())) {
            long begun = System.nanoTime();
            active.kill();

            awaitArchiver(standby);

            printTakeover("killed", begun);
            assertAllRestorable(prod, writer);
        }
    }

    @Test
    @Tag("full")
    void pausedDaemonLeavesTheClusterAndItsAlertsToItsSuccessor() throws Exception {
        var etcd = ExternalEtcd.start(Fleet.VERSION, directory.resolve("prod"), 3, Transport.PLAIN);
        clusters.add(etcd);
        var prod = new AdoptedCluster(first, etcd, directory);
        try (var receiver = new Receiver();
                var writer = RecordingWriter.to(etcd.endpoints(), etcd.credentials())) {
            notify(first, receiver.url("/first"));
            notify(second, receiver.url("/second"));
            var active = start(first);
            awaitArchiver(active);
            var standby = start(second);
            etcd.member(3).stop();
            receiver.await("/first", "QuorateNoFailureTolerance", "firing");
            long begun = System.nanoTime();
            DaemonTestCluster.signal(active.pid(), "STOP");
            try {
                awaitArchiver(standby);
                printTakeover("paused", begun);
            } finally {
                DaemonTestCluster.signal(active.pid(), "CONT");
            }
            awaitRegistered(active);
            etcd.member(3).start();

            receiver.await("/second", "QuorateNoFailureTolerance", "resolved");
            assertThat(receiver.alerts("/first", "QuorateNoFailureTolerance")).hasSize(1);
            assertAllRestorable(prod, writer);
            assertThat(owners()).containsExactly(standby.pid());
        }
    }

    @Test
    @Tag("full")
    void keepsArchivingAndRaisesAConditionWhileTheStateIsUnavailable() throws Exception {
        var etcd = etcd("prod", Transport.MUTUAL_TLS);
        var prod = new AdoptedCluster(first, etcd, directory);
        try (var receiver = new Receiver();
                var writer = RecordingWriter.to(etcd.endpoints(), etcd.credentials())) {
            notify(second, receiver.url("/hook"));
            var active = start(second);
            awaitArchiver(active);
            start(first);
            long lines = active.errors().lines().count();
            long end = System.nanoTime() + OUTAGE.toNanos();
            state.member().kill();

            receiver.await("/hook", "QuorateStateUnavailable", "firing");
            assertThat(get("/metrics", ""))
                    .containsPattern("quorate_cluster_condition.*StateUnavailable.* 1");
            do {
                long revision = prod.put("/outage", "value");
                await("revision " + revision, this::lastStoredRevision, last -> last >= revision);
            } while (System.nanoTime() - end < 0);
            assertThat(active.errors().lines().skip(lines)).hasSizeLessThan(5);
            state.member().start();
            state.etcd().awaitReady();

            receiver.await("/hook", "QuorateStateUnavailable", "resolved");
            assertAllRestorable(prod, writer);
        }
    }

    @Test
    @Tag("full")
    void dividesClustersAndLeavesThoseWithUnreadableCredentials() throws Exception {
        var secured = etcd("a", Transport.MUTUAL_TLS);
        var etcds = Map.of("a", secured, "b", etcd("b", Transport.PLAIN));
        var store = Files.createDirectories(directory.resolve("store"));
        etcds.forEach((name, etcd) -> {
            var adopt = new ArrayList<>(List.of("cluster", "adopt", name, "--yes"));
            adopt.add("--store=file://" + store);
            adopt.addAll(etcd.adoptFlags());
            first.succeed(adopt.toArray(String[]::new));
        });
        try (var receiver = new Receiver()) {
            notify(second, receiver.url("/hook"));
            var one = start(first);
            await("both clusters", this::owners, List.of(one.pid(), one.pid())::equals);
            var two = start(second);

            await("one cluster each", this::owners, List.of(two.pid(), one.pid())::equals);
            var token = second.succeed("ui", "--token").out().strip();
            await(
                    "both clusters in one dashboard",
                    () -> new JsonMapper().readTree(get("/api/v1/clusters", token)),
                    list -> list.toString().split("HEALTHY", -1).length == 3);
            assertThat(second.succeed("ui").out()).contains(":" + secondPort);
            var status = first.run("daemon", "status").out();
            System.out.println(status);
            assertThat(status)
                    .containsPattern("\\(pid %d\\) +a\n".formatted(two.pid()))
                    .containsPattern("\\(pid %d\\) +b\n".formatted(one.pid()));

            var key = secured.keyFile();
            var moved = Files.move(key, directory.resolve("moved.key"));
            two.kill();
            two = start(second);
            var alert = receiver.await("/hook", "QuorateNotMonitored", "firing");
            assertThat(alert.toString()).contains(key.toString());
            assertThat(owners().getFirst()).isZero();
            System.out.println(first.run("daemon", "status").expect(3).out());

            Files.move(moved, key);
            await("all clusters monitored", this::owners, pids -> !pids.contains(0L));
            receiver.await("/hook", "QuorateNotMonitored", "resolved");
        }
    }

    @Test
    @Tag("full")
    void finishesTheReplacementOfAKilledDaemon() throws Exception {
        var fleet = Fleet.shared().reset();
        var store = Files.createDirectories(directory.resolve("store"));
        var cluster =
                fleet.create(
                        first,
                        "prod",
                        3,
                        3,
                        "backup: {store: 'file://%s'}".formatted(store),
                        "replacement: {grace: {dataLost: 1s}}");
        var active = start(first);
        awaitArchiver(active);
        var standby = start(second);
        try (var writer = RecordingWriter.to(cluster)) {
            fleet.host(2)
                    .succeed(
                            "rm -rf /var/lib/etcd/prod/member; systemctl kill -s KILL"
                                    + " quorate-etcd-prod");
            assertThat(active.awaitCondition(() -> active.errors().contains("as a learner")))
                    .isTrue();
            active.kill();
            long begun = System.nanoTime();
            assertThat(ManagedCluster.each(cluster.status(), "state"))
                    .filteredOn("HEALTHY"::equals)
                    .hasSizeLessThan(3);

            await("the takeover", this::owners, List.of(standby.pid())::equals);
            printTakeover("killed during a replacement", begun);
            var healthy =
                    await(
                            "three healthy voters",
                            cluster::status,
                            status -> status.at("/quorum/healthy").asInt() == 3);

            assertThat(ManagedCluster.each(healthy, "name"))
                    .containsExactly("prod-1", "prod-3", "prod-4");
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
            var file = directory.resolve("keys.jsonl");
            await(
                    "all acknowledged writes in the archive",
                    () -> {
                        Files.deleteIfExists(file);
                        second.succeed(
                                "restore",
                                "keys",
                                "-c",
                                "prod",
                                "--latest",
                                "--prefix",
                                "writer/",
                                "--to-file",
                                file.toString());
                        return Files.readString(file);
                    },
                    restored ->
                            writer.keys().stream().allMatch(key -> restored.contains(key + "\"")));
            second.succeed("backup", "window", "-c", "prod");
        }
    }

    private ExternalEtcd etcd(String name, Transport transport) throws IOException {
        clusters.add(ExternalEtcd.start(Fleet.VERSION, directory.resolve(name), 1, transport));
        return clusters.getLast();
    }

    private RunningCommand start(Quorate manager) throws IOException {
        var listen = manager.equals(second) ? "127.0.0.1:" + secondPort : "off";
        daemons.add(manager.start("daemon", "run", "--listen", listen));
        awaitRegistered(daemons.getLast());
        return daemons.getLast();
    }

    private static void notify(Quorate manager, String url) throws IOException {
        Files.writeString(
                manager.home().resolve("daemon.yaml"),
                "notifications:\n  - webhook: {url: '%s'}\n".formatted(url));
    }

    private JsonNode status() {
        return first.run("daemon", "status", "-o", "json").json();
    }

    /// Returns the pid of each cluster's daemon, or 0.
    private List<Long> owners() {
        return status().path("clusters")
                .valueStream()
                .map(each -> each.at("/daemon/pid").asLong(0))
                .toList();
    }

    private void awaitRegistered(RunningCommand daemon) {
        await(
                "daemon " + daemon.pid(),
                () -> {
                    assertThat(daemon.isRunning()).as(daemon.errors()).isTrue();
                    return status().path("daemons").valueStream();
                },
                all -> all.anyMatch(each -> each.path("pid").asLong() == daemon.pid()));
    }

    private void awaitArchiver(RunningCommand daemon) {
        await("the lock of daemon " + daemon.pid(), this::owners, List.of(daemon.pid())::equals);
        var locked = Instant.now();
        await(
                "the archiver of daemon " + daemon.pid(),
                () ->
                        first.run("backup", "archive", "status", "-c", "prod", "-o", "json")
                                .json()
                                .path("daemon"),
                archiver ->
                        Instant.parse(
                                                archiver.path("currentAsOf")
                                                        .asString(Instant.EPOCH.toString()))
                                        .isAfter(locked)
                                && archiver.path("state").asString().equals("streaming"));
    }

    private static void printTakeover(String event, long begun) {
        System.out.printf(
                "took over %d ms after the active daemon was %s%n",
                Duration.ofNanos(System.nanoTime() - begun).toMillis(), event);
    }

    /// Reads the backup store without any state.
    private long lastStoredRevision() throws IOException {
        var window =
                new InProcessCli(directory.resolve("no-state"))
                        .succeed(
                                "backup",
                                "window",
                                "-c",
                                "prod",
                                "--store",
                                "file://" + directory.resolve("store"),
                                "-o",
                                "json")
                        .json();
        return window.findValues("lastRevision").stream()
                .mapToLong(JsonNode::asLong)
                .max()
                .orElseThrow();
    }

    private void assertAllRestorable(AdoptedCluster prod, RecordingWriter writer) throws Exception {
        writer.awaitProgress();
        writer.stop();
        prod.assertArchivesWrites();
        assertThat(prod.restored("--latest").keySet()).containsAll(writer.keys());
        assertThat(prod.window().path("gaps")).isEmpty();
        second.succeed("backup", "window", "-c", "prod");
    }

    private String get(String path, String token) throws IOException {
        var connection =
                URI.create("http://127.0.0.1:" + secondPort + path).toURL().openConnection();
        connection.setRequestProperty("Authorization", "Bearer " + token);
        try (var in = connection.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
