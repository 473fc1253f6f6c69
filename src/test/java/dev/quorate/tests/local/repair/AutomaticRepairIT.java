package dev.quorate.tests.local.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.time.Duration;
import java.util.List;

/// Tests automatic repair under load: the daemon replaces wiped members, restarts crashed members
/// and leaves other members alone.
class AutomaticRepairIT {
    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static DaemonTestCluster fixture;

    @BeforeAll
    static void create() throws Exception {
        fixture = DaemonTestCluster.create(QUORATE, "heal");
        fixture.awaitActiveDaemon(fixture.startDaemon().pid());
    }

    @Test
    void replacesWipedFollower() throws Exception {
        replacesWiped("follower");
    }

    @Test
    @Tag("journey")
    void replacesWipedLeader() throws Exception {
        replacesWiped("leader");
    }

    private static void replacesWiped(String role) throws Exception {
        fixture.awaitHealthy();
        var before = fixture.status();
        var victim =
                DaemonTestCluster.member(before, seen -> seen.path("role").asString().equals(role));
        var removals = fixture.daemonStepCount("remove ");
        try (var writer = RecordingWriter.to(fixture.cluster())) {
            fixture.cluster().wipe(victim.path("host").asString());
            var wiped = System.nanoTime();

            var after = fixture.awaitReplaced(victim.path("id").asString());
            var took = Duration.ofNanos(System.nanoTime() - wiped);

            System.out.printf(
                    "wiped %s: three healthy voters after %d ms (%d ms after the grace period)%n",
                    role, took.toMillis(), took.minus(DaemonTestCluster.GRACE).toMillis());
            assertThat(CreatedCluster.each(after, "role"))
                    .containsOnlyOnce("leader")
                    .doesNotContain("learner");
            assertThat(fixture.daemonStepCount("remove ")).isEqualTo(removals + 1);
            assertThat(fixture.history("repair").getLast().path("command").asString())
                    .contains(
                            "the data of %s is missing".formatted(victim.path("name").asString()));
            writer.awaitProgress();
            System.out.printf(
                    "wiped %s: longest write gap %d ms%n", role, writer.longestGap().toMillis());
            writer.verifyAllPresent(fixture.cluster());
        }
    }

    @Test
    void restartsKilledMemberWithSameId() throws Exception {
        fixture.awaitHealthy();
        var ids = CreatedCluster.each(fixture.status(), "id");
        var process = fixture.cluster().process("local-1");
        var starts = fixture.daemonStepCount("start ");

        process.kill();
        fixture.awaitDecision("a restart", _ -> fixture.daemonStepCount("start ") > starts);
        fixture.awaitHealthy();

        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
        assertThat(fixture.cluster().process("local-1").pid()).isNotEqualTo(process.pid());
    }

    @Test
    void leavesFrozenMemberAlone() throws Exception {
        fixture.awaitHealthy();
        var ids = CreatedCluster.each(fixture.status(), "id");
        var operations = fixture.history("repair").size();
        var process = fixture.cluster().process("local-2");

        DaemonTestCluster.signal(process.pid(), "STOP");
        try {
            fixture.awaitDecision(
                    "the daemon waits for the member",
                    decision ->
                            decision.path("kind").asString().equals("waiting")
                                    && decision.path("message")
                                            .asString()
                                            .endsWith("to become healthy"));
        } finally {
            DaemonTestCluster.signal(process.pid(), "CONT");
        }
        fixture.awaitHealthy();
        fixture.awaitDecision(
                "a healthy cluster",
                decision -> decision.path("kind").asString().equals("healthy"));

        assertThat(CreatedCluster.each(fixture.status(), "id")).isEqualTo(ids);
        assertThat(fixture.history("repair")).hasSize(operations);
        assertThat(fixture.cluster().process("local-2").pid()).isEqualTo(process.pid());
    }

    @Test
    void doesNotRepairMemberUntilMaintenanceEnds() throws Exception {
        fixture.awaitHealthy();
        var victim =
                DaemonTestCluster.member(
                        fixture.status(), seen -> seen.path("host").asString().equals("local-3"));
        var steps = fixture.stepCount("");
        fixture.cli()
                .succeed("member", "maintenance", "local-3", "--for", "1h", "-c", "heal", "--yes");

        fixture.cluster().wipe("local-3");
        fixture.awaitDecision(
                "the daemon reports the maintenance",
                decision ->
                        decision.path("message").asString().contains("is in maintenance until"));
        Awaitility.await("no steps for longer than the grace period")
                .during(DaemonTestCluster.GRACE.multipliedBy(3))
                .atMost(Duration.ofMinutes(1))
                .until(() -> fixture.stepCount("") == steps);

        fixture.cli().succeed("member", "maintenance", "local-3", "--end", "-c", "heal", "--yes");
        fixture.awaitReplaced(victim.path("id").asString());
    }

    @Test
    void respectsPauseAndStoppedMember() throws Exception {
        fixture.awaitHealthy();
        QUORATE.succeed("cluster", "pause", "heal", "--reason", "inspection", "--yes");
        fixture.awaitDecision(
                "paused", decision -> decision.path("reason").asString().equals("PAUSED"));
        fixture.cluster().process("local-3").kill();

        QUORATE.succeed("member", "start", "local-3", "-c", "heal", "--yes");
        QUORATE.succeed("member", "stop", "local-3", "-c", "heal", "--yes");
        QUORATE.succeed("cluster", "resume", "heal", "--yes");
        fixture.awaitDecision(
                "the member stays stopped",
                decision -> decision.path("reason").asString().equals("STOPPED"));
        assertThat(fixture.cluster().memberProcesses()).hasSize(2);
        assertThat(CreatedCluster.each(fixture.status(), "state"))
                .containsExactlyInAnyOrder("healthy", "healthy", "stopped");
        QUORATE.succeed("member", "start", "local-3", "-c", "heal", "--yes");
        fixture.awaitDecision(
                "a healthy cluster",
                decision -> decision.path("kind").asString().equals("healthy"));

        assertThat(fixture.history("pause")).hasSize(1);
        assertThat(fixture.history("refuse"))
                .extracting(item -> item.path("reason").asString())
                .containsSubsequence(List.of("PAUSED", "STOPPED"));
    }
}
