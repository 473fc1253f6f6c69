package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.restore.simulation.history.HistorySimulation.PlantedBug;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Optional;

/// Tests that every restore is a state that a cluster really had; see [HistorySimulation].
class HistorySimulationTest {
    /// The first two seeds are one encrypted run with faults, and one run without.
    private static final int FIRST_SEED = 4;

    private static final int SEEDS = 2;
    private static final int SEEDS_THOROUGH = 40;

    @TempDir private Path directory;

    @Test
    @Tag("sampled")
    @Tag("seeds")
    void restoresOnlyStatesThatExisted() throws Exception {

        var failed = new ArrayList<String>();
        for (long seed :
                TestTier.seeds(
                        "simulation.histories.seeds", FIRST_SEED, 1, SEEDS, SEEDS_THOROUGH)) {
            var violation = HistorySimulation.run(directory, seed, PlantedBug.NONE);
            violation.ifPresent(System.out::println);
            violation.ifPresent(story -> failed.add(story.lines().findFirst().orElseThrow()));
        }

        assertThat(failed).isEmpty();
    }

    /// Tests the simulation itself. The search starts at a seed that is known to find the bug.
    @ParameterizedTest
    @CsvSource({
        "MISMATCH_NOT_RECORDED, 2, exposed lie",
        "MATCH_NOT_RECORDED, 5, confirmed",
        "MINORITY_NOT_NOTICED, 1, emptied member",
        "BRANCHES_IGNORED, 1, latest"
    })
    void detectsPlantedBug(PlantedBug bug, long likelySeed, String violated) throws Exception {
        var violation = Optional.<String>empty();
        for (long seed = likelySeed;
                violation.isEmpty() && seed < likelySeed + SEEDS_THOROUGH;
                seed++) {
            violation =
                    HistorySimulation.run(directory, seed, bug)
                            .flatMap(story -> story.lines().findFirst());
        }

        System.out.println(bug + ": " + violation.orElse("not found"));
        assertThat(violation.orElse("not found")).contains(violated);
    }
}
