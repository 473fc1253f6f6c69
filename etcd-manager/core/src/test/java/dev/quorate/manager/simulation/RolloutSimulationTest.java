package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.plan.TestMemberSettings;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.simulation.Fault.Kind;
import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/// Runs upgrades, downgrades and changes of flags next to the daemon, with crashes and other
/// faults. The operator repeats the command until it has reached a result.
@Tag("simulation")
class RolloutSimulationTest {
    private static final Duration AT = Duration.ofMinutes(1);
    private static final boolean FULL = TestTier.current().isThorough();

    private static final String FLAG = "--snapshot-count=5000";

    enum Change {
        UPGRADE("3.6.18", "3.7.5"),
        UPGRADE_WITHOUT_STORAGE_VERSION("3.4.23", "3.5.37"),
        DOWNGRADE("3.7.5", "3.6.18"),
        FLAGS("3.6.18", "3.6.18");

        private final String from;
        private final String to;

        Change(String from, String to) {
            this.from = from;
            this.to = to;
        }
    }

    static List<Change> crashed() {
        return FULL ? List.of(Change.values()) : List.of(Change.DOWNGRADE);
    }

    @ParameterizedTest
    @MethodSource("crashed")
    void finishesOrRollsBackAfterCrashAtAnySideEffect(Change change) {
        for (var strike :
                List.of(Kind.MANAGER_KILLED_AFTER_EFFECT, Kind.MANAGER_FROZEN_AT_EFFECT)) {
            for (var broken : List.of(-1, 2)) {
                var effect = 1;
                while (run(
                        change,
                        1,
                        3,
                        broken,
                        List.of(
                                new Fault(
                                        AT.minusMillis(1),
                                        strike,
                                        -1,
                                        -1,
                                        Duration.ofSeconds(12),
                                        effect)))) {
                    effect += TestTier.crashStride();
                }
                assertThat(effect).isGreaterThan(12);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("sampled")
    @Tag("seeds")
    void finishesOrRollsBackDespiteFaults(Change change) {
        var kinds =
                List.of(
                        Kind.KILL,
                        Kind.KILL,
                        Kind.FREEZE,
                        Kind.REBOOT,
                        Kind.ISOLATE,
                        Kind.CRASH_LOOP,
                        Kind.MANAGER_LOSES_HOST,
                        Kind.MANAGER_LOSES_HOST_ACCESS,
                        Kind.MANAGER_LOSES_CLIENT_PORT,
                        Kind.MANAGER_KILLED_BEFORE_EFFECT,
                        Kind.RESPONSE_LOST,
                        Kind.REQUEST_LOST);
        for (long seed : TestTier.seeds("rollout.seeds", 1, 2, 15, 200)) {
            var random = new SplittableRandom(seed).split();
            var members = random.nextInt(3) == 0 ? 5 : 3;
            var broken = random.nextInt(3) == 0 ? random.nextInt(members) : -1;
            var story = new ArrayList<Fault>();
            for (var i = random.nextInt(3); i >= 0; i--) {
                story.add(
                        new Fault(
                                AT.plusMillis(random.nextInt(8_000)),
                                kinds.get(random.nextInt(kinds.size())),
                                random.nextInt(members),
                                -1,
                                Duration.ofSeconds(1 + random.nextInt(90)),
                                1 + random.nextInt(10)));
            }
            if (broken < 0 && random.nextInt(3) == 0) {
                story.add(
                        new Fault(
                                AT.plusMillis(random.nextInt(8_000)),
                                Kind.WIPE,
                                random.nextInt(members),
                                -1,
                                Duration.ZERO,
                                0));
            }
            run(change, seed, members, broken, story);
        }
    }

    /// @param broken the machine on which the new settings fail, or -1
    /// @return whether the first command reached the planned crash
    private static boolean run(
            Change change, long seed, int members, int broken, List<Fault> story) {
        var spec =
                Scenario.spec(
                        change.from,
                        members,
                        1,
                        new ReplacementSettings(
                                true, Duration.ofSeconds(1), Duration.ofMinutes(60), 4));
        var upgrade = change != Change.FLAGS;
        var from = TestMemberSettings.of(spec);
        var to =
                TestMemberSettings.of(
                        upgrade
                                ? spec.withVersion(EtcdVersion.parse(change.to))
                                : spec.withFlags(Map.of("snapshot-count", "5000")));
        var scenario =
                new Scenario(
                        seed,
                        spec,
                        true,
                        1,
                        20_000,
                        1,
                        Duration.ofSeconds(2),
                        false,
                        Duration.ofMinutes(14),
                        story);
        try (var run = new Simulation(scenario, BugHooks.NONE, true)) {
            var world = run.world();
            world.versions()
                    .breakStarts((machine, launch) ->
                            machine.index() == broken
                                    && (upgrade
                                            ? launch.version().equals(to.version())
                                            : launch.arguments().contains(FLAG)));
            for (var minutes : List.of(1, 6, 9, 12)) {
                world.timeline()
                        .after(
                                Duration.ofMinutes(minutes),
                                () ->
                                        run.command(
                                                new Intent.Rollout(from, to, upgrade, false),
                                                stored -> stored.withVersion(to.version())));
            }
            // A crash loop or an isolated host can use up the daemon's restarts and additions.
            world.timeline()
                    .after(
                            Duration.ofMinutes(4),
                            () -> run.command(new Intent.Reconcile(), same -> same));
            var crashed = new boolean[1];
            world.timeline().after(Duration.ofMinutes(5), () -> crashed[0] = !world.crashPending());
            try {
                var _ = run.runFaultPhase();
                assertThat(new RecoveryPhase(run, world).healthy()).as("healthy").isTrue();
                assertThat(TestMemberSettings.of(world.stateDirectory().spec()))
                        .isEqualTo(broken < 0 ? to : from);
                var minor = (broken < 0 ? to : from).version().minor();
                if (broken < 0) {
                    assertThat(world.raft().members())
                            .extracting(Member::machine)
                            .allSatisfy(machine -> {
                                assertThat(world.versions().of(machine)).isEqualTo(to.version());
                                assertThat(
                                                ((MemberProcess.Running) machine.facts().process())
                                                        .commandLine()
                                                        .contains(FLAG))
                                        .isEqualTo(!upgrade);
                            });
                    assertThat(world.versions().cluster()).isEqualTo(ClusterVersion.of(minor));
                } else {
                    assertThat(world.takeRefusal()).isEqualTo("ROLLOUT_REVERTED");
                    assertThat(world.versions().cluster().downgrading()).isFalse();
                }
            } catch (AssertionError | RuntimeException failed) {
                var trace = world.trace();
                throw new AssertionError(
                        "seed %d, broken %d, %s: %s%n%s"
                                .formatted(
                                        seed,
                                        broken,
                                        story,
                                        failed.getMessage(),
                                        String.join(
                                                "\n",
                                                trace.subList(
                                                        Math.max(0, trace.size() - 60),
                                                        trace.size()))),
                        failed);
            }
            return crashed[0];
        }
    }
}
