package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.tests.simulation.HistoryDay.Reinstallation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;

/// Plays [HistoryDay]s. `-Dsimulation.historydays=N` sets the number of seeds, and `-Dtests.seed=N`
/// the first.
@Tag("sampled")
@Tag("simulation")
class HistoryDaySimulationTest {
    private static final int DISASTERS = 3;
    private static final int SEEDS_FOR_PLANTED_BUG = 40;

    private interface Script {
        void play(HistoryDay day, AdoptedStory story) throws Exception;
    }

    private static void play(long seed, Script script) throws IOException {
        AdoptedStory.play(
                seed,
                AdoptedAccess.InstallationKind.SYSTEMD,
                0,
                story -> script.play(new HistoryDay(story, seed), story));
    }

    @Test
    @Tag("seeds")
    void latestIsTheRealDataOrRefuses() throws IOException {
        for (long seed : TestTier.seeds("simulation.historydays", 1, 1, 4, 100)) {
            play(seed, (day, _) -> day.takeRandomSteps(DISASTERS));
        }
    }

    /// Plays the first disaster of each seed, for [PlantedServiceBugsTest].
    void searchUntilAViolation() throws IOException {
        for (long seed = 1; seed <= SEEDS_FOR_PLANTED_BUG; seed++) {
            play(seed, (day, _) -> day.takeRandomSteps(1));
        }
    }

    @Test
    void savedKitSurvivesTwoDisasters() throws IOException {
        play(
                1,
                (day, _) -> {
                    for (int disaster = 0; disaster < 2; disaster++) {
                        day.replaceCluster(
                                new Reinstallation(false, 0, 0, false), /* losesManager= */ true);
                        day.restoreEarlierData();
                    }
                });
    }

    /// As after `kubeadm init`, whose first write is always the same.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void freshInstallationThatHasOvertakenAndCompactedIsSkipped(boolean losesManager)
            throws IOException {
        play(
                1,
                (day, _) -> {
                    day.replaceCluster(
                            new Reinstallation(true, 1, 3 * day.archivedWrites(), true),
                            losesManager);

                    assertThat(day.checkLatest()).as("refused").isFalse();
                    day.restoreEarlierData();
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void playbookThatLoadsTheFirstBackupAgainNeedsAChoice(boolean sameId) throws IOException {
        play(
                1,
                (day, _) -> {
                    int loaded = day.archivedWrites();
                    day.startDaemon();
                    day.write(10);
                    day.stopDaemon();

                    day.replaceCluster(
                            new Reinstallation(sameId, loaded, 0, false),
                            /* losesManager= */ false);

                    assertThat(day.checkLatest()).as("refused").isTrue();
                    day.restoreEarlierData();
                });
    }

    @Test
    void statusKeepsTheLastArchivedPointWhenEtcdRestartsEmpty() throws IOException {
        play(
                1,
                (day, story) -> {
                    day.startDaemon();
                    day.write(20);
                    String before =
                            story.run("backup status -o json")
                                    .json()
                                    .at("/items/0/until")
                                    .asString();

                    day.replaceCluster(
                            new Reinstallation(true, 0, 0, false), /* losesManager= */ false);

                    String second = before.substring(0, "2026-01-01T00:00:00".length());
                    assertThat(story.run("backup status").out())
                            .contains(
                                    "latest restorable point is revision %d (%s"
                                            .formatted(day.archivedWrites() + 1, second));
                });
    }
}
