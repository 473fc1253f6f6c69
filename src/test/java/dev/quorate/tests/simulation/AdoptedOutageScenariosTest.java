package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.ExternalSpec.Installation;
/// Tests the nodes that Quorate has blocked, when something else happens to the cluster.

import org.junit.jupiter.api.Test;

import java.io.IOException;

class AdoptedOutageScenariosTest {
    @Test
    void startAfterAnOutageLeavesARemovedNodeBlocked() throws IOException {
        AdoptedStory.play(
                Installation.KUBEADM,
                story -> {
                    story.empty(1);
                    story.run("member remove etcd1 --yes").expect(3);
                    story.run("member stop --yes --override quorum-margin --reason power")
                            .expect(0);

                    assertThat(story.run("member start").err())
                            .contains("the data on host h1 does not belong to a member");

                    assertThat(story.node(1).mayRun()).isFalse();
                    assertThat(story.owner.serving()).containsExactly(2, 3);
                });
    }

    @Test
    void statusOffersToStartABlockedMemberOnceTheQuorumIsLost() throws IOException {
        AdoptedStory.play(
                Installation.SYSTEMD,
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
                Installation.KUBEADM,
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
}
