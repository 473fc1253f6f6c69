package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.MemberProcess;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/// Tests failures reported in another etcd backup tool, for the cases that need real members.
/// `docs/reference/reliability.md` lists all cases.
class KnownBackupFailuresIT {
    private static final String VERSION = "3.6.18";

    /// Shorter than a restore on a busy machine, but long enough to take a backup.
    private static final String TTL_SECONDS = "6";

    @TempDir private static Path root;
    private static RestoreFixture bench;

    @BeforeAll
    static void startArchivedCluster() throws Exception {
        bench = RestoreFixture.start(root.resolve("home"), VERSION);
        bench.awaitArchived(bench.change("put", "first", "1"));
    }

    @AfterAll
    static void tearDown() throws Exception {
        bench.close();
    }

    private static CommandRun restore(long revision, String... place) {
        var command =
                new ArrayList<>(
                        List.of("restore", "run", "-c", "dev", "--to-revision", "" + revision));
        command.addAll(List.of(place));
        command.addAll(List.of("--yes", "-o", "json"));
        return bench.manager.run(command.toArray(String[]::new));
    }

    private static String lease(String seconds) throws Exception {
        return bench.etcdctl("lease", "grant", seconds).split(" ")[1];
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    /// A key whose lease is still alive at revision `last`, with a backup between `put` and `last`.
    private record Leased(String id, long put, long last) {
        /// Retries, because the lease may expire too early on a busy machine.
        static Leased session() {
            return await("a lease that outlives a backup")
                    .atMost(RestoreFixture.DEADLINE)
                    .until(Leased::attempt, Optional::isPresent)
                    .orElseThrow();
        }

        private static Optional<Leased> attempt() throws Exception {
            var id = lease(TTL_SECONDS);
            var put = bench.change("put", "session", "live", "--lease=" + id);
            bench.manager.succeed("backup", "now", "-c", "dev");
            var last = bench.change("put", "after", "1");
            return bench.etcdctl("get", "session", "--rev=" + last).contains("live")
                    ? Optional.of(new Leased(id, put, last))
                    : Optional.empty();
        }
    }

    @Test
    void leaseExpiryDuringRestoreDoesNotAffectResult() throws Exception {
        var leased = Leased.session();
        var last = leased.last();
        bench.awaitArchived(last);
        var file = root.resolve("leased.db");

        restore(last, "--to-file", file.toString()).expect(0);
        var restored = restore(last, "--as", "leased", "--local", "1").expect(0).json();

        assertThat(RestoreFixture.pairs(file, 0))
                .anySatisfy(pair ->
                        assertThat(pair)
                                .startsWith(base64("session") + "=")
                                .contains("mod " + leased.put() + " ")
                                .endsWith("lease " + Long.parseLong(leased.id(), 16)));
        assertThat(restored.path("verification").path("revision").asLong()).isEqualTo(last);
        assertThat(restored.path("verification").path("equal").asBoolean()).isTrue();
        // The restored lease is active, so it also expires in the new cluster.
        await("the lease expires")
                .atMost(RestoreFixture.DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() ->
                        bench.pairs("leased").stream()
                                .noneMatch(pair -> pair.startsWith(base64("session") + "=")));
        bench.manager.succeed("cluster", "destroy", "leased", "--confirm", "leased");
    }

    @Test
    void keyAttachedToLeaseAfterSnapshotKeepsLease() throws Exception {
        bench.manager.succeed("backup", "now", "-c", "dev");
        var lease = lease("3600");
        var put = bench.change("put", "first", "2", "--lease=" + lease);
        bench.awaitArchived(put);
        var file = root.resolve("put-again.db");

        restore(put, "--to-file", file.toString()).expect(0);

        assertThat(RestoreFixture.pairs(file, 0))
                .anySatisfy(pair ->
                        assertThat(pair)
                                .startsWith(base64("first") + "=")
                                .endsWith("lease " + Long.parseLong(lease, 16)));
    }

    /// Watches do not report user changes, so the archiver polls for them.
    @Test
    void addingUserTriggersNewSnapshot() throws Exception {
        bench.manager.succeed("backup", "now", "-c", "dev");
        var before = backups();
        long revision = bench.change("get", "any");
        bench.etcdctl("user", "add", "carla:secret");

        await("a snapshot with the new user")
                .atMost(RestoreFixture.DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> backups() > before);
        assertThat(bench.change("get", "any")).isEqualTo(revision);
        assertThat(bench.archived().catalog().authChanges())
                .singleElement()
                .satisfies(change -> assertThat(change.revision()).isEqualTo(revision));
        bench.manager.succeed(
                "restore",
                "run",
                "-c",
                "dev",
                "--latest",
                "--as",
                "users",
                "--local",
                "1",
                "--yes");

        assertThat(bench.etcdctlOf("users", "user", "list")).contains("carla");
        bench.manager.succeed("cluster", "destroy", "users", "--confirm", "users");
    }

    private static int backups() {
        return bench.manager
                .succeed("backup", "list", "-c", "dev", "-o", "json")
                .json()
                .path("items")
                .size();
    }

    /// Raises etcd's request limit, so that a watch response exceeds gRPC's default limit of 4 MiB.
    @Test
    void restoresFiveMegabyteValue() throws Exception {
        var stateRoot = Files.createDirectory(root.resolve("large"));
        var file =
                Files.writeString(
                        root.resolve("large.yaml"),
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: dev}
                        spec:
                          version: %s
                          members: 1
                          hosts:
                            - {name: local-1, local: true, address: 127.0.0.1, clientPort: %d, peerPort: %d, dataDir: %s}
                          etcd: {flags: {max-request-bytes: 10485760}}
                        """
                                .formatted(
                                        VERSION,
                                        TestPorts.free(),
                                        TestPorts.free(),
                                        stateRoot.resolve("data/dev/local-1")));
        var value = new byte[5_000_025];
        new Random(3).nextBytes(value);
        try (var large = RestoreFixture.start(stateRoot, VERSION, "-f", file.toString())) {
            large.awaitArchived(large.put("large", value));
            large.awaitArchived(large.change("put", "after", "1"));
            var expected = large.pairs("dev");
            assertThat(expected)
                    .anyMatch(pair -> pair.contains(Base64.getEncoder().encodeToString(value)));

            large.manager.succeed(
                    "restore",
                    "run",
                    "-c",
                    "dev",
                    "--latest",
                    "--as",
                    "again",
                    "--local",
                    "1",
                    "--yes");

            assertThat(large.pairs("again")).isEqualTo(expected);
        }
    }

    @Test
    void failedRestoreLeavesNoDataDirectoryOrFile() throws Exception {
        bench.manager.succeed("backup", "now", "-c", "dev");
        var last = bench.change("put", "half", incompressible());
        bench.awaitArchived(last);
        var segment = bench.segment(last);
        var intact = Files.readAllBytes(segment);
        var damaged = intact.clone();
        damaged[intact.length / 2] ^= 1;
        replace(segment, damaged);
        var file = root.resolve("half.db");
        try {
            restore(last, "--to-file", file.toString()).expectRefusal(13, "corrupt");
            restore(last, "--as", "half", "--local", "1").expectRefusal(13, "corrupt");

            assertThat(file).doesNotExist();
            var data = bench.manager.stateRoot().resolve("data/half");
            assertThat(MemberProcess.under(data)).isEmpty();
            if (Files.exists(data)) {
                try (var left = Files.walk(data)) {
                    assertThat(left.filter(path -> path.endsWith("member"))).isEmpty();
                }
            }
        } finally {
            replace(segment, intact);
        }
        restore(last, "--as", "half", "--local", "1").expect(0);
        bench.manager.succeed("cluster", "destroy", "half", "--confirm", "half");
    }

    /// Returns a value large enough that the middle of the segment file is in its body.
    private static String incompressible() {
        return new Random(7)
                .ints(2_000, 'a', 'z')
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    private static void replace(Path file, byte[] content) throws Exception {
        Files.delete(file);
        Files.write(file, content);
    }

    @Test
    void restoreFromEmptyOrMistypedStoreFails() throws Exception {
        var empty = "file://" + Files.createDirectory(root.resolve("empty"));
        var mistyped = "file://" + root.resolve("mistyped");

        fromStore(empty, "dev").expectRefusal(8, "no backup");
        fromStore(empty, "devv").expectRefusal(5, "devv");
        fromStore(mistyped, "dev").expectRefusal(11, "mistyped");
    }

    private static CommandRun fromStore(String store, String name) {
        return bench.manager.run(
                "restore",
                "run",
                "-c",
                name,
                "--store",
                store,
                "--latest",
                "--as",
                "none",
                "--local",
                "1",
                "--yes");
    }
}
