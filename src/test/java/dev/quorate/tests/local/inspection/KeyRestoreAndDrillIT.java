package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.MemberProcess;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;

/// Tests key restores into a running cluster, drills and the runbook.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class KeyRestoreAndDrillIT {
    private static final int KEYS = 30;

    @TempDir private static Path root;
    private static ArchivedCluster fixture;
    private static long before;

    @BeforeAll
    static void createAndDeleteConfigKeys() throws Exception {
        fixture = ArchivedCluster.start(root.resolve("home"));
        for (int i = 0; i < KEYS; i++) {
            fixture.keys.put("config/" + i, value("old " + i));
        }
        before = fixture.keys.put("other", value("other"));
        fixture.etcdctl("del", "config/", "--prefix");
        fixture.keys.put("config/0", value("new"));
        fixture.keys.put("config/1", value("old 1"));
        fixture.keys.put("config/since", value("since"));
        long last = fixture.keys.put("other", value("changed"));
        fixture.awaitArchived(last);
    }

    @AfterAll
    static void tearDown() throws Exception {
        fixture.close();
    }

    private static byte[] value(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String[] keys(String... more) {
        var line =
                new ArrayList<>(
                        List.of(
                                "restore",
                                "keys",
                                "-c",
                                ArchivedCluster.NAME,
                                "--prefix",
                                "config/",
                                "--to-revision",
                                Long.toString(before)));
        line.addAll(List.of(more));
        return line.toArray(String[]::new);
    }

    @Test
    @Order(1)
    void exportsKeysToOwnerOnlyFile() throws Exception {
        assertThat(fixture.quorate.succeed(keys()).out().lines()).hasSize(KEYS + 1);
        var file = root.resolve("keys.jsonl");
        assertThat(fixture.quorate.succeed(keys("--to-file", file.toString(), "--dry-run")).out())
                .contains("Would write %d keys".formatted(KEYS));
        assertThat(file).doesNotExist();
        fixture.quorate.succeed(keys("--to-file", file.toString()));

        assertThat(Files.readAllLines(file)).hasSize(KEYS);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        fixture.quorate.run(keys("--to-file", file.toString())).expectRefusal(2, "already exists");
    }

    @Test
    @Order(1)
    void refusesAKeyOrPrefixThatDoesNotExist() throws Exception {
        var file = root.resolve("missing.jsonl");
        for (var selection : List.of("--key config/since", "--prefix confgi/")) {
            for (var action : List.of("--values", "--to-file " + file, "--into dev --yes")) {
                restoreKeys("%s --to-revision %d %s".formatted(selection, before, action))
                        .expectRefusal(5, "at revision " + before, "quorate backup log -c dev");
            }
        }

        assertThat(file).doesNotExist();
        fixture.quorate.succeed(keys("--changed-after", Long.toString(before)));
    }

    @Test
    @Order(3)
    void leavesOutALockUnlessItIsSelectedByName() throws Exception {
        String lease = fixture.etcdctl("lease", "grant", "600").split(" ")[1];
        fixture.etcdctl("put", "app/lock", "holder", "--lease", lease);
        long revision = fixture.keys.put("app/setting", value("on"));
        fixture.etcdctl("del", "app/", "--prefix");
        fixture.etcdctl("lease", "revoke", lease);
        fixture.awaitArchived(revision + 1);
        String target = " --into dev --to-revision " + revision;

        assertThat(restoreKeys("--prefix app/ --dry-run" + target).expect(0).err())
                .contains("1 key that had a lease", "app/lock");
        var result = restoreKeys("--prefix app/ --yes -o json" + target).expect(0).json();
        assertThat(result.path("leftOut")).hasToString("[\"app/lock\"]");
        assertThat(TestKeys.get(fixture.keys, "app/setting")).contains(value("on"));
        assertThat(TestKeys.get(fixture.keys, "app/lock")).isEmpty();

        assertThat(restoreKeys("--key app/lock --yes" + target).expect(0).err())
                .contains("will not expire");
        assertThat(TestKeys.get(fixture.keys, "app/lock")).contains(value("holder"));
    }

    private static CommandRun restoreKeys(String options) throws Exception {
        return fixture.quorate.run(("restore keys -c dev " + options).split(" "));
    }

    @Test
    @Order(2)
    void writesNothingOnConflictUnlessSkipOrOverwriteIsSet() throws Exception {
        fixture.quorate
                .run(keys("--into", ArchivedCluster.NAME, "--yes"))
                .expectRefusal(6, "config/0");
        fixture.quorate
                .run(keys("--into", ArchivedCluster.NAME, "--yes", "--on-conflict", "fail"))
                .expectRefusal(6, "config/0");

        assertThat(TestKeys.count(fixture.keys, "config/")).isEqualTo(3);
    }

    @Test
    @Order(3)
    void restoresMissingKeysAndLeavesOtherKeysUnchanged() throws Exception {
        var outcome =
                fixture.quorate
                        .succeed(
                                keys(
                                        "--into",
                                        ArchivedCluster.NAME,
                                        "--on-conflict",
                                        "skip",
                                        "--yes",
                                        "-o",
                                        "json"))
                        .json();

        assertThat(outcome.path("written").asLong()).isEqualTo(KEYS - 2);
        assertThat(outcome.path("same").asLong()).isEqualTo(1);
        assertThat(outcome.path("skipped").asLong()).isEqualTo(1);
        assertThat(TestKeys.get(fixture.keys, "config/0")).contains(value("new"));
        assertThat(TestKeys.get(fixture.keys, "config/7")).contains(value("old 7"));
        assertThat(TestKeys.get(fixture.keys, "other")).contains(value("changed"));
        fixture.quorate.succeed(
                keys("--into", ArchivedCluster.NAME, "--on-conflict", "overwrite", "--yes"));
        assertThat(TestKeys.get(fixture.keys, "config/0")).contains(value("old 0"));
        assertThat(TestKeys.get(fixture.keys, "config/since")).contains(value("since"));
        assertThat(TestKeys.get(fixture.keys, "other")).contains(value("changed"));
        assertThat(
                        fixture.quorate
                                .succeed("cluster", "history", ArchivedCluster.NAME, "--steps")
                                .out())
                .containsPattern(
                        "restore keys -c dev --prefix config/ --to-revision [0-9a-f]{16}-\\w+@"
                                + before)
                .contains("--on-conflict skip", "write %d keys".formatted(KEYS - 2))
                .contains("--on-conflict overwrite");
    }

    @Test
    @Order(4)
    void drillVerifiesRestoreMeasuresTimeAndCleansUp() throws Exception {
        assertThat(fixture.quorate.run("dr", "status", "-c", ArchivedCluster.NAME).exitCode())
                .isEqualTo(3);
        var guess = estimate();

        var run =
                fixture.quorate.succeed(
                        "dr",
                        "drill",
                        "-c",
                        ArchivedCluster.NAME,
                        "--to-revision",
                        Long.toString(before),
                        "-o",
                        "json");
        var drill = run.json();

        assertThat(run.err())
                .containsPattern("Total time: .*plan .*recovery .*key comparison .*cleanup");

        assertThat(drill.path("passed").asBoolean()).isTrue();
        assertThat(drill.path("keys").asLong()).isEqualTo(KEYS + 1);
        assertThat(drill.path("phaseSeconds").path("total").asDouble()).isPositive();
        assertNothingIsLeft();
        var status =
                fixture.quorate
                        .succeed("dr", "status", "-c", ArchivedCluster.NAME, "-o", "json")
                        .json();
        assertThat(status.path("items").get(0)).isEqualTo(drill);
        assertThat(status.path("lastAgeSeconds").asLong()).isNotNegative();
        // The estimate now equals the measured times of the drill.
        var estimate = estimate();
        assertThat(guess.path("firstGuess").asBoolean()).isTrue();
        assertThat(estimate.path("firstGuess").asBoolean()).isFalse();
        for (var phase : List.of("fetch", "rebuild", "install", "start", "verify")) {
            assertThat(estimate.path(phase).asDouble())
                    .as(phase)
                    .isCloseTo(drill.path("phaseSeconds").path(phase).asDouble(), within(0.02));
        }
    }

    private static JsonNode estimate() {
        return fixture.quorate
                .succeed(
                        "restore",
                        "plan",
                        "-c",
                        ArchivedCluster.NAME,
                        "--to-revision",
                        Long.toString(before),
                        "--as",
                        "other",
                        "--local",
                        "1",
                        "-o",
                        "json")
                .json()
                .path("estimate");
    }

    @Test
    @Order(5)
    void everyRunbookCommandExists() throws Exception {
        var runbook = fixture.quorate.succeed("dr", "runbook", "-c", ArchivedCluster.NAME).out();

        assertThat(runbook).contains("revisions 1 to ").contains("Last drill").contains("passed");
        for (var command : RunbookParser.of(runbook)) {
            fixture.quorate.succeed(RunbookParser.helpOf(command));
        }
        assertThat(RunbookParser.of(runbook)).hasSizeGreaterThan(15);
    }

    @Test
    @Order(6)
    void everyStoredObjectIsDocumented() throws Exception {
        fixture.stopArchiver();

        var objects =
                FormatsPage.expectAllOf(
                        fixture.quorate.stateRoot().resolve("store").resolve(ArchivedCluster.NAME));

        assertThat(objects)
                .anyMatch(name -> name.contains("/drills/"))
                .anyMatch(name -> name.endsWith(".qlog.zst"))
                .anyMatch(name -> name.endsWith("manifest.json"))
                .contains("cluster.json");
    }

    private static void assertNothingIsLeft() throws Exception {
        var drills = fixture.quorate.stateRoot().resolve("drills");
        assertThat(MemberProcess.under(drills)).isEmpty();
        assertThat(drills.resolve(ArchivedCluster.NAME)).doesNotExist();
        JsonNode clusters = fixture.quorate.succeed("cluster", "list", "-o", "json").json();
        assertThat(clusters.path("items")).hasSize(1);
    }
}
