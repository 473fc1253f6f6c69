package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.DatabasePages;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.PeerLinks;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/// Tests how quorum recovery and `--from-file` read the data directories of killed members.
class SurvivorIT {
    private static final String VERSION = "3.6.18";
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final String RECOVER = "dr recover-quorum -c dev --confirm dev";
    private static final String PLAN = "dr recover-quorum -c dev --dry-run";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    private final Random random = new Random(1);

    /// The revision of each acknowledged write.
    private final Map<String, Long> written = new HashMap<>();

    /// The source that shows that an isolated leader's last entries were never committed.
    enum Evidence {
        LATER_TERM,
        ARCHIVE,
        ENCRYPTED_ARCHIVE,
        BACKUP
    }

    @Test
    void keepsWritesThatWereAcknowledgedJustBeforeAKill() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        var directory = cluster.dataDirectory("local-1");
        var database = new DatabasePages(directory).file();
        var restore =
                "restore run --to-file %s --from-file ".formatted(quorate.stateRoot() + "/out.db");
        run(restore + directory).expectRefusal(2, "in use");
        run(restore + database).expectRefusal(2, "in use");
        var process = cluster.process("local-1");
        long last;
        try (var client = client(cluster, 0)) {
            last = put(client, "last", 1);
            process.kill();
        }

        var plan = run(PLAN + " -o json").expect(0).json();

        assertThat(plan.path("source").asString()).isEqualTo("dev-1");
        assertSource(plan, "dev-1", last, "exact");
        assertThat(source(plan, "backup").hasNonNull("verdict")).isFalse();
        assertThat(plan.required("sourceLacks")).isEmpty();
        var restored = run(restore + directory + " -o json").expect(0).json();
        assertThat(restored.path("verification").path("revision").asLong()).isEqualTo(last);
    }

    @Test
    void restoresDatabaseFileTogetherWithItsLog() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        var database = new DatabasePages(cluster.dataDirectory("local-1")).file();
        // The database is then behind the log, whenever the member is killed.
        var spec = cluster.directory().resolve("cluster.yaml");
        var stored =
                new SpecReader(quorate.stateRoot().resolve("store")).readStored(spec).orThrow();
        var delayed =
                SpecWriter.yaml(
                        ((ManagedSpec) stored).withFlags(Map.of("backend-batch-interval", "1h")));
        var file = Files.writeString(quorate.stateRoot().resolve("delayed.yaml"), delayed);
        run("cluster apply -c dev --yes -f " + file).expect(3);
        cluster.process("local-1").kill();
        run("member start dev-1 -c dev --yes").expect(0);

        try (var writer = RecordingWriter.to(cluster)) {
            cluster.process("local-1").kill();
            writer.stop();
            var content = Files.readString(database, StandardCharsets.ISO_8859_1);
            assertThat(writer.keys()).anyMatch(key -> !content.contains(key));

            run("restore run --as copy --local 1 --yes --from-file " + database).expect(0);

            writer.verifyAllPresent(quorate.cluster("copy", VERSION));
        }
    }

    @Test
    void recoversFromSurvivorWithLargeValuesAReplacedPeerAndARestart() throws Exception {
        var cluster = quorate.create("dev", 3, VERSION);
        long last;
        try (var client = client(cluster, 0)) {
            for (var i = 0; i < 4; i++) {
                put(client, "large/" + i, 700_000);
            }
            run("backup now -c dev").expect(0);
            last = put(client, "last", 1);
        }
        run("member replace dev-3 -c dev --yes").expect(0);
        run("member restart dev-1 -c dev --yes").expect(0);
        var hosts = CreatedCluster.each(cluster.status(), "host");
        killAllAndWipe(cluster, hosts.get(1), hosts.get(2));

        assertThat(run(RECOVER).expect(0).err())
                .containsPattern("SOURCE +LOCATION +REVISION +VERDICT +NOTE")
                .containsPattern("dev-1 +local-1 +%d +exact +selected".formatted(last))
                .contains(
                        "Writes that never reached dev-1 are lost, even if clients saw them"
                                + " acknowledged.");
        assertHasExactlyTheAcknowledgedWrites(cluster);
    }

    @ParameterizedTest
    @EnumSource
    void dropsUncommittedWritesOfAnIsolatedLeader(Evidence evidence) throws Exception {
        // Two survivors of three members would regain quorum.
        var twoSurvive = evidence == Evidence.LATER_TERM;
        int members = twoSurvive ? 5 : 3;
        var cluster = quorate.create("dev", members, VERSION);
        var encrypted = evidence == Evidence.ENCRYPTED_ARCHIVE;
        var identity = encrypted ? " --identity " + cluster.encrypt(quorate.stateRoot()) : "";
        var links = PeerLinks.among(cluster);
        int leader = awaitLeader(cluster, -1);
        var others = IntStream.range(0, members).filter(i -> i != leader).boxed().toList();
        long common;
        long last;
        try (var isolated = client(cluster, leader);
                var majority = client(cluster, others.getFirst())) {
            common = put(isolated, "common", 1);
            var daemon =
                    evidence == Evidence.ARCHIVE || encrypted
                            ? quorate.start("daemon", "run", "--listen", "off")
                            : null;
            if (daemon != null) {
                awaitArchived(common);
            }
            for (int other : others) {
                links.drop(host(leader), host(other));
                links.drop(host(other), host(leader));
            }
            appendUncommitted(isolated, cluster.dataDirectory(host(leader)));
            awaitLeader(cluster, leader);
            put(majority, "majority/1", 1);
            last = put(majority, "majority/2", 1);
            if (daemon != null) {
                awaitArchived(last);
                daemon.kill();
            } else if (evidence == Evidence.BACKUP) {
                run("backup now -c dev").expect(0);
            }
            var lost = others.stream().skip(twoSurvive ? 1 : 0).map(SurvivorIT::host);
            killAllAndWipe(cluster, lost.toArray(String[]::new));
        } finally {
            links.abandon();
        }

        if (encrypted) {
            // The survivor needs no identity, but its last writes cannot be checked without one.
            run(PLAN).expectRefusal(12, "--identity");
        }
        var printed = run(RECOVER + identity).expect(0).err();

        var oldLeader = "dev-%d +local-%1$d +%d +exact".formatted(leader + 1, common);
        assertThat(printed)
                .containsPattern(
                        twoSurvive
                                ? "(?s)dev-%d +local-%1$d +%d +exact +selected.*%s"
                                        .formatted(others.getFirst() + 1, last, oldLeader)
                                : "(?s)%s.*backup +\\S+ +%d +- +selected"
                                        .formatted(oldLeader, last));
        assertHasExactlyTheAcknowledgedWrites(cluster);
    }

    private static int awaitLeader(CreatedCluster cluster, int former) {
        return await("a leader")
                .atMost(DEADLINE)
                .until(
                        () -> CreatedCluster.each(cluster.status(), "role").indexOf("leader"),
                        leader -> leader >= 0 && leader != former);
    }

    /// Gives a leader that has just been isolated a longer log than the majority will have.
    private static void appendUncommitted(KeyValueClient leader, Path directory) throws Exception {
        var keys = IntStream.range(10, 50).mapToObj(i -> "uncommitted/" + i).toList();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor();
                var files = Files.newDirectoryStream(directory.resolve("member/wal"), "*.wal")) {
            keys.forEach(key -> threads.submit(() -> leader.put(key, new byte[1])));
            var log = files.iterator().next();
            try {
                await("the uncommitted entries")
                        .atMost(DEADLINE)
                        .until(() -> keys.stream().allMatch(head(log)::contains));
            } finally {
                threads.shutdownNow();
            }
        }
    }

    private static String head(Path log) throws IOException {
        try (var in = Files.newInputStream(log)) {
            return new String(in.readNBytes(1 << 20), StandardCharsets.ISO_8859_1);
        }
    }

    @Test
    void recoversFromCompleteLogWithoutDatabaseAndReportsUnreadableSource() throws Exception {
        var cluster = quorate.create("dev", 3, VERSION);
        run("backup now -c dev").expect(0);
        long last;
        try (var client = client(cluster, 2)) {
            last = put(client, "last", 1);
        }
        killAllAndWipe(cluster, "local-2");
        try (var files = Files.walk(cluster.dataDirectory("local-1").resolve("member"))) {
            for (var file : files.filter(Files::isRegularFile).toList()) {
                Files.write(file, bytes(1 << 20));
            }
        }
        Files.delete(new DatabasePages(cluster.dataDirectory("local-3")).file());

        var plan = run(PLAN + " -o json").expect(0).json();

        assertSource(plan, "dev-3", last, "exact");
        assertThat(source(plan, "dev-1").hasNonNull("revision")).isFalse();
        var cause = source(plan, "dev-1").path("problem").asString();
        assertThat(cause).containsPattern("database|log").doesNotContain("Exception");
        run(PLAN + " --from dev-1").expectRefusal(2, "dev-1: " + cause);
        assertThat(run(RECOVER).expect(0).err())
                .containsPattern("dev-3 +local-3 +%d +exact +selected".formatted(last));
        assertHasExactlyTheAcknowledgedWrites(cluster);
    }

    @Test
    void usesPartialSurvivorOnlyOnRequestAndCombinesSeveral() throws Exception {
        var cluster = quorate.create("dev", 3, VERSION);
        try (var client = client(cluster, 0)) {
            for (var i = 100; i < 300; i++) {
                put(client, "old/" + i, 200);
            }
        }
        // The log of a restored member lacks the restored keys, like a log that was purged.
        run("backup now -c dev").expect(0);
        run("restore run -c dev --latest --in-place --confirm dev").expect(0);
        long last = 0;
        for (var member = 0; member < 2; member++) {
            try (var client = client(cluster, member)) {
                last = put(client, "new/" + member, 1);
            }
        }
        killAllAndWipe(cluster, "local-3");
        new DatabasePages(cluster.dataDirectory("local-1")).zeroContaining("old/150");
        new DatabasePages(cluster.dataDirectory("local-2")).zeroContaining("old/250");

        var plan = run(PLAN + " -o json").expect(0).json();

        assertSource(plan, "dev-5", last, "partial");
        assertThat(source(plan, "dev-4").path("verdict").asString()).isEqualTo("partial");
        assertThat(plan.path("source").asString()).isEqualTo("members");
        assertThat(run(PLAN + " --from dev-5").expect(0).err())
                .contains("revision %d from dev-5".formatted(last), "partial");
        run("restore run --as copy --local 1 --yes --from-file " + cluster.dataDirectory("local-2"))
                .expectRefusal(13, "partial", "quorate dr rescue");

        var moved = quorate.stateRoot().resolve("member");
        var first = cluster.dataDirectory("local-1").resolve("member");
        Files.move(first, moved);
        assertThat(run(PLAN).expect(0).err())
                .containsPattern("dev-5 +local-2 +%d +partial .*--from".formatted(last))
                .containsPattern(
                        "members +1 host and a backup +%d +exact +selected".formatted(last));
        Files.move(moved, first);

        run(RECOVER).expect(0);
        assertHasExactlyTheAcknowledgedWrites(cluster);
    }

    /// The new log passes the index that the restored file has from the old one.
    @Test
    void continuesTheRestoredFileWithTheWholeNewLog() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        try (var client = client(cluster, 0)) {
            for (var i = 0; i < 10; i++) {
                put(client, "old/" + i, 1);
            }
        }
        run("backup now -c dev").expect(0);
        run("restore run -c dev --latest --in-place --confirm dev").expect(0);
        try (var client = client(cluster, 0)) {
            for (var i = 0; i < 40; i++) {
                put(client, "new/" + i, 1);
            }
        }
        killAllAndWipe(cluster);
        new DatabasePages(cluster.dataDirectory("local-1")).zeroContaining("old/");

        run(RECOVER).expect(0);

        assertHasExactlyTheAcknowledgedWrites(cluster);
    }

    @Test
    void readsADatabaseWhoseLogIsMissing() throws Exception {
        var cluster = quorate.create("dev", 1, VERSION);
        long last;
        try (var client = client(cluster, 0)) {
            last = put(client, "last", 1);
        }
        // A snapshot commits the database.
        run("backup now -c dev").expect(0);
        killAllAndWipe(cluster);
        Directories.delete(cluster.dataDirectory("local-1").resolve("member/wal"));

        assertSource(run(PLAN + " -o json").expect(0).json(), "dev-1", last, "exact-to-revision");
        Path data = cluster.dataDirectory("local-1");
        Path rescued = quorate.stateRoot().resolve("rescued.db");
        String restore =
                "restore run --yes --to-file %s/out.db --from-file ".formatted(quorate.stateRoot());
        run(restore + data).expectRefusal(6, "may be missing", "quorate dr rescue " + data);
        run("dr rescue %s --to-file %s".formatted(data, rescued)).expect(3);
        run(restore + rescued).expect(0);
    }

    private void assertHasExactlyTheAcknowledgedWrites(CreatedCluster cluster) throws Exception {
        var present = new HashMap<String, Long>();
        try (var client = client(cluster, 0)) {
            client.firstKeysAt(0, Integer.MAX_VALUE)
                    .forEach(entry ->
                            present.put(
                                    new String(entry.key(), StandardCharsets.UTF_8),
                                    entry.modRevision()));
        }
        assertThat(present).isEqualTo(written);
    }

    private static void assertSource(JsonNode plan, String name, long revision, String verdict) {
        var source = source(plan, name);
        assertThat(source.path("verdict").asString()).as(plan.toString()).isEqualTo(verdict);
        assertThat(source.path("revision").asLong()).as(plan.toString()).isEqualTo(revision);
    }

    static JsonNode source(JsonNode plan, String name) {
        return plan.path("sources")
                .valueStream()
                .filter(found -> found.path("name").asString().equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no source %s in %s".formatted(name, plan)));
    }

    private static void killAllAndWipe(CreatedCluster cluster, String... hosts) throws IOException {
        cluster.memberProcesses().forEach(MemberProcess::kill);
        for (var host : hosts) {
            Directories.delete(cluster.dataDirectory(host).resolve("member"));
        }
    }

    private void awaitArchived(long revision) {
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> run("restore plan -c dev --to-revision " + revision).exitCode() == 0);
    }

    private static String host(int index) {
        return "local-" + (index + 1);
    }

    private static KeyValueClient client(CreatedCluster cluster, int index)
            throws EtcdException, IOException {
        return KeyValueClient.of(List.of(cluster.endpoints().get(index)), cluster.tls(), DEADLINE);
    }

    private long put(KeyValueClient client, String key, int size) throws Exception {
        long revision = client.put(key, bytes(size));
        written.put(key, revision);
        return revision;
    }

    private byte[] bytes(int size) {
        var bytes = new byte[size];
        random.nextBytes(bytes);
        return bytes;
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }
}
