package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/// Tests the commands that inspect backups, using keys that were deleted and then compacted.
class BackupInspectionIT {
    private static final int PODS = 40;

    @TempDir private static Path root;
    private static ArchivedCluster fixture;
    private static long beforeTheBurst;
    private static Instant beforeTheDeletions;
    private static JsonNode backup;

    @BeforeAll
    static void createAndDeletePods() throws Exception {
        fixture = ArchivedCluster.start(root.resolve("home"));
        var keys = fixture.keys;
        for (int i = 0; i < PODS; i++) {
            keys.put("/registry/pods/shop/web-" + i, value("pod " + i));
        }
        keys.put("/registry/secrets/shop/stripe", new byte[3000]);
        keys.put("/registry/secrets/shop/stripe", value("second"));
        keys.put("odd\u0001key", value("x"));
        var lease = fixture.etcdctl("lease", "grant", "3600").split(" ")[1];
        fixture.etcdctl("put", "leased", "y", "--lease=" + lease);
        beforeTheBurst = keys.put("/registry/configmaps/shop/a", value("kept"));
        fixture.awaitArchived(beforeTheBurst);
        beforeTheDeletions = Instant.now();
        fixture.etcdctl("del", "/registry/pods/", "--prefix");
        keys.delete("/registry/secrets/shop/stripe");
        long last = keys.put("/registry/configmaps/shop/b", value("later"));
        fixture.awaitArchived(last);
        fixture.etcdctl("compact", Long.toString(last));
        // Exits with a warning, because more than half of the keys were deleted.
        backup =
                fixture.quorate
                        .run("backup", "now", "-c", ArchivedCluster.NAME, "-o", "json")
                        .json();
    }

    @AfterAll
    static void tearDown() throws Exception {
        fixture.close();
    }

    private static byte[] value(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static List<JsonNode> items(JsonNode document) {
        return document.path("items").valueStream().toList();
    }

    @Test
    void logShowsHistoryOfDeletedAndCompactedKey() {
        var log =
                fixture.quorate
                        .succeed(
                                "backup",
                                "log",
                                "-c",
                                ArchivedCluster.NAME,
                                "--key",
                                "/registry/secrets/shop/stripe",
                                "--values",
                                "-o",
                                "json")
                        .json();

        assertThat(items(log))
                .extracting(item -> item.path("op").asString())
                .containsExactly("lineage", "create", "put", "delete");
        var put = items(log).get(2);
        assertThat(put.path("value").asString()).isEqualTo("second");
        assertThat(put.path("version").asLong()).isEqualTo(2);
        assertThat(put.path("timed").asBoolean()).isTrue();
        assertThat(items(log).getLast().path("revision").asLong()).isEqualTo(beforeTheBurst + 2);
    }

    @Test
    void logFiltersByTime() {
        assertThat(secretChanges("--since", beforeTheDeletions.toString()))
                .containsExactly("delete");
        assertThat(secretChanges("--until", "now-1h")).isEmpty();
        assertThat(secretChanges("--until", Instant.now().toString()))
                .containsExactly("create", "put", "delete");
    }

    private static List<String> secretChanges(String limit, String time) {
        var log =
                fixture.quorate
                        .succeed(
                                "backup",
                                "log",
                                "-c",
                                ArchivedCluster.NAME,
                                "--key",
                                "/registry/secrets/shop/stripe",
                                limit,
                                time,
                                "-o",
                                "json")
                        .json();
        return items(log).stream()
                .map(item -> item.path("op").asString())
                .filter(op -> !op.equals("lineage"))
                .toList();
    }

    @Test
    void logEscapesBinaryKeysAndAcceptsEscapedKeys() {
        var table =
                fixture.quorate
                        .succeed("backup", "log", "-c", ArchivedCluster.NAME, "--prefix", "odd")
                        .out();

        assertThat(table).contains("odd\\x01key").doesNotContain("\u0001");
        assertThat(
                        fixture.quorate
                                .succeed(
                                        "backup",
                                        "log",
                                        "-c",
                                        ArchivedCluster.NAME,
                                        "--key",
                                        "odd\\x01key",
                                        "--json-lines")
                                .out()
                                .lines())
                .hasSize(2)
                .allMatch(line -> line.startsWith("{\"op\":"));
    }

    @Test
    void findReportsMassDeletionAndPrecedingRevision() {
        var found =
                fixture.quorate.succeed(
                        "backup",
                        "log",
                        "-c",
                        ArchivedCluster.NAME,
                        "--deleted",
                        "/registry/",
                        "--at-least",
                        "2");

        assertThat(found.out().lines())
                .hasSize(2)
                .last()
                .asString()
                .contains("/registry/pods/shop/");
        assertThat(found.err())
                .contains("%d deletions under /registry/pods/shop/".formatted(PODS))
                .contains("the last revision before them is %d".formatted(beforeTheBurst))
                .contains("--to-revision " + beforeTheBurst);
    }

    @Test
    void showCountsKeysByResourceType() {
        var contents =
                fixture.quorate
                        .succeed(
                                "backup",
                                "show",
                                backup.path("id").asString(),
                                "-c",
                                ArchivedCluster.NAME,
                                "-o",
                                "json")
                        .json()
                        .path("contents");

        assertThat(contents.path("keys").asLong()).isEqualTo(backup.path("keys").asLong());
        assertThat(contents.path("leases").asLong()).isEqualTo(1);
        assertThat(contents.path("leasedKeys").asLong()).isEqualTo(1);
        assertThat(contents.path("auth").path("enabled").asBoolean()).isFalse();
        assertThat(contents.path("prefixes").valueStream())
                .anySatisfy(group -> {
                    assertThat(group.path("prefix").asString()).isEqualTo("/registry/configmaps/");
                    assertThat(group.path("keys").asLong()).isEqualTo(2);
                });
        assertThat(contents.path("largest").get(0).path("key").asString())
                .startsWith("/registry/configmaps/");
    }
}
