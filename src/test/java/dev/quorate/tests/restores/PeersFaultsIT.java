package dev.quorate.tests.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.fixture.CommandRun;
import dev.quorate.tests.fixture.MemberProcess;
import dev.quorate.tests.fixture.Ports;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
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

/// Faults that the leading backup tool for etcd was found to have, as what goes right here: those
/// that need real members. `docs/reference/peer-faults.md` has all of them.
class PeersFaultsIT {
    private static final String VERSION = "3.6.16";

    /// Shorter than a restore on a machine that is busy, and long enough to take a backup in.
    private static final String TTL_SECONDS = "6";

    @TempDir private static Path root;
    private static PointBench bench;

    @BeforeAll
    static void aClusterWhoseChangesAreArchived() throws Exception {
        bench = PointBench.start(root.resolve("home"), VERSION);
        bench.awaitArchived(bench.change("put", "first", "1"));
    }

    @AfterAll
    static void end() throws Exception {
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

    /// A key under a lease that still lives at the last revision, with a backup between the two.
    private record Leased(String id, long put, long last) {
        /// On a machine that is busy it may have run out before.
        static Leased session() {
            return await("a lease that outlives a backup")
                    .atMost(PointBench.DEADLINE)
                    .until(Leased::tried, Optional::isPresent)
                    .orElseThrow();
        }

        private static Optional<Leased> tried() throws Exception {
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
    void aLeaseThatRunsOutWhileARestoreIsUnderWayNeitherFailsNorChangesIt() throws Exception {
        var leased = Leased.session();
        var last = leased.last();
        bench.awaitArchived(last);
        var file = root.resolve("leased.db");

        restore(last, "--to-file", file.toString()).expect(0);
        var restored = restore(last, "--as", "leased", "--local", "1").expect(0).json();

        assertThat(PointBench.pairs(file, 0))
                .anySatisfy(pair ->
                        assertThat(pair)
                                .startsWith(base64("session") + "=")
                                .contains("mod " + leased.put() + " ")
                                .endsWith("lease " + Long.parseLong(leased.id(), 16)));
        assertThat(restored.path("verification").path("revision").asLong()).isEqualTo(last);
        assertThat(restored.path("verification").path("equal").asBoolean()).isTrue();
        // The lease is a living one: it runs out where the key was restored, too.
        await("the end of the lease")
                .atMost(PointBench.DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() ->
                        bench.pairs("leased").stream()
                                .noneMatch(pair -> pair.startsWith(base64("session") + "=")));
        bench.manager.succeed("cluster", "destroy", "leased", "--confirm", "leased");
    }

    @Test
    void aKeyThatWasPutUnderALeaseAfterTheSnapshotKeepsIt() throws Exception {
        bench.manager.succeed("backup", "now", "-c", "dev");
        var lease = lease("3600");
        var put = bench.change("put", "first", "2", "--lease=" + lease);
        bench.awaitArchived(put);
        var file = root.resolve("put-again.db");

        restore(put, "--to-file", file.toString()).expect(0);

        assertThat(PointBench.pairs(file, 0))
                .anySatisfy(pair ->
                        assertThat(pair)
                                .startsWith(base64("first") + "=")
                                .endsWith("lease " + Long.parseLong(lease, 16)));
    }

    /// A watch does not tell of users, so the archiver asks for them now and then.
    @Test
    @Tag("full")
    void usersThatWereMadeAfterTheSnapshotHaveAnotherOneTaken() throws Exception {
        bench.manager.succeed("backup", "now", "-c", "dev");
        var before = backups();
        bench.etcdctl("user", "add", "carla:secret");

        await("a snapshot with the new user")
                .atMost(PointBench.DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> backups() > before);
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

    /// Of a cluster that takes more than etcd does by itself: a message of its watch is then longer
    /// than the 4 MiB that gRPC takes by itself.
    @Test
    @Tag("full")
    void aValueOfFiveMegabytesComesBackLikeAnyOther() throws Exception {
        var home = Files.createDirectory(root.resolve("large"));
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
                                        Ports.free(),
                                        Ports.free(),
                                        home.resolve("data/dev/local-1")));
        var value = new byte[5_000_025];
        new Random(3).nextBytes(value);
        try (var large = PointBench.start(home, VERSION, "-f", file.toString())) {
            large.awaitArchived(large.put("large", value));
            large.awaitArchived(large.change("put", "after", "1"));
            var truth = large.pairs("dev");
            assertThat(truth)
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

            assertThat(large.pairs("again")).isEqualTo(truth);
        }
    }

    @Test
    void aRestoreThatFailsLeavesNothingThatEtcdWouldStartFrom() throws Exception {
        bench.manager.succeed("backup", "now", "-c", "dev");
        var last = bench.change("put", "half", incompressible());
        bench.awaitArchived(last);
        var segment = bench.segment(last);
        var whole = Files.readAllBytes(segment);
        var damaged = whole.clone();
        damaged[whole.length / 2] ^= 1;
        replace(segment, damaged);
        var file = root.resolve("half.db");
        try {
            restore(last, "--to-file", file.toString()).expectRefusal(13, "corrupt");
            restore(last, "--as", "half", "--local", "1").expectRefusal(13, "corrupt");

            assertThat(file).doesNotExist();
            var data = bench.manager.home().resolve("data/half");
            assertThat(MemberProcess.under(data)).isEmpty();
            if (Files.exists(data)) {
                try (var left = Files.walk(data)) {
                    assertThat(left.filter(path -> path.endsWith("member"))).isEmpty();
                }
            }
        } finally {
            replace(segment, whole);
        }
        restore(last, "--as", "half", "--local", "1").expect(0);
        bench.manager.succeed("cluster", "destroy", "half", "--confirm", "half");
    }

    /// So that the middle of the segment is that of its body.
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
    void aRestoreFromAnEmptyOrMistypedStoreFails() throws Exception {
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
