package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Leftovers;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tests recovery after all members are killed with their data intact, and pid reuse by unrelated
/// processes.
class PowerCutIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    private final List<Process> unrelatedProcesses = new ArrayList<>();

    @AfterEach
    void killUnrelatedProcesses() {
        unrelatedProcesses.forEach(Process::destroyForcibly);
    }

    @Test
    void applyRestartsAllMembersWithoutLosingWrites() throws Exception {
        var cluster = quorate.create("power", 3, "3.6.18");
        var before = cluster.status();
        try (var writer = RecordingWriter.to(cluster)) {
            cutPower();
            quorate.run("cluster", "status", "power").expect(10);

            quorate.succeed("cluster", "apply", "-c", "power", "--yes");

            expectSameCluster(before, cluster.status());
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void restartsMembersInAnyOrderAndIgnoresReusedPids() throws Exception {
        var cluster = quorate.create("power", 3, "3.6.18");
        var before = cluster.status();
        try (var writer = RecordingWriter.to(cluster)) {
            cutPower();
            for (var member : List.of("power-3", "power-1", "power-2")) {
                quorate.succeed("member", "start", member, "-c", "power");
            }
            expectSameCluster(before, cluster.status());
            writer.awaitProgress();

            cutPower();
            quorate.succeed("member", "start", "-c", "power");
            expectSameCluster(before, cluster.status());
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }

        var unrelatedProcess = unrelatedProcess();
        cluster.process("local-1").kill();
        writePidFile(cluster, "local-1", unrelatedProcess);
        quorate.succeed("member", "stop", "power-1", "-c", "power", "--yes");
        assertThat(unrelatedProcess.isAlive()).isTrue();
        quorate.succeed("member", "start", "power-1", "-c", "power");
        expectSameCluster(before, cluster.status());

        // A running member is found even if its pid file names an unrelated process.
        writePidFile(cluster, "local-2", unrelatedProcess);
        quorate.succeed("cluster", "destroy", "power", "--confirm", "power");
        assertThat(unrelatedProcess.isAlive()).isTrue();
        Leftovers.expectNone(cluster, List.of());
    }

    private void cutPower() {
        var members = quorate.memberProcesses();
        assertThat(members).hasSize(3);
        members.forEach(member -> member.handle().destroyForcibly());
        members.forEach(MemberProcess::kill);
    }

    private Process unrelatedProcess() throws IOException {
        var unrelatedProcess = new ProcessBuilder("sleep", "600").start();
        unrelatedProcesses.add(unrelatedProcess);
        return unrelatedProcess;
    }

    /// Writes a valid pid file that names an unrelated process.
    private static void writePidFile(CreatedCluster cluster, String host, Process unrelatedProcess)
            throws IOException {
        var stat = Files.readString(Path.of("/proc", "" + unrelatedProcess.pid(), "stat"));
        var startTime = stat.substring(stat.lastIndexOf(')') + 2).split(" ")[19];
        var boot = Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
        var file = cluster.dataDirectory(host).resolveSibling(host + ".pid");
        assertThat(file).exists();
        Files.writeString(file, "%d%n%s%n%s%n".formatted(unrelatedProcess.pid(), startTime, boot));
    }

    private static void expectSameCluster(JsonNode before, JsonNode after) {
        assertThat(after.path("health").asString()).isEqualTo("healthy");
        assertThat(after.path("clusterId")).isEqualTo(before.path("clusterId"));
        assertThat(CreatedCluster.each(after, "id")).isEqualTo(CreatedCluster.each(before, "id"));
    }
}
