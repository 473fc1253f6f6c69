package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Leftovers;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// Compares `cluster status` with etcdctl in a shell set up by `cluster env`, from creation to
/// destruction of a cluster.
class StatusMatchesEtcdctlIT {
    private static final JsonMapper JSON = new JsonMapper();
    private static final int SETTLED_TRIES_MAX = 10;
    private static final int SHELL_DEADLINE_SECONDS = 60;

    /// The documented shell setup.
    private static final String SET_UP = "set -e; eval \"$(quorate cluster env -c same)\"\n";

    private static final String QUERIES =
            """
            etcdctl member list -w json; echo
            etcdctl endpoint status -w json; echo
            """;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    @Tag("journey")
    void statusMatchesEtcdctlAndDestroyLeavesNoProcesses() throws Exception {
        compareWithEtcdctl("3.6.18");
    }

    @Tag("explore")
    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.37", "3.7.5"})
    void statusMatchesEtcdctlOnOtherVersions(String version) throws Exception {
        compareWithEtcdctl(version);
    }

    private void compareWithEtcdctl(String version) throws Exception {
        quorate.succeedInSubprocess(
                "cluster", "create", "same", "--local", "3", "--etcd-version", version);
        var cluster = quorate.cluster("same", version);

        // Without alarms, the second command prints nothing.
        assertThat(shell("etcdctl put shell works; etcdctl alarm list")).containsExactly("OK");
        var said = settled(cluster);

        assertThat(fromStatus(said.status())).isEqualTo(fromEtcdctl(said.etcdctl()));
        assertThat(said.status().path("health").asString()).isEqualTo("healthy");
        assertThat(CreatedCluster.each(said.status(), "version")).containsOnly(version);
        assertThat(CreatedCluster.members(said.status()))
                .allSatisfy(member -> assertThat(member.path("alarms").size()).isZero());

        quorate.run("cluster", "destroy", "same").expectRefusal(7, "name");
        assertThat(quorate.memberProcesses()).hasSize(3);
        quorate.succeedInSubprocess("cluster", "destroy", "same", "--confirm", "same");
        assertThat(quorate.memberProcesses()).isEmpty();
        Leftovers.expectNone(cluster, List.of());
        var quarantined =
                quorate.succeed("member", "quarantine", "list", "-c", "same", "-o", "json").json();
        assertThat(quarantined.path("items").size()).isEqualTo(3);
    }

    /// Removes the RPO, which changes with every call.
    private static JsonNode withoutAges(JsonNode status) {
        if (status.path("protection") instanceof ObjectNode protection) {
            protection.remove("rpoSeconds");
        }
        return status;
    }

    private record Reports(JsonNode status, List<String> etcdctl) {}

    /// Runs etcdctl between two identical status reports, because Raft indexes keep changing for a
    /// while after startup. Does not list alarms, since that writes to the Raft log.
    private Reports settled(CreatedCluster cluster) throws IOException, InterruptedException {
        for (var tries = 0; tries < SETTLED_TRIES_MAX; tries++) {
            var before = withoutAges(cluster.status());
            var etcdctl = shell(QUERIES);
            if (before.equals(withoutAges(cluster.status()))) {
                return new Reports(before, etcdctl);
            }
        }
        throw new AssertionError("the cluster status did not stabilize");
    }

    /// Runs a script with only Quorate and system tools on the PATH, and asserts that standard
    /// error has nothing but the progress lines of a slow connection.
    private List<String> shell(String script) throws IOException, InterruptedException {
        var out = Files.createTempFile("shell", ".out");
        var err = Files.createTempFile("shell", ".err");
        var builder =
                new ProcessBuilder("/bin/sh", "-c", SET_UP + script)
                        .redirectOutput(out.toFile())
                        .redirectError(err.toFile());
        builder.environment().putAll(quorate.environment());
        builder.environment().put("PATH", Quorate.binDirectory() + ":/usr/bin:/bin");
        var process = builder.start();
        try {
            assertThat(process.waitFor(SHELL_DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(Files.readAllLines(err)).allMatch(line -> line.startsWith("  … "));
            assertThat(process.exitValue()).isZero();
            return Files.readAllLines(out).stream().filter(line -> !line.isEmpty()).toList();
        } finally {
            process.destroyForcibly();
            Files.delete(out);
            Files.delete(err);
        }
    }

    private static TreeMap<String, List<Object>> fromStatus(JsonNode status) {
        var facts = new TreeMap<String, List<Object>>();
        facts.put(
                "cluster",
                List.of(
                        status.path("clusterId").asString(),
                        status.path("leaderId").asString(),
                        status.path("revision").asLong()));
        for (var member : status.path("members")) {
            facts.put(
                    member.path("id").asString(),
                    List.of(
                            member.path("name").asString(),
                            member.path("clientUrl").asString(),
                            member.path("peerUrl").asString(),
                            member.path("role").asString(),
                            member.path("version").asString(),
                            member.path("dbSizeBytes").asLong(),
                            member.path("dbSizeInUseBytes").asLong(),
                            member.path("raftTerm").asLong(),
                            member.path("raftIndex").asLong(),
                            member.path("appliedIndex").asLong()));
        }
        return facts;
    }

    private static TreeMap<String, List<Object>> fromEtcdctl(List<String> printed) {
        var listed = JSON.readTree(printed.getFirst());
        var facts = new TreeMap<String, List<Object>>();
        for (var answer : JSON.readTree(printed.get(1))) {
            var status = answer.path("Status");
            var id = id(status.path("header").path("member_id"));
            var leader = id(status.path("leader"));
            var member = find(listed, id);
            facts.put(
                    "cluster",
                    List.of(
                            id(listed.path("header").path("cluster_id")),
                            leader,
                            status.path("header").path("revision").asLong()));
            facts.put(
                    id,
                    List.of(
                            member.path("name").asString(),
                            answer.path("Endpoint").asString(),
                            member.path("peerURLs").path(0).asString(),
                            id.equals(leader) ? "leader" : "follower",
                            status.path("version").asString(),
                            status.path("dbSize").asLong(),
                            status.path("dbSizeInUse").asLong(),
                            status.path("raftTerm").asLong(),
                            status.path("raftIndex").asLong(),
                            status.path("raftAppliedIndex").asLong()));
        }
        return facts;
    }

    private static JsonNode find(JsonNode listed, String id) {
        for (var member : listed.path("members")) {
            if (id(member.path("ID")).equals(id)) {
                return member;
            }
        }
        throw new AssertionError("etcdctl lists no member " + id);
    }

    private static String id(JsonNode number) {
        return "%016x".formatted(number.bigIntegerValue());
    }
}
