package dev.quorate.tests.local.maintenance;

import static dev.quorate.tests.local.maintenance.Databases.MEBIBYTE;
import static dev.quorate.tests.local.maintenance.Databases.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.TestServices;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/// Tests maintenance of a managed three-member cluster.
class ManagedMaintenanceIT {
    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static CreatedCluster cluster;
    private static KeyValueClient client;

    @BeforeAll
    static void create() throws Exception {
        cluster = QUORATE.create("prod", 3, "3.6.18");
        client = KeyValueClient.of(cluster.endpoints(), cluster.tls(), Duration.ofSeconds(30));
    }

    @AfterAll
    static void close() {
        client.close();
    }

    private static CommandRun run(String command) {
        return QUORATE.run(command.split(" "));
    }

    private static JsonNode member(String role) {
        return CreatedCluster.members(cluster.status())
                .filter(member -> member.path("role").asString().equals(role))
                .findFirst()
                .orElseThrow();
    }

    private static void etcdctl(String... arguments) throws Exception {
        cluster.etcdctl(cluster.endpoints().getFirst(), arguments);
    }

    /// Leaves 12 MiB unused. etcd frees the pages only with later writes.
    private static void fragment() throws Exception {
        Databases.fill(client, "/large/", 12);
        etcdctl("del", "--prefix", "/large/");
        etcdctl("compaction", "--physical", Long.toString(client.put("/small", new byte[1])));
        await(
                "unused space on every member",
                () -> {
                    client.put("/small", new byte[1]);
                    return run("cluster defrag -c prod --dry-run -o json")
                            .json()
                            .path("steps")
                            .size();
                },
                steps -> steps == 4);
    }

    private static List<String> steps(CommandRun run) {
        return run.expect(0)
                .json()
                .path("steps")
                .valueStream()
                .filter(step -> step.path("outcome").asString().equals("done"))
                .map(step -> step.path("step").asString())
                .toList();
    }

    @Test
    void defragmentsLeaderLastWithoutLosingWrites() throws Exception {
        fragment();
        var leader = member("leader").path("name").asString();
        try (var writer = RecordingWriter.to(cluster)) {
            var steps = steps(run("cluster defrag -c prod --yes -o json"));

            assertThat(steps).hasSize(4).endsWith("defragment " + leader);
            assertThat(steps.get(2)).startsWith("transfer leadership");
            writer.verifyAllPresent(cluster);
        }
        assertThat(run("cluster defrag -c prod --dry-run").expect(0).out())
                .startsWith("Nothing to do");
        assertThat(CreatedCluster.each(cluster.status(), "dbSizeBytes"))
                .allMatch(size -> Long.parseLong(size) < 6 * MEBIBYTE);
    }

    @Test
    void loadTestSurvivesFailoverAndRemovesItsKeys() throws Exception {
        var leader = member("leader").path("name").asString();

        var run = run("cluster loadtest -c prod --rate 100 --duration 4s --failover --yes -o json");

        // A busy machine may miss the limits.
        assertThat(run.exitCode()).as(run.toString()).isIn(0, 3);
        var result = run.json();
        assertThat(run.err()).contains("Stopped " + leader, "Started " + leader);
        assertThat(result.path("lostWrites").asInt()).isZero();
        assertThat(result.path("longestWriteGapSeconds").asDouble()).isPositive();
        var puts = result.path("operations").path(0);
        assertThat(puts.path("succeeded").asInt() + puts.path("failed").asInt()).isEqualTo(200);
        assertThat(result.path("operations"))
                .hasSize(4)
                .allMatch(each ->
                        each.path("succeeded").asInt() > 0
                                && each.path("p99Millis").asDouble() > 0);
        assertThat(TestKeys.count(client, "/quorate-loadtest/")).isZero();
        assertThat(CreatedCluster.each(cluster.status(), "state")).containsOnly("healthy");
    }

    @Test
    void defragmentsNothingDuringSnapshot() throws Exception {
        try (var opened =
                        TestServices.system(QUORATE.environment(), InstantSource.system())
                                .clusters()
                                .open("prod");
                var _ = opened.lock(Role.BACKUP, "backup now", "ann")) {
            assertThat(run("cluster defrag -c prod --threshold 0 --yes").expect(9).err())
                    .contains("backup now by ann")
                    .doesNotContain("Defragmented");
        }
    }

    @Test
    void loadTestRefusesToApproachQuota() {
        run("cluster loadtest -c prod --rate 20000 --duration 1h --yes")
                .expectRefusal(6, "of its quota");
    }

    @Test
    void loadTestReportsWritesThatDisappear() throws Exception {
        var test =
                QUORATE.start("cluster loadtest -c prod --rate 100 --duration 6s --yes".split(" "));
        test.awaitCondition(() ->
                client.list("/quorate-loadtest/", 200).stream()
                                .filter(key -> key.version() > 1)
                                .count()
                        > 10);
        etcdctl("del", "--prefix", "/quorate-loadtest/");

        assertThat(test.await().expect(13).out())
                .contains("FAILED", "acknowledged writes were lost");
    }

    @Test
    void keysOfKilledLoadTestExpire() throws Exception {
        var test =
                QUORATE.start("cluster loadtest -c prod --rate 10 --duration 1m --yes".split(" "));
        assertThat(test.awaitCondition(() -> TestKeys.count(client, "/quorate-loadtest/") > 0))
                .isTrue();
        test.kill();

        await(
                "the lease to expire",
                () -> TestKeys.count(client, "/quorate-loadtest/"),
                keys -> keys == 0);
    }

    @Test
    void resumesKilledDefragmentation() throws Exception {
        fragment();
        try (var writer = RecordingWriter.to(cluster)) {
            var lines = cluster.journalLines();
            var killed = QUORATE.start("cluster defrag -c prod --yes".split(" "));
            assertThat(killed.awaitCondition(() -> cluster.journalLines() >= lines + 3)).isTrue();
            killed.kill();
            var operation =
                    run("ops list -o json")
                            .json()
                            .path("items")
                            .valueStream()
                            .filter(each -> each.path("state").asString().equals("interrupted"))
                            .findFirst()
                            .orElseThrow()
                            .path("id")
                            .asString();
            await(
                    "healthy members",
                    () -> CreatedCluster.each(cluster.status(), "state"),
                    states -> states.stream().allMatch("healthy"::equals));

            assertThat(steps(run("ops resume %s --yes -o json".formatted(operation))))
                    .hasSizeBetween(1, 3);
            writer.verifyAllPresent(cluster);
        }
        assertThat(run("cluster defrag -c prod --dry-run").expect(0).out())
                .startsWith("Nothing to do");
    }

    @Test
    void daemonDefragmentsOnScheduleUnlessPaused() throws Exception {
        fragment();
        Databases.edit(
                QUORATE,
                "prod",
                "\nspec:\n",
                "\nspec:\n  maintenance: {defrag: {cron: \"*/3 * * * * ?\"}}\n");
        run("cluster pause prod --reason test --yes").expect(0);
        var daemon = QUORATE.start("daemon", "run", "--listen", "off");
        try {
            await(
                    "a skipped run",
                    daemon::errors,
                    log -> log.contains("skipped: the cluster is paused"));
            assertThat(run("cluster defrag -c prod --dry-run --wait").expect(0).out())
                    .startsWith("Would take 4 steps");

            run("cluster resume prod --yes").expect(0);

            await("a run", daemon::errors, log -> log.contains("3 members defragmented"));
            await(
                    "a run below the threshold",
                    daemon::errors,
                    log -> log.contains("no member has 30%"));
        } finally {
            daemon.kill();
            Databases.edit(QUORATE, "prod", "    defrag:\n", "    defrag:\n      enabled: false\n");
        }
    }

    @Test
    void daemonReportsDivergedLeaderUntilItIsReplaced() throws Exception {
        var leader = member("leader");
        var name = leader.path("name").asString();
        client.put("/balance", "one-hundred-dollars".getBytes(StandardCharsets.UTF_8));
        Databases.corrupt(
                cluster.dataDirectory(leader.path("host").asString()), "one-hundred-dollars");
        Files.deleteIfExists(cluster.directory().resolve("records/hashkv.json"));
        var daemon = QUORATE.start("daemon", "run", "--listen", "off");
        try {
            var mismatch =
                    await(
                                    "the mismatch",
                                    () -> Databases.mismatches(QUORATE, "prod"),
                                    found -> !found.isEmpty())
                            .getFirst();

            assertThat(mismatch.path("message").asString())
                    .startsWith("the data of %s differs".formatted(name));
            assertThat(RemedyJson.text(mismatch.path("remedy")))
                    .isEqualTo("quorate member replace %s -c prod".formatted(name));
            run("cluster status prod").expect(3);
        } finally {
            daemon.kill();
        }
        run("member replace %s -c prod --yes".formatted(name)).expect(0);
        client.close();
        client = KeyValueClient.of(cluster.endpoints(), cluster.tls(), Duration.ofSeconds(30));
        assertThat(Databases.mismatches(QUORATE, "prod")).isEmpty();
    }
}
