package dev.quorate.tests.simulation;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.simulation.OrdinaryMonth.Event;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Plays [OrdinaryMonth]s. `-Dsimulation.months=N` sets the number of seeds, and `-Dtests.seed=N`
/// the first.
@Tag("sampled")
@Tag("simulation")
class OrdinaryMonthSimulationTest {
    @Test
    @Tag("seeds")
    void notificationsMatchFaultsAndPrintedStepsEndWarnings() throws IOException {
        for (long seed : TestTier.seeds("simulation.months", 1, 1, 2, 30)) {
            play(
                    seed,
                    story -> {
                        story.deployment.manager.log(
                                "replay with -Dsimulation.months=1 -Dtests.seed=" + seed);
                        new OrdinaryMonth(story).playAll();
                    });
        }
    }

    @Test
    void rebootOfTheManagerSendsNothing() throws IOException {
        play(1, story -> new OrdinaryMonth(story).play(Event.MANAGER_REBOOT));
    }

    @Test
    void overdueRenewalNamesThePauseAndEndsWithItsSteps() throws IOException {
        play(1, story -> new OrdinaryMonth(story).play(Event.RENEWAL));
    }

    /// The two spares are local hosts, because the check of a server for a new member needs SSH.
    private static void play(long seed, Story.Script script) throws IOException {
        Story.playOnServers(seed, OrdinaryMonth.SERVERS, OrdinaryMonth.SETTINGS, script);
    }

    @Test
    void lostServerIsOneIncidentThatAnnouncesItsMove() throws IOException {
        play(1, story -> new OrdinaryMonth(story).play(Event.LOST_SERVER));
    }

    @Test
    void lostDiskIsReplacedAsAnnounced() throws IOException {
        play(1, story -> new OrdinaryMonth(story).play(Event.LOST_DISK));
    }
}
