package dev.quorate.tests.local.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.tests.local.maintenance.Databases;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import tools.jackson.databind.JsonNode;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/// Changes a value on the disk of a real leader, and follows the repairs.
@SuppressWarnings("NullAway.Init") // Each test sets the fields with its own cluster.
class WrongLeaderIT {
    private static final String VALUE = "one-hundred-dollars";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    private CreatedCluster cluster;
    private JsonNode leader;
    private List<JsonNode> followers;

    /// An idle cluster stays at its compact revision, where etcd answers HashKV from a cache.
    @ParameterizedTest
    @FieldSource("dev.quorate.tests.support.EtcdTestBinaries#SUPPORTED")
    void replacesOnlyTheWrongLeader(String version) throws Exception {
        write(quorate.create("prod", 3, version));
        compact();
        corruptLeader();

        CommandRun refused = run("member replace %s --yes".formatted(name(followers.getFirst())));

        refused.expectRefusal(6, "it would copy the data of the leader " + name(leader));
        assertThat(refused.err()).contains("quorate member replace %s".formatted(name(leader)));
        assertThat(cluster.hasCompletedStep("RemoveMember", name(followers.getFirst()))).isFalse();
        run("member add --dry-run").expect(6);

        run("member replace %s --yes".formatted(name(leader))).expect(0);

        assertAllMembersAreRight();
    }

    @Test
    void documentedRepairEndsTheAlarm() throws Exception {
        write(quorate.create("prod", 3, "3.6.18"));
        corruptLeaderAndAwaitAlarm();

        run("member replace %s --yes".formatted(name(leader))).expect(0);
        quorate.succeed("etcdctl", "-c", "prod", "--", "alarm", "disarm");

        assertAllMembersAreRight();
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "/after", "accepted");
    }

    @Test
    void daemonCopiesNeitherOfTwoVotersAndTheOperatorKeepsOne() throws Exception {
        var fixture = DaemonTestCluster.create(quorate, "prod");
        write(fixture.cluster());
        corruptLeaderAndAwaitAlarm();
        JsonNode lost = followers.getLast();
        cluster.wipe(lost.path("host").asString());

        var daemon = fixture.startDaemon();
        await("the refusal", () -> run("cluster history").out().contains("LEADER_IN_DOUBT"));
        daemon.kill();

        assertThat(fixture.hasRemoved(lost)).isFalse();
        JsonNode mismatch = Databases.mismatches(quorate, "prod").getFirst();
        assertThat(mismatch.path("message").asString()).contains("no majority agrees");
        assertThat(RemedyJson.text(mismatch.path("remedy")))
                .contains("--latest --in-place", "snapshot save", "--from-file")
                .doesNotContain("prod-1", "prod-2", "prod-3");
        run("member replace %s --yes".formatted(name(lost))).expectRefusal(6, "no majority agrees");

        String file = quorate.stateRoot().resolve("prod-kept.db").toString();
        String url = followers.getFirst().path("clientUrl").asString();
        quorate.succeed(
                "etcdctl", "-c", "prod", "--", "--endpoints", url, "snapshot", "save", file);
        run("restore run --from-file %s --in-place --confirm prod".formatted(file)).expect(0);

        assertAllMembersAreRight();
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "/after", "accepted");
    }

    @Test
    void backupsRepairTwoVotersThatDisagree() throws Exception {
        write(quorate.create("prod", 3, "3.6.18"));
        run("backup now").expect(0);
        corruptLeader();
        cluster.wipe(followers.getLast().path("host").asString());

        run("cluster apply --yes").expectRefusal(6, "no majority agrees");
        run("restore run --latest --in-place --confirm prod").expect(0);

        assertAllMembersAreRight();
    }

    private void write(CreatedCluster created) throws Exception {
        cluster = created;
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "/balance", VALUE);
        List<JsonNode> members = CreatedCluster.members(cluster.status()).toList();
        leader = members.stream().filter(WrongLeaderIT::leads).findFirst().orElseThrow();
        followers = members.stream().filter(member -> !leads(member)).toList();
    }

    private void compact() throws Exception {
        cluster.etcdctl(cluster.endpoints().getFirst(), "compact", "2", "--physical");
    }

    private void corruptLeader() throws Exception {
        Databases.corrupt(cluster.dataDirectory(leader.path("host").asString()), VALUE);
    }

    private void corruptLeaderAndAwaitAlarm() throws Exception {
        corruptLeader();
        // The leader compares the hashes of a compaction within a minute.
        compact();
        await("etcd's alarm", () -> run("cluster status").out().contains("CORRUPT"));
    }

    private void assertAllMembersAreRight() throws Exception {
        assertThat(cluster.endpoints()).hasSize(3);
        for (var endpoint : cluster.endpoints()) {
            assertThat(cluster.etcdctl(endpoint, "get", "/balance")).contains(VALUE);
        }
        assertThat(Databases.mismatches(quorate, "prod")).isEmpty();
    }

    private static boolean leads(JsonNode member) {
        return member.path("role").asString().equals("leader");
    }

    private static String name(JsonNode member) {
        return member.path("name").asString();
    }

    private CommandRun run(String command) {
        return quorate.run((command + " -c prod").split(" "));
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .until(condition);
    }
}
