package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Disturbs the repair of an adopted member: once at each side effect, and several times at random.
///
/// `-Dsimulation.adopted.seeds=N` sets the number of seeds, and `-Dtests.seed=N` the first.
@Tag("sampled")
@Tag("simulation")
class AdoptedSimulationTest {
    private static final List<InstallationKind> INSTALLATIONS =
            List.of(InstallationKind.KUBEADM, InstallationKind.SYSTEMD, InstallationKind.DEBIAN);

    /// Every repair has at least this many side effects.
    private static final int EFFECTS_MIN = 22;

    private static final Duration DOWNTIME = Duration.ofSeconds(8);

    private static final Pattern LEARNER_REMOVAL = Pattern.compile("member remove \\p{XDigit}+");

    /// What happens to the manager, or to the node that it repairs.
    enum Mishap {
        KILL,
        POWER_CUT,
        /// As on the node where Quorate itself runs.
        KILL_AND_POWER_CUT,
        /// The owner puts the manifest back, or starts the unit.
        PLAYBOOK,
        DATA_LOST,
        DATA_CORRUPT,
        DATA_UNLINKED,
        ETCD_KILLED,
        OWNER_STOPS,
        RESPONSE_LOST,
        REQUEST_DELAYED
    }

    /// What begins the repair, and what finishes it.
    enum Driver {
        COMMAND,
        COMMAND_THEN_DAEMON,
        DAEMON
    }

    static Stream<Arguments> cases() {
        return Stream.of(Driver.values())
                .flatMap(driver ->
                        EnumSet.range(Mishap.KILL, Mishap.PLAYBOOK).stream()
                                .map(mishap -> Arguments.of(driver, mishap)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void finishesAfterAMishapAtAnySideEffect(Driver driver, Mishap mishap) throws IOException {
        int number = 4 * driver.ordinal() + mishap.ordinal();
        if (!TestTier.current().isThorough()) {
            // Each case strikes another side effect.
            assertThat(
                            finishes(
                                    INSTALLATIONS.get(number % 3),
                                    driver,
                                    mishap,
                                    1 + 9 * number % EFFECTS_MIN))
                    .isTrue();
            return;
        }
        for (InstallationKind installation :
                TestTier.sampleOr(List.of(INSTALLATIONS.get(number % 3)), INSTALLATIONS)) {
            int effect = 1;
            while (finishes(installation, driver, mishap, effect)) {
                effect++;
            }
            assertThat(effect)
                    .as("the first side effect that does not exist")
                    .isGreaterThan(EFFECTS_MIN);
        }
    }

    /// @return false if the repair has fewer side effects
    private static boolean finishes(
            InstallationKind installation, Driver driver, Mishap mishap, int effect)
            throws IOException {
        var struck = new AtomicBoolean();
        AdoptedStory.play(
                installation,
                story -> {
                    if (driver != Driver.COMMAND) {
                        story.run("cluster adopt --repair --yes").expect(0);
                    }
                    story.empty(1);
                    if (driver == Driver.DAEMON) {
                        struck.set(disturbDaemon(story, 1, mishap, effect));
                    } else {
                        CommandRun run = disturbCommand(story, 1, mishap, effect);
                        struck.set(story.manager.effects() >= effect);
                        if (driver == Driver.COMMAND && run.exitCode() != 0) {
                            story.run("member replace etcd1 --yes").expect(0);
                        }
                    }
                    if (driver != Driver.COMMAND) {
                        story.manager.startDaemon();
                    }
                    story.awaitWhole();
                    assertThat(story.owner.changes())
                            .allMatch(change -> change.endsWith(" h1"))
                            .containsOnlyOnce("remove h1", "header h1");
                });
        return struck.get();
    }

    private static CommandRun disturbCommand(
            AdoptedStory story, int node, Mishap mishap, int effect)
            throws IOException, InterruptedException {
        story.manager.plan(effect, command -> strike(story, node, mishap, command::kill));
        CommandRun run = story.run("member replace etcd%d --yes".formatted(node));
        story.site.pass(DOWNTIME.plusSeconds(2));
        return run;
    }

    /// Counts the side effects from the daemon's first change, and returns whether it has reached
    /// the chosen one.
    private static boolean disturbDaemon(AdoptedStory story, int node, Mishap mishap, int effect) {
        int earlier = story.owner.changes().size();
        story.manager.startDaemon();
        ModelDaemon daemon = story.manager.daemon().orElseThrow();
        var effects = new AtomicInteger();
        var killed = new AtomicBoolean();
        daemon.atCrashPoint(() -> {
            if (story.owner.changes().size() > earlier && effects.incrementAndGet() == effect) {
                strike(
                        story,
                        node,
                        mishap,
                        () -> {
                            daemon.kill();
                            killed.set(true);
                        });
            }
        });
        story.passUntil(() -> effects.get() >= effect || story.isWhole());
        story.deployment.pass(2);
        daemon.atCrashPoint(() -> {});
        if (killed.get()) {
            story.manager.killDaemon();
        }
        story.site.pass(DOWNTIME);
        return effects.get() >= effect;
    }

    private static void strike(AdoptedStory story, int node, Mishap mishap, Runnable kill) {
        story.manager.log("%s on node %d after %s".formatted(mishap, node, story.owner.changes()));
        switch (mishap) {
            case KILL -> kill.run();
            case POWER_CUT -> story.node(node).reboot(DOWNTIME);
            case KILL_AND_POWER_CUT -> {
                story.node(node).reboot(DOWNTIME);
                kill.run();
            }
            case PLAYBOOK -> story.node(node).start();
            case DATA_LOST -> story.site.wipe(node, false);
            case DATA_CORRUPT -> story.site.corrupt(node);
            case DATA_UNLINKED -> story.node(node).unlinkData();
            case RESPONSE_LOST -> story.site.loseNextResponse();
            case REQUEST_DELAYED -> story.site.delayNextRequest(Duration.ofSeconds(20));
            case ETCD_KILLED -> story.site.kill(node);
            case OWNER_STOPS -> story.node(node).stop();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "restart etcd2, 0, 3, 3",
        "stop etcd2, 0, 3, 2",
        "remove etcd2, 3, 2, 2",
        "add h4, 3, 4, 4"
    })
    void otherCommandsResumeAfterAKill(String arguments, int exitCode, int members, int serving)
            throws IOException {
        String command = "member %s --yes".formatted(arguments);
        int stride = TestTier.current().isThorough() ? 1 : 11;
        var killed = new AtomicBoolean(true);
        for (int next = stride; killed.get(); next += stride) {
            int effect = next;
            AdoptedStory.play(
                    1,
                    InstallationKind.SYSTEMD,
                    4,
                    story -> {
                        story.manager.plan(effect, ModelProgram::kill);
                        story.run(command);
                        killed.set(story.manager.effects() >= effect);
                        if (killed.get()) {
                            story.run(command).expect(exitCode);
                        }
                        assertThat(story.owner.memberCount()).isEqualTo(members);
                        assertThat(story.owner.serving()).hasSize(serving);
                        assertThat(story.node(2).activity())
                                .isEqualTo(serving == 2 ? Activity.BLOCKED : Activity.RUNNING);
                    });
        }
    }

    static List<Long> seeds() {
        return TestTier.seeds("simulation.adopted.seeds", 1, 1, 4, TestTier.sampleOr(50, 500));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("seeds")
    void repairsOneMemberAfterRandomMishaps(long seed) throws IOException {
        var random = new SplittableRandom(seed);
        AdoptedStory.play(
                seed,
                pick(INSTALLATIONS, random),
                3,
                story -> {
                    story.run("cluster adopt --repair --yes").expect(0);
                    Set<Mishap> mishaps = EnumSet.noneOf(Mishap.class);
                    for (int incident = 0; incident < 2; incident++) {
                        playIncident(story, 1 + random.nextInt(3), random, mishaps);
                    }
                });
    }

    /// With this seed, one replacement's request for a learner arrives during the next replacement.
    @Test
    void operatorRemovesTheLearnerOfADelayedRequest() throws IOException {
        repairsOneMemberAfterRandomMishaps(846_525_194);
    }

    /// @param mishaps receives the mishaps, and has those of earlier incidents
    private static void playIncident(
            AdoptedStory story, int node, SplittableRandom random, Set<Mishap> mishaps)
            throws IOException, InterruptedException {
        int earlier = story.owner.changes().size();
        strike(
                story,
                node,
                pick(
                        List.of(
                                Mishap.DATA_LOST,
                                Mishap.DATA_UNLINKED,
                                Mishap.DATA_CORRUPT,
                                Mishap.POWER_CUT),
                        random),
                () -> {});
        story.deployment.pass(random.nextInt(12));
        for (int attempts = 1 + random.nextInt(3); attempts > 0; attempts--) {
            Mishap mishap = pick(List.of(Mishap.values()), random);
            mishaps.add(mishap);
            int effect = 1 + random.nextInt(EFFECTS_MIN + 8);
            if (random.nextBoolean()) {
                disturbDaemon(story, node, mishap, effect);
            } else {
                disturbCommand(story, node, mishap, effect);
            }
        }

        story.node(node).start();
        story.manager.startDaemon();
        if (!story.passUntil(story::isWhole)) {
            // The daemon may leave a repair to the operator, but must then say so.
            assertThat(story.events().lines().toList().getLast())
                    .containsPattern("member (replace|add|start)|JOIN_FAILED");
            String replace = "member replace etcd%d --yes".formatted(node);
            CommandRun run = story.run(replace);
            Matcher removal = LEARNER_REMOVAL.matcher(run.err());
            // Quorate cannot tell the learner of a delayed request from one that the owner added.
            if (mishaps.contains(Mishap.REQUEST_DELAYED) && removal.find()) {
                story.run(removal.group() + " --yes").expect(3);
                run = story.run(replace);
            }
            run.expect(0);
        }
        story.awaitWhole();
        assertThat(story.owner.changes().stream().skip(earlier))
                .allMatch(change -> change.endsWith(" h" + node) || change.equals("move leader"));
    }

    private static <T> T pick(List<T> choices, SplittableRandom random) {
        return choices.get(random.nextInt(choices.size()));
    }
}
