package dev.quorate.tests.simulation;

import static dev.quorate.tests.simulation.PodStory.REPLACE;
import static dev.quorate.tests.simulation.PodStory.play;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;

/// Tests the member commands on pods that a quorum recovery has left blocked.
@Tag("simulation")
class PodSurvivorScenariosTest {
    private static final String START = "member start etcd-1";

    private static void blockAsSurvivor(AdoptedStory story, int pod) {
        story.node(pod).pod().block();
        story.node(pod).pod().survivor = true;
    }

    @Test
    void startsNoSurvivorWithoutQuorum() throws IOException {
        play(story -> {
            List.of(1, 2, 3).forEach(pod -> blockAsSurvivor(story, pod));

            story.expectRefusal(START, "can destroy its data", "dr recover-quorum");
        });
    }

    @Test
    void startsASurvivorOnceItsOwnClusterHasQuorum() throws IOException {
        play(story -> {
            blockAsSurvivor(story, 1);
            story.deployment.pass(6);

            story.run(START + " --yes").expect(0);

            assertThat(story.isWhole()).isTrue();
        });
    }

    @Test
    void statusSuggestsOnlyCommandsThatRunBesideAQuorum() throws IOException {
        play(story -> {
            blockAsSurvivor(story, 1);
            story.deployment.pass(6);

            assertThat(PodStory.status(story, 3))
                    .containsSubsequence(
                            "Next: quorate dr recover-quorum -c prod --from etcd-1 --dry-run",
                            "quorate member start etcd-1");

            story.run("dr recover-quorum --from etcd-1 --dry-run").expect(0);
        });
    }

    /// The other cluster has passed the survivor's index, and no longer lists its member.
    @Test
    void keepsASurvivorWhoseStopHookHasRemovedItFromTheEmptyCluster() throws IOException {
        play(story -> {
            blockAsSurvivor(story, 1);
            PodStory.emptyTheOthers(story);
            story.deployment.pass(90);
            story.owner.remove(1);
            story.replaceManagerPod();

            story.expectRefusal(REPLACE, "only copy", "dr recover-quorum");
        });
    }
}
