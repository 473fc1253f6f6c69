package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.tests.simulation.SettingsDay.Origin;
import dev.quorate.tests.simulation.SettingsDay.Step;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Optional;

/// Plays [SettingsDay]s. `-Dsimulation.settings.seeds=N` sets the number of seeds, and
/// `-Dtests.seed=N` the first.
@Tag("sampled")
@Tag("simulation")
class SettingsSimulationTest {
    private static final int STEPS = 12;

    private interface Script {
        void play(SettingsDay day, Deployment deployment) throws Exception;
    }

    @Test
    @Tag("seeds")
    void protectionIsNeverWeakenedWithoutConfirmation() throws IOException {

        var failures = new ArrayList<String>();
        for (long seed : TestTier.seeds("simulation.settings.seeds", 1, 1, 4, 100)) {
            failureOf(seed).ifPresent(failures::add);
        }

        assertThat(failures).isEmpty();
    }

    @Test
    void adoptionAfterForgettingKeepsTheRetention() throws IOException {
        Script script =
                (day, deployment) -> {
                    day.setUp(/* encrypted= */ true);
                    day.take(Step.FORGET_AND_ADOPT, deployment.manager);
                };

        assertThat(failureOf("forget", 1, Origin.ADOPTED, script)).isEmpty();
    }

    @Test
    void machineThatOnlyRestoresEncryptsItsBackups() throws IOException {
        Script script =
                (day, deployment) -> {
                    day.setUp(/* encrypted= */ true);
                    day.registerForRestore(deployment.deposed, SettingsFile.ALL_OMITTED);
                    day.backUpAndPrune(deployment.deposed);
                };

        assertThat(failureOf("restore", 1, Origin.POD, script)).isEmpty();
    }

    /// Every third seed begins without encryption.
    private static Optional<String> failureOf(long seed) throws IOException {
        Script script =
                (day, _) -> {
                    day.setUp(seed % 3 != 0);
                    day.takeRandomSteps(STEPS);
                    day.finish();
                };
        return failureOf("seed-" + seed, seed, seed % 2 == 0 ? Origin.POD : Origin.ADOPTED, script);
    }

    /// Returns the violations, and saves the transcript if there are any.
    private static Optional<String> failureOf(String name, long seed, Origin origin, Script script)
            throws IOException {
        try (var deployment = new Deployment(seed, AdoptedStory::withOwnAddress)) {
            var day = new SettingsDay(deployment, origin);
            var problems = new ArrayList<String>();
            var trace = new StringWriter();
            try {
                script.play(day, deployment);
            } catch (Exception | AssertionError | Violation failed) {
                problems.add(failed.toString().lines().findFirst().orElseThrow());
                failed.printStackTrace(new PrintWriter(trace));
            }
            problems.addAll(0, day.violations());
            if (problems.isEmpty()) {
                return Optional.empty();
            }

            Path file = Files.createDirectories(Path.of("target/settings")).resolve(name + ".txt");
            Files.writeString(file, deployment.manager.transcript() + trace);
            return Optional.of("%s: %s; see %s".formatted(name, String.join("; ", problems), file));
        }
    }
}
