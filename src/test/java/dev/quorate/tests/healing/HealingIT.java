package dev.quorate.tests.healing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.ManagedCluster;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.Writer;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.time.Duration;
import java.util.List;

/// Tests automatic repair under load: the daemon replaces wiped members, restarts crashed members
/// and leaves other members alone.
class HealingIT {
    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static Watched watched;

    @BeforeAll
    static void create() throws Exception {
        watched = Watched.create(QUORATE, "heal");
        watched.awaitWatch(watched.daemon().pid());
    }

    @Test
    void replacesWipedFollower() throws Exception {
        replacesWiped("follower");
    }

    @Test
    void replacesWipedLeader() throws Exception {
        replacesWiped("leader");
    }

    private static void replacesWiped(String role) throws Exception {
        watched.awaitWhole();
        var before = watched.status();
        var victim = Watched.member(before, seen -> seen.path("role").asString().equals(role));
        var removals = watched.stepsDone("remove ");
        try (var writer = Writer.to(watched.cluster())) {
            watched.cluster().wipe(victim.path("host").asString());
            var wiped = System.nanoTime();

            var after = watched.awaitHealed(victim.path("id").asString());
            var took = Duration.ofNanos(System.nanoTime() - wiped);

            System.out.printf(
                    "wiped %s: three healthy voters after %d ms (%d ms after the grace period)%n",
                    role, took.toMillis(), took.minus(Watched.GRACE).toMillis());
            assertThat(ManagedCluster.each(after, "role"))
                    .containsOnlyOnce("leader")
                    .doesNotContain("learner");
            assertThat(watched.stepsDone("remove ")).isEqualTo(removals + 1);
            assertThat(watched.history("repair").getLast().path("command").asString())
                    .contains(
                            "the data of %s is missing".formatted(victim.path("name").asString()));
            writer.awaitProgress();
            System.out.printf(
                    "wiped %s: longest write gap %d ms%n", role, writer.longestGap().toMillis());
            writer.verifyAllPresent(watched.cluster());
        }
    }

    @Test
    void restartsKilledMemberWithSameId() throws Exception {
        watched.awaitWhole();
        var ids = ManagedCluster.each(watched.status(), "id");
        var process = watched.cluster().process("local-1");
        var starts = watched.stepsDone("start ");

        process.kill();
        watched.awaitDecision("a restart", _ -> watched.stepsDone("start ") > starts);
        watched.awaitWhole();

        assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
        assertThat(watched.cluster().process("local-1").pid()).isNotEqualTo(process.pid());
    }

    @Test
    void leavesFrozenMemberAlone() throws Exception {
        watched.awaitWhole();
        var ids = ManagedCluster.each(watched.status(), "id");
        var operations = watched.history("repair").size();
        var process = watched.cluster().process("local-2");

        Watched.signal(process.pid(), "STOP");
        try {
            watched.awaitDecision(
                    "the daemon waits for the member",
                    decision ->
                            decision.path("kind").asString().equals("waiting")
                                    && decision.path("reason")
                                            .asString()
                                            .endsWith("to become healthy"));
        } finally {
            Watched.signal(process.pid(), "CONT");
        }
        watched.awaitWhole();
        watched.awaitDecision(
                "a healthy cluster",
                decision -> decision.path("kind").asString().equals("healthy"));

        assertThat(ManagedCluster.each(watched.status(), "id")).isEqualTo(ids);
        assertThat(watched.history("repair")).hasSize(operations);
        assertThat(watched.cluster().process("local-2").pid()).isEqualTo(process.pid());
    }

    @Test
    @Tag("full")
    void doesNotRepairMemberUntilMaintenanceEnds() throws Exception {
        watched.awaitWhole();
        var victim =
                Watched.member(
                        watched.status(), seen -> seen.path("host").asString().equals("local-3"));
        var steps = watched.stepsDoneByAnybody("");
        watched.here()
                .done("member", "maintenance", "local-3", "--for", "1h", "-c", "heal", "--yes");

        watched.cluster().wipe("local-3");
        watched.awaitDecision(
                "the daemon reports the maintenance",
                decision -> decision.path("reason").asString().contains("is in maintenance until"));
        Awaitility.await("no steps for longer than the grace period")
                .during(Watched.GRACE.multipliedBy(3))
                .atMost(Duration.ofMinutes(1))
                .until(() -> watched.stepsDoneByAnybody("") == steps);

        watched.here().done("member", "maintenance", "local-3", "--end", "-c", "heal", "--yes");
        watched.awaitHealed(victim.path("id").asString());
    }

    @Test
    @Tag("full")
    void respectsPauseAndStoppedMember() throws Exception {
        watched.awaitWhole();
        QUORATE.done("cluster", "pause", "heal", "--reason", "inspection", "--yes");
        watched.awaitDecision(
                "paused", decision -> decision.path("code").asString().equals("PAUSED"));
        watched.cluster().process("local-3").kill();

        QUORATE.done("member", "start", "local-3", "-c", "heal", "--yes");
        QUORATE.done("member", "stop", "local-3", "-c", "heal", "--yes");
        QUORATE.done("cluster", "resume", "heal", "--yes");
        watched.awaitDecision(
                "the member stays stopped",
                decision -> decision.path("code").asString().equals("STOPPED"));
        assertThat(watched.cluster().memberProcesses()).hasSize(2);
        assertThat(ManagedCluster.each(watched.status(), "state"))
                .containsExactlyInAnyOrder("HEALTHY", "HEALTHY", "STOPPED");
        QUORATE.done("member", "start", "local-3", "-c", "heal", "--yes");
        watched.awaitDecision(
                "a healthy cluster",
                decision -> decision.path("kind").asString().equals("healthy"));

        assertThat(watched.history("pause")).hasSize(1);
        assertThat(watched.history("refuse"))
                .extracting(item -> item.path("code").asString())
                .containsSubsequence(List.of("PAUSED", "STOPPED"));
    }
}
