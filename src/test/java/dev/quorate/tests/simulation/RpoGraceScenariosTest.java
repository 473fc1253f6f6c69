package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.notify.ClusterCheck;
import dev.quorate.app.notify.DaemonConfig;
import dev.quorate.app.notify.RpoGrace;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.wiring.Services;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests when a missed RPO causes no notification.
@Tag("simulation")
class RpoGraceScenariosTest {
    private static final Condition RPO = Condition.of(Condition.Reason.RPO_MISSED, "RPO is 2m");

    @Test
    void anotherStartBeginsAGraceOnlyAfterTheBackupsHaveCaughtUp() throws IOException {
        Story.play(story -> {
            StoredClusterState state = stateOf(story);
            Instant start = story.deployment.site.now();

            RpoGrace.daemonStarted(state, start);
            assertThat(silent(state, start.plusSeconds(5))).isTrue();
            check(state, start.plusSeconds(20));
            RpoGrace.daemonStarted(state, start.plusSeconds(100));
            assertThat(silent(state, start.plusSeconds(119))).isTrue();
            assertThat(silent(state, start.plusSeconds(120))).isFalse();

            RpoGrace.daemonStarted(state, start.plusSeconds(600));
            assertThat(silent(state, start.plusSeconds(605))).isFalse();

            check(
                    state,
                    start.plusSeconds(610),
                    Condition.of(Condition.Reason.NOT_MONITORED, "no probe"));
            RpoGrace.daemonStarted(state, start.plusSeconds(620));
            assertThat(silent(state, start.plusSeconds(625))).isFalse();

            var _ =
                    ClusterCheck.ofEarlier(
                            state, List.of(), DaemonConfig.NONE, start.plusSeconds(626));
            RpoGrace.daemonStarted(state, start.plusSeconds(627));
            assertThat(silent(state, start.plusSeconds(628))).isFalse();

            check(state, start.plusSeconds(630));
            RpoGrace.daemonStarted(state, start.plusSeconds(900));
            assertThat(silent(state, start.plusSeconds(905))).isTrue();
        });
    }

    @Test
    void graceLastsUntilTwoMinutesAfterASlowRestore() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Instant late = story.deployment.site.now().plusSeconds(600);
            var during = new ArrayList<Boolean>();
            story.deployment.manager.plan(
                    30,
                    _ -> {
                        during.add(silent(stateOf(story), late.plusSeconds(1800)));
                        during.add(silent(stateOf(story), late));
                    });

            story.run(restore).expect(0);

            assertThat(during).containsExactly(false, true);
            assertThat(silent(stateOf(story), late.plusSeconds(119))).isTrue();
            assertThat(silent(stateOf(story), late.plusSeconds(120))).isFalse();
        });
    }

    @Test
    void abandonedRestoreHasTwoMinutes() throws IOException {
        Story.play(story -> {
            story.killAtCommit(story.backUp());

            Instant killed = story.deployment.site.now();
            assertThat(silent(stateOf(story), killed)).isTrue();
            assertThat(silent(stateOf(story), killed.plusSeconds(120))).isFalse();
        });
    }

    @Test
    void quorumRecoveryHasNoGrace() throws IOException {
        Story.play(story -> {
            story.deployment.wipe(3, false);
            story.deployment.wipe(2, false);
            story.deployment.pass(20);
            story.run("dr recover-quorum").expect(0);

            assertThat(silent(stateOf(story), story.deployment.site.now())).isFalse();
        });
    }

    private static boolean silent(StoredClusterState state, Instant now) {
        return check(state, now, RPO).planned().test(RPO);
    }

    private static ClusterCheck check(StoredClusterState state, Instant now, Condition... found) {
        return ClusterCheck.of(
                state, List.of(found), List.of(), Optional::empty, DaemonConfig.NONE, now);
    }

    private static StoredClusterState stateOf(Story story) throws IOException {
        Deployment deployment = story.deployment;
        return new Services(
                        Map.of("QUORATE_HOME", deployment.home().toString()),
                        new ModelPorts(deployment, "monitor").ports())
                .clusters()
                .managerState()
                .clusterDirectory(Deployment.CLUSTER);
    }
}
