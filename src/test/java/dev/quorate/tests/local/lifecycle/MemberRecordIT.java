package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Disk;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests that a member never votes without its data, or with the data of another cluster.
class MemberRecordIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void twoWipedMembersNeverFormQuorumWhileThirdIsDown() throws Exception {
        var cluster = quorate.create("amnesia", 3, "3.6.18");
        try (var writer = RecordingWriter.to(cluster)) {
            writer.awaitProgress();
            writer.stop();
            quorate.memberProcesses().forEach(MemberProcess::kill);
            var kept = hide(cluster, "local-1");
            hide(cluster, "local-2");
            var third = hide(cluster, "local-3");

            // Simulate a host that is down: neither data nor member record is visible.
            var record = move(record(cluster, "local-3"), third.resolve("record.json"));
            quorate.run("member", "start", "-c", "amnesia")
                    .expectRefusal(6, "amnesia-1 on local-1: its data is missing", "Nothing was");
            quorate.run("cluster", "apply", "-c", "amnesia", "--yes")
                    .expectRefusal(
                            6,
                            "quorum lost",
                            "the data of amnesia-1, amnesia-2 is missing",
                            "Nothing was changed.",
                            "check whether the missing data still exists",
                            "quorate restore plan -c amnesia");
            expectNothingStarted(cluster, List.of("local-1", "local-2", "local-3"));

            // The host is back. Only its member may start.
            move(record, record(cluster, "local-3"));
            unhide(cluster, "local-3", third);
            quorate.run("cluster", "apply", "-c", "amnesia", "--yes")
                    .expectRefusal(6, "quorum lost", "the data of amnesia-1, amnesia-2 is missing");
            expectNothingStarted(cluster, List.of("local-1", "local-2"));

            // A second member with its data restores quorum, and no write is lost.
            unhide(cluster, "local-1", kept);
            quorate.succeed("cluster", "apply", "-c", "amnesia", "--yes");
            var status = cluster.status();
            assertThat(status.path("health").asString()).isEqualTo("healthy");
            assertThat(CreatedCluster.each(status, "name"))
                    .containsExactly("amnesia-1", "amnesia-3", "amnesia-4");
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void wipedMemberDoesNotVoteForLaggingMember() throws Exception {
        var cluster = quorate.create("lagging", 3, "3.6.18");
        quorate.succeed("member", "stop", "lagging-3", "-c", "lagging", "--yes");
        try (var writer = RecordingWriter.to(cluster)) {
            writer.awaitProgress();
            writer.stop();
            quorate.memberProcesses().forEach(MemberProcess::kill);
            hide(cluster, "local-1");
            var second = hide(cluster, "local-2");

            // Wiped member 1 and lagging member 3 would form a quorum that has none of the writes.
            quorate.succeed("member", "start", "lagging-3", "-c", "lagging");
            quorate.run("member", "start", "lagging-1", "-c", "lagging")
                    .expectRefusal(6, "its ID must not be reused", "quorate restore plan");
            // A member that starts without quorum serves no client requests.
            quorate.run("member", "replace", "lagging-1", "-c", "lagging", "--yes")
                    .expectRefusal(10, "cannot get the member list of cluster \"lagging\"");
            expectNothingStarted(cluster, List.of("local-1", "local-2"));

            unhide(cluster, "local-2", second);
            quorate.succeed("cluster", "apply", "-c", "lagging", "--yes");
            assertThat(CreatedCluster.each(cluster.status(), "name"))
                    .containsExactly("lagging-2", "lagging-3", "lagging-4");
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void dataOfDestroyedClusterCannotJoinRecreatedCluster() throws Exception {
        var first = quorate.create("reborn", 3, "3.6.18");
        var before = first.status();
        var specification =
                Files.copy(
                        first.directory().resolve("cluster.yaml"),
                        quorate.stateRoot().resolve("again.yaml"));
        quorate.succeed("cluster", "destroy", "reborn", "--confirm", "reborn");

        quorate.succeed("cluster", "create", "reborn", "-f", specification.toString());
        var second = quorate.cluster("reborn", "3.6.18");
        var after = second.status();
        assertThat(after.path("clusterId")).isNotEqualTo(before.path("clusterId"));
        assertThat(CreatedCluster.each(after, "peerUrl"))
                .isEqualTo(CreatedCluster.each(before, "peerUrl"));
        assertThat(CreatedCluster.each(after, "id"))
                .doesNotContainAnyElementsOf(CreatedCluster.each(before, "id"));

        try (var writer = RecordingWriter.to(second)) {
            second.process("local-3").kill();
            var own = hide(second, "local-3");
            Files.move(
                    quarantinedData(second, "local-3"),
                    second.dataDirectory("local-3").resolve("member"));
            var run = quorate.run("member", "start", "reborn-3", "-c", "reborn", "--timeout", "5s");
            assertThat(run.exitCode()).as(run.toString()).isIn(6, 14);
            var mixed = status(new InProcessCli(quorate.stateRoot()), "reborn");
            assertThat(mixed.path("health").asString()).isEqualTo("degraded");
            assertThat(mixed.path("clusterId")).isEqualTo(after.path("clusterId"));
            assertThat(CreatedCluster.each(mixed, "id"))
                    .isEqualTo(CreatedCluster.each(after, "id"));
            assertThat(CreatedCluster.each(mixed, "state"))
                    .startsWith("healthy", "healthy")
                    .doesNotContainSequence("healthy", "healthy", "healthy");
            writer.awaitProgress();

            MemberProcess.on(second.dataDirectory("local-3")).ifPresent(MemberProcess::kill);
            hide(second, "local-3");
            unhide(second, "local-3", own);
            quorate.succeed("cluster", "apply", "-c", "reborn", "--yes");
            assertThat(second.status().path("health").asString()).isEqualTo("healthy");
            writer.verifyAllPresent(second);
        }
    }

    /// Covers hosts of the old cluster that were never stopped or that come back.
    @Test
    void membersOfOldClusterCannotJoinRestoredCluster() throws Exception {
        var manager = new InProcessCli(quorate.stateRoot());
        manager.succeed("cluster", "create", "old", "--local", "3", "--etcd-version", "3.6.18");
        var old = quorate.cluster("old", "3.6.18");
        try (var writer = RecordingWriter.to(old)) {
            manager.succeed("backup", "now", "-c", "old");
            manager.succeed(
                    "restore",
                    "run",
                    "-c",
                    "old",
                    "--latest",
                    "--as",
                    "young",
                    "--local",
                    "3",
                    "--yes");
            var young = quorate.cluster("young", "3.6.18");
            var before = status(manager, "old");
            var after = status(manager, "young");
            assertThat(after.path("clusterId")).isNotEqualTo(before.path("clusterId"));
            for (var field : List.of("id", "clientUrl", "peerUrl")) {
                assertThat(CreatedCluster.each(after, field))
                        .doesNotContainAnyElementsOf(CreatedCluster.each(before, field));
            }
            writer.awaitProgress();

            // Start a copy of an old member in place of a restored member.
            var twin = new Disk(old, "local-3").copy();
            young.process("local-3").kill();
            var own = hide(young, "local-3");
            move(twin, young.dataDirectory("local-3").resolve("member"));
            var run = manager.run("member", "start", "local-3", "-c", "young", "--timeout", "5s");
            assertThat(run.exitCode()).as(run.toString()).isIn(6, 14);
            var mixed = status(manager, "young");
            assertThat(mixed.path("health").asString()).isEqualTo("degraded");
            assertThat(mixed.path("clusterId")).isEqualTo(after.path("clusterId"));
            assertThat(CreatedCluster.each(mixed, "id"))
                    .isEqualTo(CreatedCluster.each(after, "id"));
            assertThat(CreatedCluster.each(status(manager, "old"), "id"))
                    .isEqualTo(CreatedCluster.each(before, "id"));
            writer.awaitProgress();
            writer.verifyAllPresent(old);

            MemberProcess.on(young.dataDirectory("local-3")).ifPresent(MemberProcess::kill);
            hide(young, "local-3");
            unhide(young, "local-3", own);
            manager.succeed("cluster", "apply", "-c", "young", "--yes");
            assertThat(status(manager, "young").path("health").asString()).isEqualTo("healthy");
        }
    }

    /// Uses a short deadline, because a member with foreign data never responds and times out
    /// several times.
    private static JsonNode status(InProcessCli manager, String cluster) {
        return manager.run("cluster", "status", cluster, "-o", "json").json();
    }

    /// Moves a member's data out of its data directory.
    ///
    /// @return the new location
    private static Path hide(CreatedCluster cluster, String host) throws IOException {
        var hidden = Files.createTempDirectory(cluster.quorate().stateRoot(), "hidden-");
        move(cluster.dataDirectory(host).resolve("member"), hidden.resolve("member"));
        return hidden;
    }

    private static void unhide(CreatedCluster cluster, String host, Path hidden)
            throws IOException {
        move(hidden.resolve("member"), cluster.dataDirectory(host).resolve("member"));
    }

    private static Path move(Path from, Path to) throws IOException {
        return Files.move(from, to);
    }

    private static Path record(CreatedCluster cluster, String host) {
        return cluster.dataDirectory(host).resolveSibling(host + ".quorate.json");
    }

    private static Path quarantinedData(CreatedCluster cluster, String host) throws IOException {
        try (var found = Files.newDirectoryStream(cluster.dataDirectory(host), "quarantine-*")) {
            return found.iterator().next().resolve("member");
        }
    }

    private static void expectNothingStarted(CreatedCluster cluster, List<String> hosts) {
        for (var host : hosts) {
            assertThat(MemberProcess.on(cluster.dataDirectory(host))).isEmpty();
            assertThat(cluster.dataDirectory(host).resolve("member")).doesNotExist();
        }
    }
}
