package dev.quorate.tests.local.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Disk;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.Volume;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Tests the daemon's response to port conflicts, corrupt or full disks, and manual membership
/// changes.
class MemberFaultsIT {
    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static DaemonTestCluster fixture;

    @BeforeAll
    static void create() throws Exception {
        fixture = DaemonTestCluster.create(QUORATE, "trouble");
        fixture.awaitActiveDaemon(fixture.startDaemon().pid());
    }

    /// Closing a [Volume] kills its member, which may exceed the daemon's restart limit.
    @BeforeEach
    void awaitHealthy() {
        fixture.awaitHealthyWithManualRestarts();
    }

    @Test
    void reportsForeignEtcdOnMemberPortAndLeavesItRunning(@TempDir Path directory)
            throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        var victim =
                DaemonTestCluster.member(
                        fixture.status(), seen -> seen.path("host").asString().equals("local-3"));
        var url = victim.path("clientUrl").asString();
        fixture.cli().succeed("cluster", "pause", "trouble", "--reason", "port conflict", "--yes");
        fixture.cluster().process("local-3").kill();
        var command =
                new ArrayList<>(
                        List.of(
                                EtcdTestBinaries.of("3.6.18").etcd().toString(),
                                "--data-dir=" + directory.resolve("foreign"),
                                "--listen-client-urls=" + url,
                                "--advertise-client-urls=" + url,
                                "--listen-peer-urls=http://127.0.0.1:0"));
        // With a trusted certificate, only the cluster ID identifies the process as foreign.
        command.addAll(
                ClusterPki.open(fixture.cluster().directory().resolve("pki"))
                        .member(victim.path("name").asString())
                        .etcdFlags());
        var foreign =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("log").toFile())
                        .start();
        try {
            fixture.cli().succeed("cluster", "resume", "trouble", "--yes");
            var named =
                    "(?s).*port taken.*belongs to cluster \\p{XDigit}{16}, expected %s.*"
                            .formatted(fixture.status().path("clusterId").asString());
            fixture.awaitDecision(
                    "the port conflict and the foreign cluster ID",
                    decision -> decision.path("message").asString().matches(named));
            assertThat(foreign.isAlive()).isTrue();
        } finally {
            foreign.destroyForcibly();
        }
        fixture.awaitHealthy();
        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
    }

    @Test
    void replacesMemberWithCorruptWalAndQuarantinesItsData() throws Exception {
        // A manual restart resets the restart count left by other tests.
        fixture.cli().succeed("member", "restart", "local-2", "-c", "trouble", "--yes");
        fixture.awaitHealthy();
        var victim =
                DaemonTestCluster.member(
                        fixture.status(), seen -> seen.path("host").asString().equals("local-2"));
        try (var writer = RecordingWriter.to(fixture.cluster())) {
            fixture.cli().succeed("cluster", "pause", "trouble", "--reason", "corruption", "--yes");
            fixture.cluster().process("local-2").kill();
            flipABit(fixture.cluster().dataDirectory("local-2").resolve("member/wal"));
            fixture.cli().succeed("cluster", "resume", "trouble", "--yes");

            fixture.awaitReplaced(victim.path("id").asString());
            assertThat(fixture.history("repair").getLast().path("command").asString())
                    .contains("is corrupt", "crc mismatch");
            assertThat(quarantineCount("local-2")).isPositive();
            writer.awaitProgress();
            writer.verifyAllPresent(fixture.cluster());
        }
    }

    @Test
    void replacesMemberWithOverwrittenDatabasePages() throws Exception {
        fixture.cli().succeed("member", "restart", "local-2", "-c", "trouble", "--yes");
        fixture.awaitHealthy();
        var victim =
                DaemonTestCluster.member(
                        fixture.status(), seen -> seen.path("host").asString().equals("local-2"));
        long quarantined = quarantineCount("local-2");
        try (var writer = RecordingWriter.to(fixture.cluster())) {
            fixture.cli().succeed("cluster", "pause", "trouble", "--reason", "corruption", "--yes");
            fixture.cluster().process("local-2").kill();
            overwritePages(fixture.cluster().dataDirectory("local-2").resolve("member/snap/db"));
            fixture.cli().succeed("cluster", "resume", "trouble", "--yes");

            fixture.awaitReplaced(victim.path("id").asString());
            String repair = fixture.history("repair").getLast().path("command").asString();
            // The guide quotes this output.
            System.out.println(repair);
            assertThat(repair).contains("is corrupt", "member/snap/db has damaged pages");
            assertThat(quarantineCount("local-2")).isEqualTo(quarantined + 1);
            writer.awaitProgress();
            writer.verifyAllPresent(fixture.cluster());
        }
    }

    /// Overwrites the 100 pages after the meta pages.
    private static void overwritePages(Path database) throws IOException {
        var garbage = new byte[100 * 4096];
        new Random(1).nextBytes(garbage);
        try (var file = new RandomAccessFile(database.toFile(), "rw")) {
            file.seek(2 * 4096);
            file.write(garbage);
        }
    }

    @Test
    void reportsFullDiskWithoutReplacingMember() throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        try (var volume = Volume.under(new Disk(fixture.cluster(), "local-1"))) {
            fixture.awaitHealthyWithManualRestarts();
            volume.fill();
            writeUntilDaemonReports("disk full");
            assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);

            volume.free();
            fixture.awaitHealthy();
            assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
        }
    }

    @Test
    void waitsForSpaceWhenTwoDisksAreFull() throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        var steps = stepsOtherThanRestarts();
        try (var one = Volume.under(new Disk(fixture.cluster(), "local-1"));
                var two = Volume.under(new Disk(fixture.cluster(), "local-2"));
                var writer = RecordingWriter.to(fixture.cluster())) {
            fixture.awaitHealthyWithManualRestarts();
            one.fill();
            two.fill();
            writeUntilDaemonReports("disk full");
            // etcd frees some space when it exits, so it may restart once or twice.
            var frozen =
                    writeUntil(decision ->
                            decision.path("reason").asString("").equals("CRASH_LOOP")
                                    && decision.path("message").asString().contains("disk full"));
            assertThat(frozen.path("message").asString()).contains("MiB free in");
            assertThat(RemedyJson.text(frozen.path("remedy")))
                    .contains("quorate member quarantine list");
            assertThat(stepsOtherThanRestarts()).isEqualTo(steps);

            one.free();
            two.free();
            fixture.awaitHealthy();
            writer.awaitProgress();
            assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
            writer.verifyAllPresent(fixture.cluster());
        }
    }

    /// Counts steps other than restarts and volume records, which are harmless.
    private static long stepsOtherThanRestarts() {
        return fixture.stepCount("") - fixture.stepCount("start ") - fixture.stepCount("record ");
    }

    @Test
    void waitsForUnmountedVolume() throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        try (var volume = Volume.under(new Disk(fixture.cluster(), "local-3"))) {
            // The device is recorded when a member joins, and this member joined before the volume
            // existed.
            volume.recordDevice();
            fixture.awaitHealthy();
            fixture.cli().succeed("cluster", "pause", "trouble", "--reason", "unmount", "--yes");
            fixture.cluster().process("local-3").kill();
            volume.unmount();
            fixture.cli().succeed("cluster", "resume", "trouble", "--yes");

            assertThat(fixture.awaitRefusal("VOLUME_MISSING").path("message").asString())
                    .contains("was on device");

            volume.mount();
            fixture.awaitHealthy();
            assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
        }
    }

    @Test
    void reportsLearnerOnUnknownHostAndNeverPromotesIt() throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        addLearner("https://127.0.0.1:1");

        // The host is not in the spec, so the learner may be running there.
        var refusal = fixture.awaitRefusal("STRAY_LEARNER");
        var remedy = Pattern.compile("quorate (member remove \\S+ -c trouble)");
        var typed = remedy.matcher(RemedyJson.text(refusal.path("remedy")));
        assertThat(typed.find()).isTrue();
        fixture.cli().succeed((typed.group(1) + " --yes").split(" "));
        fixture.awaitHealthyDecision();

        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
    }

    @Test
    void removesUnstartedLearnerOnSpareHost() throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        var removed = fixture.daemonStepCount("remove ");
        var promoted = fixture.stepCount("promote ");
        addLearner("https://127.0.0.1:" + addSpareHost());

        fixture.awaitDecision(
                "the unexpected learner is reported",
                decision -> decision.path("message").asString("").contains("unexpected learner"));
        fixture.awaitHealthyDecision();

        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
        assertThat(fixture.daemonStepCount("remove ")).isEqualTo(removed + 1);
        assertThat(fixture.stepCount("promote ")).isEqualTo(promoted);
    }

    /// Follows etcd's guide: `member remove`, `member add`, start on an empty directory. The member
    /// record still names the old member.
    @Test
    void keepsManuallyReplacedMember() throws Exception {
        var before =
                DaemonTestCluster.member(
                        fixture.status(), seen -> seen.path("host").asString().equals("local-2"));
        fixture.cli().succeed("cluster", "pause", "trouble", "--reason", "by hand", "--yes");
        var byHand = replaceManually(before);
        DaemonTestCluster.signal(byHand.pid(), "STOP");
        try {
            fixture.cli().succeed("cluster", "resume", "trouble", "--yes");

            // If the daemon's view is from before the signal, it begins to correct the record, and
            // waits within that repair.
            var waiting = Pattern.compile("to become healthy|repair: record the member ID");
            fixture.awaitDecision(
                    "the daemon waits for the member",
                    decision -> waiting.matcher(decision.path("message").asString()).find());
            assertThat(fixture.awaitRefusal("NOT_SERVING").path("message").asString())
                    .contains("it is not replaced automatically");
        } finally {
            DaemonTestCluster.signal(byHand.pid(), "CONT");
        }
        fixture.awaitHealthy();
        var ids = CreatedCluster.each(fixture.status(), "id");
        assertThat(ids).doesNotContain(before.path("id").asString());

        byHand.kill();
        fixture.awaitHealthy();
        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
    }

    private static MemberProcess replaceManually(JsonNode member) throws Exception {
        var etcd =
                fixture.cluster().process("local-2").commandLine().stream()
                        .filter(flag -> !flag.startsWith("--initial-cluster"))
                        .toList();
        var id = member.path("id").asString();
        fixture.cluster().wipe("local-2");
        etcdctlOnLocal1("member", "remove", id);
        var added =
                etcdctlOnLocal1(
                        "member",
                        "add",
                        member.path("name").asString(),
                        "--peer-urls=" + member.path("peerUrl").asString());
        var peers = Pattern.compile("ETCD_INITIAL_CLUSTER=\"(.*)\"").matcher(added);
        assertThat(peers.find()).as(added).isTrue();
        var command = new ArrayList<>(etcd);
        command.addAll(
                List.of("--initial-cluster=" + peers.group(1), "--initial-cluster-state=existing"));
        new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(QUORATE.stateRoot().resolve("by-hand.log").toFile())
                .start();
        fixture.awaitReplaced(id);
        return fixture.cluster().process("local-2");
    }

    /// Adds an unused host to the spec and returns its peer port.
    private static int addSpareHost() throws IOException {
        var specified = Files.readString(fixture.cluster().directory().resolve("cluster.yaml"));
        var peerPort = TestPorts.free();
        var spare =
                """
                    - name: local-4
                      address: 127.0.0.1
                      local: true
                      clientPort: %d
                      peerPort: %d
                      dataDir: %s
                """
                        .formatted(
                                TestPorts.free(),
                                peerPort,
                                fixture.cluster().dataDirectory("local-4"));
        var changed =
                Files.writeString(
                        QUORATE.stateRoot().resolve("spare.yaml"),
                        specified.replace("  etcd:\n", spare + "  etcd:\n"));
        fixture.cli()
                .succeed("cluster", "apply", "-c", "trouble", "-f", changed.toString(), "--yes");
        return peerPort;
    }

    private static void addLearner(String peerUrl) {
        etcdctlOnLocal1("member", "add", "late", "--learner", "--peer-urls=" + peerUrl);
    }

    /// Retries etcdctl on local-1. etcd rejects membership changes until members have been
    /// connected for five seconds.
    private static String etcdctlOnLocal1(String... arguments) {
        var member =
                DaemonTestCluster.member(
                        fixture.status(), seen -> seen.path("host").asString().equals("local-1"));
        return Awaitility.await(String.join(" ", arguments))
                .atMost(Duration.ofMinutes(1))
                .ignoreException(IllegalStateException.class)
                .until(
                        () -> fixture.cluster().etcdctl(CreatedCluster.endpoint(member), arguments),
                        _ -> true);
    }

    /// Keeps writing, because a member on a full disk works as long as its database fits in the
    /// space already allocated.
    private static void writeUntilDaemonReports(String cause) {
        writeUntil(decision -> decision.path("message").asString().contains(cause));
    }

    private static JsonNode writeUntil(Predicate<JsonNode> wanted) {
        return fixture.awaitDecision(
                "the daemon reports the full disk",
                decision -> {
                    fixture.writeLargeValueVia("local-3");
                    return wanted.test(decision);
                });
    }

    /// Flips a bit in the middle of the written part of the WAL. The rest of the file is zeros.
    private static void flipABit(Path wal) throws IOException {
        Path segment;
        try (var files = Files.list(wal)) {
            segment =
                    files.filter(file -> file.toString().endsWith(".wal"))
                            .max(Comparator.naturalOrder())
                            .orElseThrow();
        }
        try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
            var head = new byte[1 << 20];
            file.readFully(head);
            var used = head.length;
            while (used > 0 && head[used - 1] == 0) {
                used--;
            }
            file.seek(used / 2);
            file.write(head[used / 2] ^ 1);
        }
    }

    private static long quarantineCount(String host) throws IOException {
        try (var found = Files.list(fixture.cluster().dataDirectory(host))) {
            return found.filter(file -> file.getFileName().toString().startsWith("quarantine-"))
                    .count();
        }
    }
}
