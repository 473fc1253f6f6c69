package dev.quorate.tests.local.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Text;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.StreamSupport;

/// Kills `backup now` with SIGKILL at random points in each stage. Checks that no partial backup is
/// listed, the next backup is complete, and leftover files are reported and removed.
@Tag("sampled")
class KilledBackupIT {
    private static final long SEED = TestTier.seed(20_261_103);
    private static final int ROUNDS = TestTier.sampleOr(1, 6);
    private static final int VALUES = 32;
    private static final int VALUE_BYTES = 1 << 20;
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    /// Leftover files count as abandoned after one day.
    private static final Duration ABANDONED = Duration.ofHours(25);

    @RegisterExtension
    private static final Quorate QUORATE =
            Quorate.forTheClass(
                    Map.of(
                            "AWS_ACCESS_KEY_ID", S3Server.ACCESS_KEY_ID,
                            "AWS_SECRET_ACCESS_KEY", S3Server.SECRET_ACCESS_KEY));

    @TempDir private static Path root;
    private static CreatedCluster cluster;

    /// The externally visible stage in which a backup is killed.
    private enum Stage {
        STREAMING,
        STORING,
        READING_BACK
    }

    @BeforeAll
    static void create() throws Exception {
        cluster = QUORATE.create("source", 1, "3.6.18");
        QUORATE.succeed("cluster", "apply", "-c", "source", "--no-encryption", "--yes");
        var random = new Random(SEED);
        var value = new byte[VALUE_BYTES];
        try (var keys = KeyValueClient.of(cluster.endpoints(), cluster.tls(), DEADLINE)) {
            for (var number = 0; number < VALUES; number++) {
                random.nextBytes(value);
                keys.put("large-" + number, value);
            }
        }
    }

    @Test
    void recoversFromKilledBackupToDirectory() throws Exception {
        var directory = Files.createDirectory(root.resolve("directory"));
        var killed =
                new Scenario(
                        new StoreTree(directory), List.of("--store", directory.toUri().toString()));
        killed.rounds();
        killed.expectLeftoversRemoved();
    }

    @Test
    void recoversFromKilledBackupToS3() throws Exception {
        var directory = Files.createDirectory(root.resolve("s3"));
        try (var server = S3Server.start(directory)) {
            server.createBucket("backups");
            System.setProperty("aws.accessKeyId", S3Server.ACCESS_KEY_ID);
            System.setProperty("aws.secretAccessKey", S3Server.SECRET_ACCESS_KEY);
            var killed =
                    new Scenario(
                            new StoreTree(directory.resolve("data")),
                            List.of(
                                    "--store",
                                    "s3://backups/killed",
                                    "--s3-endpoint",
                                    server.endpoint().toString(),
                                    "--s3-region",
                                    "us-east-1",
                                    "--s3-path-style"));
            killed.rounds();
        }
    }

    /// Kills backups to one store and tracks the backups that completed.
    private static final class Scenario {
        private final StoreTree tree;
        private final List<String> options;
        private final List<String> completed = new ArrayList<>();
        private final Random random = new Random(SEED);
        private final InProcessCli inProcess = new InProcessCli(QUORATE.stateRoot());

        Scenario(StoreTree tree, List<String> options) {
            this.tree = tree;
            this.options = options;
        }

        void rounds() throws Exception {
            for (var round = 0; round < ROUNDS; round++) {
                for (var stage : Stage.values()) {
                    var progress = random.nextDouble(0.01, 0.95);
                    killAt(stage, (long) (progress * VALUES * VALUE_BYTES));
                    expectOnlyCompleteBackups();
                    completed.add(
                            quorate("backup", "now", "-c", "source", "-o", "json")
                                    .path("id")
                                    .asString());
                    expectOnlyCompleteBackups();
                    assertThat(scratch()).as("killed while %s", stage).isEmpty();
                }
            }
            expectAllVerified();
        }

        private void killAt(Stage stage, long bytes) throws Exception {
            var stored = tree.bytes();
            var orphans = tree.orphans().size();
            var first = QUORATE.start(command("backup", "now", "-c", "source"));
            var reached =
                    switch (stage) {
                        case STREAMING -> first.awaitCondition(() -> scratchBytes() >= bytes);
                        case STORING -> first.awaitCondition(() -> tree.bytes() >= stored + bytes);
                        case READING_BACK ->
                                first.awaitCondition(() -> tree.orphans().size() > orphans);
                    };
            first.kill();
            assertThat(reached).as("killed while %s at %d bytes", stage, bytes).isTrue();
        }

        private void expectOnlyCompleteBackups() throws Exception {
            var listed = inProcess.succeed(command("backup", "list", "-c", "source", "-o", "json"));
            assertThat(ids(listed.json())).isEqualTo(completed);
            assertThat(tree.complete()).hasSameSizeAs(completed);
            var orphans = tree.orphans().size();
            if (orphans == 0) {
                assertThat(listed.err()).doesNotContain("no manifest");
            } else {
                assertThat(listed.err())
                        .contains(
                                Text.count(orphans, "object has", "objects have") + " no manifest");
            }
        }

        private void expectAllVerified() throws Exception {
            var verified = quorate("backup", "verify", "--all", "-c", "source", "-o", "json");
            assertThat(ids(verified)).containsExactlyInAnyOrderElementsOf(completed);
            assertThat(verified.path("items"))
                    .allSatisfy(item -> assertThat(item.path("passed").asBoolean()).isTrue())
                    .allSatisfy(item ->
                            assertThat(item.path("level").asString()).isEqualTo("structure"));
        }

        /// Checks that after one day the next backup removes partial files, and pruning removes
        /// data without a manifest.
        void expectLeftoversRemoved() throws Exception {
            assertThat(tree.orphans()).isNotEmpty();
            assertThat(partials()).isNotEmpty();
            for (var file : tree.files()) {
                Files.setLastModifiedTime(file, FileTime.from(Instant.now().minus(ABANDONED)));
            }
            completed.add(
                    quorate("backup", "now", "-c", "source", "-o", "json").path("id").asString());
            inProcess.succeed(command("backup", "prune", "-c", "source", "--keep", "100", "--yes"));

            assertThat(partials()).isEmpty();
            assertThat(tree.orphans()).isEmpty();
            expectOnlyCompleteBackups();
            expectAllVerified();
        }

        private List<Path> partials() throws IOException {
            return tree.files().stream()
                    .filter(file -> file.toString().endsWith(".partial"))
                    .toList();
        }

        private JsonNode quorate(String... arguments) throws Exception {
            return inProcess.succeed(command(arguments)).json();
        }

        private String[] command(String... arguments) {
            var all = new ArrayList<>(List.of(arguments));
            all.addAll(options);
            return all.toArray(String[]::new);
        }
    }

    private static List<String> ids(JsonNode items) {
        return StreamSupport.stream(items.path("items").spliterator(), false)
                .map(item -> item.path("id").asString())
                .toList();
    }

    private static long scratchBytes() throws IOException {
        return new StoreTree(scratchDirectory()).bytes();
    }

    private static List<Path> scratch() throws IOException {
        return new StoreTree(scratchDirectory()).files();
    }

    private static Path scratchDirectory() {
        return cluster.directory().resolve("scratch");
    }
}
