package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.notify.PlannedWork;
import dev.quorate.app.status.model.Condition;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;

/// Tests the notifications of whole operations and outages. It checks the status more often than
/// the daemon does.
@Tag("simulation")
class NotificationScenariosTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "member restart prod-1 prod-2 prod-3",
                "member replace prod-2",
                "cluster scale 5; cluster scale 3",
                "certs rotate-ca start; certs rotate-ca finish",
                "restore run --in-place --latest",
                "member maintenance prod-2 --for 1h; member stop prod-2"
            })
    void maintenanceSendsNothing(String commands) throws IOException {
        Story.play(story -> {
            var monitor = new ModelMonitor(story.deployment);

            for (String command : commands.split("; ")) {
                story.run(command).expect(0);
            }
            story.deployment.pass(20);

            assertThat(monitor.sawDegraded).isTrue();
            assertThat(monitor.sent()).isEmpty();
        });
    }

    @Test
    void replacementOfAKubeadmMemberSendsNothing() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    var monitor = new ModelMonitor(story.deployment);

                    story.run("member replace etcd3 --yes").expect(0);
                    story.deployment.pass(20);

                    assertThat(monitor.sawDegraded).isTrue();
                    assertThat(monitor.sent()).isEmpty();
                });
    }

    @Test
    void restoreThatHangsIsNoLongerPlanned() throws IOException {
        Story.play(story -> {
            Condition unfinished =
                    Condition.of(Condition.Reason.LIFECYCLE_INCOMPLETE, "not finished");
            var explained = new ArrayList<Boolean>();
            String restore = story.backUp();
            story.deployment.manager.plan(
                    30,
                    _ -> {
                        StoredClusterState state =
                                ModelMonitor.stateOf(
                                        story.deployment,
                                        new ModelPorts(story.deployment, "monitor").ports());
                        Instant now = story.deployment.site.now();
                        explained.add(new PlannedWork(state, now).explains(unfinished));
                        explained.add(
                                new PlannedWork(state, now.plus(Duration.ofMinutes(30)))
                                        .explains(unfinished));
                    });

            story.run(restore).expect(0);

            assertThat(explained).containsExactly(true, false);
        });
    }

    @Test
    void restartThatFailsIsSent() throws IOException {
        Story.play(story -> {
            var monitor = new ModelMonitor(story.deployment);
            story.deployment.manager.plan(4, _ -> story.deployment.site.crashLoop(2));

            assertThat(story.run("member restart prod-2").exitCode()).isNotZero();
            story.deployment.pass(3);

            assertThat(monitor.sent()).containsExactly("MemberUnhealthy");
        });
    }

    @Test
    void lostQuorumAndItsRecoveryAreOneIncident() throws IOException {
        Story.play(story -> {
            var monitor = new ModelMonitor(story.deployment);

            story.deployment.wipe(3, false);
            story.deployment.pass(5);
            story.deployment.wipe(2, false);
            story.deployment.pass(20);
            story.run("dr recover-quorum").expect(0);
            story.deployment.pass(40);

            assertThat(monitor.sent()).containsExactly("MemberUnhealthy", "QuorumLost", "resolved");
        });
    }

    @Test
    void automaticReplacementIsOneIncident() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            var monitor = new ModelMonitor(story.deployment);

            story.deployment.wipe(2, false);
            story.deployment.pass(100);

            assertThat(monitor.sent()).containsExactly("MemberUnhealthy", "resolved");
        });
    }
}
