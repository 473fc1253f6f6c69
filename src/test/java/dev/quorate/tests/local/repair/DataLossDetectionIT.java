package dev.quorate.tests.local.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Disk;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Tests that the daemon distinguishes real data loss, such as a rollback, from faults that only
/// resemble it.
class DataLossDetectionIT {
    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static DaemonTestCluster fixture;

    @BeforeAll
    static void create() throws Exception {
        fixture = DaemonTestCluster.create(QUORATE, "noloss");
        fixture.awaitActiveDaemon(fixture.startDaemon().pid());
    }

    @BeforeEach
    void awaitHealthy() {
        fixture.awaitHealthy();
    }

    @Test
    void replacesRolledBackMemberWithoutRestartingIt() throws Exception {
        var victim = on("local-1");
        var name = victim.path("name").asString();
        var disk = new Disk(fixture.cluster(), "local-1");
        try (var writer = RecordingWriter.to(fixture.cluster())) {
            var older = disk.copy();
            long before =
                    Awaitility.await("the member's applied index")
                            .atMost(Duration.ofMinutes(1))
                            .until(
                                    () -> on("local-1").path("appliedIndex").asLong(0),
                                    index -> index > 0);
            Awaitility.await("the daemon records an applied index newer than the copy")
                    .atMost(Duration.ofMinutes(1))
                    .until(() ->
                            recordedAppliedIndex(MemberId.parse(victim.path("id").asString()))
                                    > before);

            disk.rollBackTo(older);

            fixture.awaitReplaced(victim.path("id").asString());
            assertThat(fixture.history("repair").getLast().path("command").asString())
                    .contains("remove " + name, "rolled back: log ends at index", "had applied");
            assertThat(fixture.daemonStepCount("start %s on".formatted(name))).isZero();
            writer.verifyAllPresent(fixture.cluster());
        }
    }

    /// Returns the applied index that the daemon has recorded for a member.
    private static long recordedAppliedIndex(MemberId id) throws IOException {
        var stateRoot = ManagerState.open(QUORATE.stateRoot()).cluster("noloss").orElseThrow();
        return stateRoot.appliedIndexes().getOrDefault(id, 0L);
    }

    @Test
    void waitsForUnmountedVolume() throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        var disk = new Disk(fixture.cluster(), "local-2");
        var record = Files.readString(disk.record());
        // Pause, because the daemon corrects the recorded device of a healthy member.
        fixture.cli().succeed("cluster", "pause", "noloss", "--reason", "unmount", "--yes");
        Files.writeString(
                disk.record(),
                record.replaceFirst("\"device\": \"[0-9]+\"", "\"device\": \"2065\""));
        var volume = unmounted(disk);
        fixture.cli().succeed("cluster", "resume", "noloss", "--yes");

        var decision = fixture.awaitRefusal("VOLUME_MISSING");
        assertThat(decision.path("message").asString()).contains("was on device 8:17");
        assertThat(RemedyJson.text(decision.path("remedy"))).contains("mount the volume");
        assertThat(CreatedCluster.each(fixture.status(), "state")).contains("unknown");

        Files.writeString(disk.record(), record);
        disk.unhide(volume);
        fixture.awaitHealthy();
        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
    }

    @Test
    void waitsWhenDataAndMemberRecordAreBothMissing() throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        var disk = new Disk(fixture.cluster(), "local-3");
        var record = disk.hideRecord();
        var volume = unmounted(disk);

        var decision = fixture.awaitRefusal("RECORD_MISMATCH");
        assertThat(RemedyJson.text(decision.path("remedy"))).contains("quorate member replace");

        disk.unhide(volume);
        Files.move(record, disk.record());
        fixture.awaitHealthy();
        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
    }

    @Test
    void reportsFlagDriftWithoutRestartingMember() throws Exception {
        var command = commandLine(fixture.cluster().process("local-2").pid());
        fixture.cli().succeed("member", "stop", "local-2", "-c", "noloss", "--yes");
        command.add("--max-txn-ops=200");
        var log = Path.of(fixture.cluster().dataDirectory("local-2") + ".by-hand.log");
        var byHand =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            var decision = fixture.awaitRefusal("DRIFT");
            assertThat(decision.path("message").asString())
                    .contains("--max-txn-ops=200 is not in the spec");
            assertThat(byHand.isAlive()).isTrue();
            fixture.cli().succeed("member", "restart", "local-2", "-c", "noloss", "--yes");
        } finally {
            byHand.destroyForcibly();
        }

        fixture.awaitHealthyDecision();
        assertThat(fixture.history("refuse"))
                .anySatisfy(
                        said -> assertThat(said.path("reason").asString("")).isEqualTo("DRIFT"));
    }

    @Test
    void takesNoActionWhileMajorityIsFrozen() throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        var steps = fixture.stepCount("");
        var frozen =
                List.of(
                        fixture.cluster().process("local-1").pid(),
                        fixture.cluster().process("local-2").pid());
        for (var pid : frozen) {
            DaemonTestCluster.signal(pid, "STOP");
        }
        try {
            fixture.awaitDecision(
                    "no quorum",
                    decision -> decision.path("message").asString().contains("waiting for quorum"));
            Awaitility.await("no steps for longer than the grace period")
                    .during(DaemonTestCluster.GRACE.multipliedBy(3))
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> fixture.stepCount("") == steps);
        } finally {
            for (var pid : frozen) {
                DaemonTestCluster.signal(pid, "CONT");
            }
        }
        fixture.awaitHealthy();
        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
        assertThat(fixture.stepCount("")).isEqualTo(steps);
    }

    @Test
    void reportsMajorityThatStaysFrozen() throws Exception {
        var ids = CreatedCluster.each(fixture.status(), "id");
        var steps = fixture.stepCount("");
        var frozen =
                List.of(
                        fixture.cluster().process("local-2").pid(),
                        fixture.cluster().process("local-3").pid());
        for (var pid : frozen) {
            DaemonTestCluster.signal(pid, "STOP");
        }
        try {
            var refusal = fixture.awaitRefusal("QUORUM_UNCONFIRMED");
            assertThat(refusal.path("message").asString()).contains("no action is taken");
            assertThat(RemedyJson.text(refusal.path("remedy")))
                    .startsWith("quorate member logs noloss-")
                    .doesNotContain("recover-quorum");
        } finally {
            for (var pid : frozen) {
                DaemonTestCluster.signal(pid, "CONT");
            }
        }
        fixture.awaitHealthy();
        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
        assertThat(fixture.stepCount("")).isEqualTo(steps);
    }

    private static JsonNode on(String host) {
        return DaemonTestCluster.member(
                fixture.status(),
                recordedAppliedIndex -> recordedAppliedIndex.path("host").asString().equals(host));
    }

    private static Path unmounted(Disk disk) throws IOException {
        var process = fixture.cluster().process(disk.host());
        var volume = disk.hide();
        process.kill();
        return volume;
    }

    private static List<String> commandLine(long pid) throws IOException {
        var line = Files.readAllBytes(Path.of("/proc", "" + pid, "cmdline"));
        return new ArrayList<>(List.of(new String(line, StandardCharsets.UTF_8).split("\0")));
    }
}
