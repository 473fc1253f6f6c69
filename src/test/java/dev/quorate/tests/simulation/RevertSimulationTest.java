package dev.quorate.tests.simulation;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.local.inspection.RevertStory;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.util.List;

/// Plays [RevertStory]s. `-Dsimulation.reverts=N` sets the number of seeds, and `-Dtests.seed=N`
/// the first.
@Tag("sampled")
@Tag("simulation")
class RevertSimulationTest {
    static List<Long> seeds() {
        return TestTier.seeds("simulation.reverts", 1, 1, 6, 100);
    }

    /// Every third seed has only snapshots, and every second one a low `--max-txn-ops`.
    @Tag("seeds")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void everyKeyEndsAsTheModelSays(long seed) throws IOException {
        Story.play(
                new Deployment(seed),
                story -> {
                    story.deployment.manager.log("seed " + seed);
                    if (seed % 3 != 0) {
                        story.deployment.manager.startDaemon();
                    }
                    if (seed % 2 == 0) {
                        story.deployment.keys.operationsMax = 10;
                    }
                    new RevertStory(new ModelRevertSite(story), seed).play();
                });
    }
}
