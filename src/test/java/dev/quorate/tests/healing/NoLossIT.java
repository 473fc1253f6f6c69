package dev.quorate.tests.healing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.file.StateDirectory;
import dev.quorate.tests.fixture.Disk;
import dev.quorate.tests.fixture.ManagedCluster;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.Writer;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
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
class NoLossIT {
    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static Watched watched;

    @BeforeAll
    static void create() throws Exception {
        watched = Watched.create(QUORATE, "noloss");
        watched.awaitWatch(watched.daemon().pid());
    }

    @BeforeEach
    void whole() {
        watched.awaitWhole();
    }

    @Test
    void replacesRolledBackMemberWithoutRestartingIt() throws Exception {
        var victim = on("local-1");
        var name = victim.path("name").asString();
        var disk = new Disk(watched.cluster(), "local-1");
        try (var writer = Writer.to(watched.cluster())) {
            var older = disk.copy();
            var before = on("local-1").path("appliedIndex").asLong();
            assertThat(before).isPositive();
            Awaitility.await("the daemon records an applied index newer than the copy")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> seen(MemberId.parse(victim.path("id").asString())) > before);

            disk.setBackTo(older);

            watched.awaitHealed(victim.path("id").asString());
            assertThat(watched.history("repair").getLast().path("command").asString())
                    .contains("remove " + name, "rolled back: log ends at index", "had applied");
            assertThat(watched.stepsDone("start %s on".formatted(name))).isZero();
            writer.verifyAllPresent(watched.cluster());
        }
    }

    /// Returns the applied index that the daemon has recorded for a member.
    private static long seen(MemberId id) throws IOException {
        var home = StateDirectory.open(QUORATE.home()).cluster("noloss").orElseThrow();
        return home.appliedIndexes().getOrDefault(id, 0L);
    }

    @Test
    void waitsForUnmountedVolume() throws Exception {
        var ids = ManagedCluster.each(watched.status(), "id");
        var disk = new Disk(watched.cluster(), "local-2");
        var record = Files.readString(disk.record());
        // Pause, because the daemon corrects the recorded device of a healthy member.
        watched.here().done("cluster", "pause", "noloss", "--reason", "unmount", "--yes");
        Files.writeString(
                disk.record(),
                record.replaceFirst("\"device\": \"[0-9]+\"", "\"device\": \"2065\""));
        var volume = unmounted(disk);
        watched.here().done("cluster", "resume", "noloss", "--yes");

        var decision = watched.awaitRefusal("VOLUME_MISSING");
        assertThat(decision.path("reason").asString()).contains("was on device 8:17");
        assertThat(decision.path("remedy").asString()).contains("mount the volume");
        assertThat(ManagedCluster.each(watched.status(), "state")).contains("UNKNOWN");

        Files.writeString(disk.record(), record);
        disk.bringBack(volume);
        watched.awaitWhole();
        assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
    }

    @Test
    @Tag("full")
    void waitsWhenDataAndIdentityRecordAreBothMissing() throws Exception {
        var ids = ManagedCluster.each(watched.status(), "id");
        var disk = new Disk(watched.cluster(), "local-3");
        var record = disk.hideRecord();
        var volume = unmounted(disk);

        var decision = watched.awaitRefusal("RECORD_MISSING");
        assertThat(decision.path("remedy").asString()).contains("quorate member replace");

        disk.bringBack(volume);
        Files.move(record, disk.record());
        watched.awaitWhole();
        assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
    }

    @Test
    @Tag("full")
    void reportsFlagDriftWithoutRestartingMember() throws Exception {
        var command = commandLine(watched.cluster().process("local-2").pid());
        watched.here().done("member", "stop", "local-2", "-c", "noloss", "--yes");
        command.add("--max-txn-ops=200");
        var log = Path.of(watched.cluster().dataDirectory("local-2") + ".by-hand.log");
        var byHand =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            var decision = watched.awaitRefusal("DRIFT");
            assertThat(decision.path("reason").asString())
                    .contains("--max-txn-ops=200 is not in the spec");
            assertThat(byHand.isAlive()).isTrue();
            watched.here().done("member", "restart", "local-2", "-c", "noloss", "--yes");
        } finally {
            byHand.destroyForcibly();
        }

        watched.awaitContent();
        assertThat(watched.history("refuse"))
                .anySatisfy(said -> assertThat(said.path("code").asString("")).isEqualTo("DRIFT"));
    }

    @Test
    @Tag("full")
    void takesNoActionWhileMajorityIsFrozen() throws Exception {
        var ids = ManagedCluster.each(watched.status(), "id");
        var steps = watched.stepsDoneByAnybody("");
        var frozen =
                List.of(
                        watched.cluster().process("local-1").pid(),
                        watched.cluster().process("local-2").pid());
        for (var pid : frozen) {
            Watched.signal(pid, "STOP");
        }
        try {
            watched.awaitDecision(
                    "no quorum",
                    decision -> decision.path("reason").asString().contains("waiting for quorum"));
            Awaitility.await("no steps for longer than the grace period")
                    .during(Watched.GRACE.multipliedBy(3))
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> watched.stepsDoneByAnybody("") == steps);
        } finally {
            for (var pid : frozen) {
                Watched.signal(pid, "CONT");
            }
        }
        watched.awaitWhole();
        assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
        assertThat(watched.stepsDoneByAnybody("")).isEqualTo(steps);
    }

    @Test
    @Tag("full")
    void reportsMajorityThatStaysFrozen() throws Exception {
        var ids = ManagedCluster.each(watched.status(), "id");
        var steps = watched.stepsDoneByAnybody("");
        var frozen =
                List.of(
                        watched.cluster().process("local-2").pid(),
                        watched.cluster().process("local-3").pid());
        for (var pid : frozen) {
            Watched.signal(pid, "STOP");
        }
        try {
            var refusal = watched.awaitRefusal("QUORUM_UNCONFIRMED");
            assertThat(refusal.path("reason").asString()).contains("no action is taken");
            assertThat(refusal.path("remedy").asString())
                    .contains("quorate cluster status -c noloss");
        } finally {
            for (var pid : frozen) {
                Watched.signal(pid, "CONT");
            }
        }
        watched.awaitWhole();
        assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
        assertThat(watched.stepsDoneByAnybody("")).isEqualTo(steps);
    }

    private static JsonNode on(String host) {
        return Watched.member(watched.status(), seen -> seen.path("host").asString().equals(host));
    }

    private static Path unmounted(Disk disk) throws IOException {
        var process = watched.cluster().process(disk.host());
        var volume = disk.hide();
        process.kill();
        return volume;
    }

    private static List<String> commandLine(long pid) throws IOException {
        var line = Files.readAllBytes(Path.of("/proc", "" + pid, "cmdline"));
        return new ArrayList<>(List.of(new String(line, StandardCharsets.UTF_8).split("\0")));
    }
}
