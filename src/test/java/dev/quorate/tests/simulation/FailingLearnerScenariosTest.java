package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.Collections;

/// Tests the repair of an adopted cluster's node on which etcd exits after every start.
@Tag("simulation")
class FailingLearnerScenariosTest {
    @Test
    void daemonStopsAfterOneLearner() throws IOException {
        AdoptedStory.play(
                InstallationKind.DEBIAN,
                story -> {
                    story.automate();
                    story.empty(1);
                    story.site.crashLoop(1);
                    story.deployment.pass(200);

                    story.expectNoRepair("JOIN_FAILED");

                    expectFailedLearners(story, 1);
                    assertThat(story.run("cluster status").err()).contains("member add h1");
                });
    }

    @Test
    void eachCommandGivesOneLearnerAllItsStarts() throws IOException {
        AdoptedStory.play(
                InstallationKind.DEBIAN,
                story -> {
                    story.empty(1);
                    story.site.crashLoop(1);

                    CommandRun replace = story.run("member replace etcd1 --yes");

                    assertThat(replace.err())
                            .containsIgnoringWhitespaces(
                                    "failed to join after 3 starts", "member add h1");
                    expectFailedLearners(story, 1);

                    story.automate();
                    story.expectNoRepair("JOIN_FAILED");
                    assertThat(story.run("member add h1 --yes").exitCode()).isNotZero();
                    expectFailedLearners(story, 2);

                    story.site.endCrashLoop(1);
                    story.run("member add h1 --yes").expect(0);
                    story.awaitWhole();
                });
    }

    @Test
    void newLearnerDoesNotInheritTheStartsOfOneThatLostItsData() throws IOException {
        AdoptedStory.play(
                InstallationKind.DEBIAN,
                story -> {
                    story.automate();
                    story.empty(1);
                    story.site.crashLoop(1);
                    story.afterDaemonChange("start h1", () -> story.site.wipe(1, false));
                    story.deployment.pass(200);

                    assertThat(count(story, "header h1")).isEqualTo(2);
                    assertThat(count(story, "start h1")).isEqualTo(1 + 3);
                });
    }

    private static void expectFailedLearners(AdoptedStory story, int learners) {
        assertThat(count(story, "header h1")).isEqualTo(learners);
        assertThat(count(story, "start h1")).isEqualTo(3 * learners);
        assertThat(story.node(1).quarantines()).isLessThanOrEqualTo(learners);
        assertThat(story.owner.memberCount()).isEqualTo(2);
        assertThat(story.node(1).mayRun()).isFalse();
    }

    private static int count(AdoptedStory story, String change) {
        return Collections.frequency(story.owner.changes(), change);
    }
}
