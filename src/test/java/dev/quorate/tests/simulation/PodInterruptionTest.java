package dev.quorate.tests.simulation;

import static dev.quorate.tests.simulation.PodStory.REPLACE;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.simulation.PodStory.Fault;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;

/// Kills the repair of a pod before each of its side effects. The operator then runs the command
/// that status prints. Only the full tier tries every side effect with every fault.
@Tag("simulation")
class PodInterruptionTest {
    /// Every repair has at least this many side effects.
    private static final int EFFECTS_MIN = 20;

    /// Who resumes the repair.
    enum Successor {
        SAME_STATE,
        NEW_POD
    }

    @ParameterizedTest
    @CsvSource({
        "CORRUPT_DATA, SAME_STATE, 1",
        "CORRUPT_DATA, NEW_POD, 1",
        "EMPTIED_VOLUME, SAME_STATE, 7",
        "EMPTIED_VOLUME, NEW_POD, 8",
        "REMOVED_MEMBER, SAME_STATE, 9",
        "REMOVED_MEMBER, NEW_POD, 7",
        "OWN_CLUSTER, SAME_STATE, 8",
        "OWN_CLUSTER, NEW_POD, 9"
    })
    void finishesAfterAKillAtAnySideEffect(Fault fault, Successor successor, int usualStride)
            throws IOException {
        int stride = TestTier.current().isThorough() ? 1 : usualStride;
        int effect = stride;
        while (finishes(fault, successor, effect)) {
            effect += stride;
        }
        assertThat(effect)
                .as("the first side effect that does not exist")
                .isGreaterThan(EFFECTS_MIN);
    }

    /// @return false if the repair has fewer side effects
    private static boolean finishes(Fault fault, Successor successor, int effect)
            throws IOException {
        var killed = new AtomicBoolean();
        PodStory.play(story -> {
            PodStory.strike(story, fault);
            // The script would replace a removed member before Quorate does.
            story.node(1).pod().rejoinsByScript = fault != Fault.REMOVED_MEMBER;
            story.manager.plan(effect, ModelProgram::kill);
            story.run(REPLACE + " --yes");
            killed.set(story.manager.effects() >= effect);
            if (successor == Successor.NEW_POD) {
                story.replaceManagerPod();
            }
            story.deployment.pass(6);

            if (!story.isWhole()) {
                CommandRun status = story.run("cluster status");
                String advice = status.err().replaceAll("\\s+", " ");
                assertThat(advice).contains("Next: quorate " + REPLACE);
                PodStory.follow(story, advice).expect(0);
            } else if (killed.get() && successor == Successor.SAME_STATE) {
                story.run(REPLACE + " --yes").expect(0);
            }

            assertThat(story.isWhole()).isTrue();
            assertThat(story.owner.changes())
                    .allMatch(change -> change.endsWith(" h1"))
                    .containsOnlyOnce("promote h1");
            assertThat(story.node(1).quarantines())
                    .isEqualTo(fault == Fault.EMPTIED_VOLUME ? 0 : 1);
        });
        return killed.get();
    }
}
