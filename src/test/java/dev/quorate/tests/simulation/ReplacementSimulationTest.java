package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.state.ClusterRecord.Request.Kind;
import dev.quorate.tests.local.gameday.Site;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/// Interrupts an in-place restore, an undo and a quorum recovery before a side effect, and adds a
/// second failure. The operator then follows Quorate's advice, and every lost write must have been
/// announced. The tier `explore` tries every side effect.
@Tag("sampled")
@Tag("simulation")
class ReplacementSimulationTest {
    /// Every replacement has more side effects than this.
    private static final int EFFECTS_MIN = 61;

    /// What happens at the chosen side effect.
    enum Mishap {
        KILL,
        /// The manager's state is then replaced by a copy from before the command.
        KILL_AND_OLD_STATE,
        KILL_AND_STATE_LOST,
        KILL_AND_ONE_DISK_LOST,
        KILL_AND_TWO_DISKS_LOST,
        KILL_AND_ALL_HOSTS_REINSTALLED,
        /// The state is copied. The command finishes, and then the manager returns to the copy.
        COPY,
        COPY_AND_ALL_HOSTS_REINSTALLED;

        boolean kills() {
            return this != COPY && this != COPY_AND_ALL_HOSTS_REINSTALLED;
        }
    }

    static Stream<Arguments> cases() {
        return Stream.of(Kind.values())
                .flatMap(kind ->
                        Stream.of(Mishap.values()).map(mishap -> Arguments.of(kind, mishap)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void losesNoUnannouncedWriteAtAnySideEffect(Kind kind, Mishap mishap) throws IOException {
        int stride =
                TestTier.sampleOr(
                        TestTier.current().isThorough() ? Mishap.values().length : EFFECTS_MIN, 1);
        // Each mishap begins at another effect, so that together they strike all of them.
        int effect = 1 + (7 * mishap.ordinal() + 23 * kind.ordinal()) % stride;
        var struck = new AtomicBoolean();
        do {
            int at = effect;
            Story.play(story -> struck.set(check(story, kind, mishap, at)));
            assertThat(struck.get() || effect > EFFECTS_MIN)
                    .as("side effect %d exists", effect)
                    .isTrue();
            effect += stride;
        } while (struck.get() && TestTier.current().isThorough());
    }

    /// @return false if the command has fewer side effects
    private static boolean check(Story story, Kind kind, Mishap mishap, int effect)
            throws Exception {
        Deployment deployment = story.deployment;
        ModelManager manager = deployment.manager;
        manager.startDaemon();
        Set<String> backedUp = story.keys();
        String command = prepare(story, kind);
        Set<String> replaced = deployment.application.on(3).keySet();
        Path copy = deployment.root.resolve("copy");
        manager.copyState(copy);
        manager.log("%s before side effect %d".formatted(mishap, effect));
        manager.plan(effect, mishap.kills() ? ModelProgram::kill : _ -> manager.copyState(copy));

        story.run(command);
        if (manager.effects() < effect) {
            return false;
        }
        deployment.pass(5);
        strike(deployment, mishap, copy);
        story.day.recover();

        assertThat(story.keys()).containsAll(backedUp);
        if (deployment.lostNoData() && !story.keys().containsAll(replaced)) {
            story.run("restore undo").expect(0);
            assertThat(story.keys()).as("the state before the replacement").containsAll(replaced);
        }
        return true;
    }

    /// Gives the cluster the history that the command needs.
    private static String prepare(Story story, Kind kind) throws Exception {
        String restore = story.backUp();
        return switch (kind) {
            case RESTORE -> restore;
            case UNDO -> {
                story.run(restore).expect(0);
                story.deployment.application.verify();
                yield "restore undo";
            }
            case RECOVERY -> {
                List.of(1, 2).forEach(host -> story.deployment.wipe(host, false));
                yield "dr recover-quorum";
            }
        };
    }

    private static void strike(Deployment deployment, Mishap mishap, Path copy) throws IOException {
        switch (mishap) {
            case KILL -> {}
            case KILL_AND_OLD_STATE, COPY -> deployment.manager.rollBackState(copy);
            case KILL_AND_STATE_LOST -> deployment.manager.loseState();
            case KILL_AND_ONE_DISK_LOST -> deployment.wipe(1, false);
            case KILL_AND_TWO_DISKS_LOST ->
                    List.of(1, 2).forEach(host -> deployment.wipe(host, false));
            case KILL_AND_ALL_HOSTS_REINSTALLED -> Site.HOSTS.forEach(deployment::lose);
            case COPY_AND_ALL_HOSTS_REINSTALLED -> {
                Site.HOSTS.forEach(deployment::lose);
                deployment.manager.rollBackState(copy);
            }
        }
    }
}
