package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Tests the nodes that Quorate has blocked, when something else happens to the cluster.
@Tag("simulation")
class AdoptedOutageScenariosTest {
    @Test
    void startAfterAnOutageLeavesARemovedNodeBlocked() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.run("member remove etcd1 --yes").expect(3);
                    story.node(2).stop();
                    story.node(3).stop();

                    assertThat(story.run("member start").err())
                            .contains("the data on host h1 does not belong to a member");

                    assertThat(story.node(1).mayRun()).isFalse();
                    assertThat(story.owner.serving()).containsExactly(2, 3);
                });
    }

    @Test
    void statusOffersToStartABlockedMemberOnceTheQuorumIsLost() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.run("member stop etcd1 --yes").expect(0);
                    assertThat(story.run("cluster status").out())
                            .contains("etcd1 was stopped by an operator");
                    story.site.corrupt(3);
                    story.deployment.pass(6);

                    assertThat(story.run("cluster status").err())
                            .containsSubsequence(
                                    "quorate member start etcd1 -c prod",
                                    "quorate dr recover-quorum");

                    story.run("member start etcd1").expect(0);
                    assertThat(story.owner.serving()).containsExactly(1, 2);
                });
    }

    @Test
    void daemonDoesNotResumeACommandAfterTheOwnerHasRemovedTheMember() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.run("cluster adopt --repair --yes").expect(0);
                    story.node(3).kubeletRestarts = false;
                    assertThat(story.run("member replace etcd3 --yes").exitCode()).isNotZero();
                    story.node(3).kubeletRestarts = true;
                    story.owner.remove(3);

                    story.manager.startDaemon();

                    story.expectNoRepair("REMOVED_OUTSIDE");
                });
    }

    @Test
    void memberThatTheFirstObservationMissesIsNotItsOwnReplacement() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    List<Runnable> reconnect =
                            Stream.of(1, 2, 3).map(story.site::cutFromManager).toList();
                    var pending = new ArrayList<>(reconnect);
                    // The nodes are inspected after the probes.
                    story.node(3).onInspection =
                            () -> {
                                pending.forEach(Runnable::run);
                                pending.clear();
                            };

                    story.expectRefusal("member replace h1", "changed while the plan was made");
                });
    }
}
