package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.tests.local.gameday.GameDay;
import dev.quorate.tests.local.gameday.Scenario;

import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;

/// Plays the game days on the model. `-Dsimulation.gamedays=N` sets the number of seeds, and
/// `-Dtests.seed=N` the first.
@Tag("sampled")
@Tag("simulation")
class GameDaySimulationTest {
    /// Longer than status may take to notice that the cluster is not protected.
    private static final int TROUBLE_SECONDS = 200;

    /// What follows the recovery. It destroys no data, so it mainly tests what status says.
    private enum Trouble {
        STORE_UNMOUNTED,
        DAEMON_KILLED,
        MANAGER_STARVED,
        MEMBER_PARTITIONED,
        MEMBER_HIDDEN,
        DISK_FULL,
        ALL_KILLED,
        AUTH_ENABLED
    }

    @Test
    @Tag("seeds")
    void printedCommandsRecoverTheClusterAndStatusTellsTheTruth() {

        List<String> failures =
                TestTier.seeds("simulation.gamedays", 1, 1, 4, 200).stream()
                        .gather(
                                Gatherers.mapConcurrent(
                                        2 * Runtime.getRuntime().availableProcessors(),
                                        GameDaySimulationTest::failureOf))
                        .flatMap(Optional::stream)
                        .toList();

        assertThat(failures).isEmpty();
    }

    @Test
    void regressionSeedsPass() {
        for (long seed :
                List.of(
                        5L, 10L, 16L, 17L, 24L, 26L, 56L, 104L, 132L, 184L, 378L, 385L, 539L,
                        955L)) {
            assertThat(failureOf(seed, Theme.DISASTERS)).isEmpty();
        }
    }

    @Test
    void startsNoProcess(@TempDir Path directory) throws IOException {
        Path events = directory.resolve("events.jfr");
        try (var recording = new Recording()) {
            recording.enable("jdk.ProcessStart");
            recording.start();
            // The manager and all members are lost.
            assertThat(failureOf(9)).isEmpty();
            recording.dump(events);
        }

        assertThat(RecordingFile.readAllEvents(events)).isEmpty();
    }

    /// Returns the first lines of the failure, and saves its transcript.
    static Optional<String> failureOf(long seed) {
        Theme theme =
                switch ((int) (seed % 10)) {
                    case 7 -> Theme.PARTITION;
                    case 1, 8 -> Theme.MANAGERS;
                    default -> Theme.DISASTERS;
                };
        return failureOf(seed, theme);
    }

    private enum Theme {
        DISASTERS,
        PARTITION,
        MANAGERS
    }

    private static Optional<String> failureOf(long seed, Theme theme) {
        // Every tenth seed begins with a power cut.
        long number =
                seed % Scenario.FIRST_POWER_CUT + (seed % 10 == 3 ? Scenario.FIRST_POWER_CUT : 0);
        boolean partition = theme == Theme.PARTITION;
        Scenario scenario = partition ? PartitionDay.setUp(seed) : Scenario.of(number);
        try (var deployment = new Deployment(seed)) {
            try (GameDay day = deployment.create(scenario)) {
                if (partition) {
                    new PartitionDay(deployment, day).play(seed / 10);
                } else if (theme == Theme.MANAGERS) {
                    new ManagerDay(new Story(deployment, day)).play();
                } else {
                    day.play();
                }
                assertThat(deployment.tls.converged())
                        .as("all members have the current CAs")
                        .isTrue();
                addTrouble(deployment, day);
                return Optional.empty();
            } catch (Exception | AssertionError | Violation failed) {
                return Optional.of(
                        "%s, or replay with -Dtests.seed=%d -Dsimulation.gamedays=1"
                                .formatted(
                                        deployment.saveFailure(
                                                Long.toString(seed), scenario, failed),
                                        seed));
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static void addTrouble(Deployment deployment, GameDay day) throws Exception {
        Trouble trouble = Scenario.pick(deployment.random, List.of(Trouble.values()));
        deployment.manager.log("== " + trouble);
        try (var _ = begin(trouble, deployment)) {
            deployment.pass(trouble == Trouble.STORE_UNMOUNTED ? TROUBLE_SECONDS : 5);
            day.run(List.of("cluster", "status", Deployment.CLUSTER));
        }
        deployment.pass(15);
        day.recover();
    }

    /// Returns the action that removes the cause.
    private static Closeable begin(Trouble trouble, Deployment deployment) throws IOException {
        int host = Scenario.pick(deployment.random, deployment.serving());
        switch (trouble) {
            case STORE_UNMOUNTED -> {
                return deployment.unmountStore();
            }
            case MANAGER_STARVED -> {
                return deployment.starveManager();
            }
            case MEMBER_PARTITIONED -> {
                return deployment.site.cutFromPeers(host)::run;
            }
            case MEMBER_HIDDEN -> {
                return deployment.site.cutFromManager(host)::run;
            }
            case DISK_FULL -> {
                return deployment.site.fillDisk(host)::run;
            }
            case DAEMON_KILLED -> deployment.manager.killDaemon();
            case ALL_KILLED -> deployment.serving().forEach(deployment.site::kill);
            case AUTH_ENABLED -> deployment.authEnabled = true;
        }
        return () -> {};
    }
}
