package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.manager.simulation.PlantedSource;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.restore.simulation.history.HistorySimulation.PlantedBug;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Optional;

/// Tests that every restore is a state that a cluster really had; see [HistorySimulation].
@Tag("simulation")
class HistorySimulationTest {
    /// The first two seeds are one encrypted run with faults, and one run without.
    private static final int FIRST_SEED = 14;

    private static final int SEEDS = 2;
    private static final int SEEDS_THOROUGH = 40;

    /// Relative to this module.
    private static final Path RULES = Checkout.source("backup/history/ContinuityRules");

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
        "MISMATCH_NOT_RECORDED, 14, exposed lie",
        "MATCH_NOT_RECORDED, 15, confirmed",
        "MINORITY_NOT_NOTICED, 1, emptied member",
        "BRANCHES_IGNORED, 1, latest"
    })
    void detectsPlantedBug(PlantedBug bug, long likelySeed, String violated) throws Exception {
        assertThat(firstViolation(directory, bug.name(), likelySeed)).contains(violated);
    }

    /// A new pod then stays in whichever lineage it finds, although nothing confirms the link.
    @Test
    void detectsThatNotComparableIsTakenForEqual(@TempDir Path classes) throws Exception {
        var planted = new PlantedSource(classes);
        planted.replace(RULES, "return duringFork() && !alreadySeparated;", "return false;");
        Method search =
                planted.load("backup|restore")
                        .loadClass(getClass().getName())
                        .getDeclaredMethod("firstViolation", Path.class, String.class, long.class);
        search.setAccessible(true);

        Object violation = search.invoke(null, directory, PlantedBug.NONE.name(), 1);

        assertThat(violation).asString().contains("has another node's data");
    }

    /// @param bug the name of a [PlantedBug], because another class loader has other constants
    private static String firstViolation(Path directory, String bug, long firstSeed)
            throws Exception {
        for (long seed = firstSeed; seed < firstSeed + SEEDS_THOROUGH; seed++) {
            Optional<String> story =
                    HistorySimulation.run(directory, seed, PlantedBug.valueOf(bug));
            if (story.isPresent()) {
                String violation = story.get().lines().findFirst().orElseThrow();
                System.out.println(bug + ": " + violation);
                return violation;
            }
        }
        return "not found";
    }
}
