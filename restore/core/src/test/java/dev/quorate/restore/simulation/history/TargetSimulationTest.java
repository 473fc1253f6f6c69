package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.manager.simulation.PlantedSource;
import dev.quorate.manager.simulation.TestTier;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Optional;

/// Tests that a target gives the state that it names, or is refused; see [TargetSimulation].
@Tag("simulation")
class TargetSimulationTest {
    /// Three seeds in a row have all three kinds of protection.
    private static final int SEEDS = 6;

    private static final int SEEDS_THOROUGH = 90;

    @TempDir private Path directory;

    /// The search for each bug starts at a seed that is known to find it.
    enum Bug {
        LATER_SNAPSHOT_FOR_A_TIME(
                "RestoreTarget",
                "this instanceof Time time ? time.at() : Instant.MAX",
                "Instant.MAX",
                1,
                "users"),
        VAGUE_TIME_ACCEPTED(
                "RestorePointResolver",
                "if (found.doubt().isPresent()) {",
                "if (false) {",
                1,
                "keys"),
        LATEST_SKIPS_FEWER_KEYS(
                "RestorePointResolver",
                "fewerKeys = catalog.afterKeyLoss();",
                "fewerKeys = Optional.empty();",
                1,
                "keys"),
        OLDER_USERS_NOT_REPORTED(
                "UserEvidence",
                "if (unchangedUntil(endOfTarget(), sightings)) {",
                "if (true) {",
                1,
                "users");

        final String file;
        final String right;
        final String wrong;
        final long likelySeed;
        final String violated;

        Bug(String file, String right, String wrong, long likelySeed, String violated) {
            this.file = file;
            this.right = right;
            this.wrong = wrong;
            this.likelySeed = likelySeed;
            this.violated = violated;
        }
    }

    @Test
    @Tag("sampled")
    void everyTargetGivesItsStateOrIsRefused() throws Exception {
        var failed = new ArrayList<String>();
        for (long seed : TestTier.seeds("simulation.targets.seeds", 1, 1, SEEDS, SEEDS_THOROUGH)) {
            Optional<String> violation = TargetSimulation.run(directory, seed);
            violation.ifPresent(System.out::println);
            violation.ifPresent(story -> failed.add(story.lines().findFirst().orElseThrow()));
        }

        assertThat(failed).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void detectsPlantedBug(Bug bug, @TempDir Path classes) throws Exception {
        var planted = new PlantedSource(classes);
        planted.replace(Checkout.source("restore/plan/" + bug.file), bug.right, bug.wrong);
        Method search =
                planted.load("restore")
                        .loadClass(getClass().getName())
                        .getDeclaredMethod("firstViolation", Path.class, long.class);
        search.setAccessible(true);

        Object violation = search.invoke(null, directory, bug.likelySeed);

        System.out.println(bug + ": " + violation);
        assertThat(violation).asString().startsWith(bug.violated + ":");
    }

    private static String firstViolation(Path directory, long firstSeed) throws Exception {
        for (long seed = firstSeed; seed < firstSeed + SEEDS_THOROUGH; seed++) {
            Optional<String> story = TargetSimulation.run(directory, seed);
            if (story.isPresent()) {
                return story.get().lines().findFirst().orElseThrow();
            }
        }
        return "not found";
    }
}
