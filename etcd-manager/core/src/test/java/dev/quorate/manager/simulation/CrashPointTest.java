package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.Fault.Kind;
import dev.quorate.manager.simulation.World.CrashPoint;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.time.Duration;
import java.util.List;

/// Kills or freezes the manager at each side effect of an operation, one per run. The cluster must
/// end up healthy, whether the daemon resumes the operation or the operator reruns it.
@Tag("simulation")
class CrashPointTest {
    private static final Duration AT = Duration.ofMinutes(1);

    /// Long enough for the daemon to take over from a command.
    private static final Duration HANGS_FOR = Duration.ofSeconds(12);

    /// Every operation has more side effects than this, counting journal writes.
    private static final int EFFECTS_MIN = 6;

    @ParameterizedTest
    @EnumSource(
            value = Kind.class,
            names = {
                "COMMAND_REPLACE",
                "COMMAND_GROW",
                "COMMAND_SHRINK",
                "COMMAND_RESTART",
                "COMMAND_STOP",
                "COMMAND_MOVE_LEADER",
                "COMMAND_DEFRAG",
                "WIPE",
                "HOST_LOST"
            })
    void completesOperationAfterCrashAtAnySideEffect(Kind begins) {
        for (var strikes :
                List.of(
                        Kind.MANAGER_KILLED_BEFORE_EFFECT,
                        Kind.MANAGER_KILLED_AFTER_EFFECT,
                        Kind.MANAGER_FROZEN_AT_EFFECT)) {
            var stride = TestTier.crashStride();
            var effect = 1 + strikes.ordinal() % stride;
            while (strikes(begins, strikes, effect)) {
                effect += stride;
            }
            assertThat(effect).isGreaterThan(EFFECTS_MIN);
        }
    }

    private static boolean strikes(Kind begins, Kind strikes, int effect) {
        var story =
                List.of(
                        new Fault(AT, strikes, -1, -1, HANGS_FOR, effect),
                        new Fault(AT.plusMillis(1), begins, 1, -1, Duration.ZERO, 1));
        try (var run = new Simulation(scenario(true, story), BugHooks.NONE, false)) {
            var what = "%s, %s %d".formatted(begins, strikes, effect);
            return assertRecovers(
                    run, what, begins == Kind.WIPE || begins == Kind.HOST_LOST ? 1 : 0);
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = Kind.class,
            names = {"MANAGER_KILLED_BEFORE_EFFECT", "MANAGER_KILLED_AFTER_EFFECT"})
    void resumesCreateAfterCrashAtAnySideEffect(Kind strikes) {
        var effect = 1;
        while (crashesDuringCreate(strikes == Kind.MANAGER_KILLED_BEFORE_EFFECT, effect)) {
            effect++;
        }
        assertThat(effect).isGreaterThan(EFFECTS_MIN);
    }

    private static boolean crashesDuringCreate(boolean before, int effect) {
        try (var run = new Simulation(scenario(false, List.of()), BugHooks.NONE, false)) {
            run.world().plan(new CrashPoint(effect, before, Duration.ZERO));
            return assertRecovers(
                    run, "create, %s %d".formatted(before ? "before" : "after", effect), 0);
        }
    }

    /// Runs the scenario and returns whether the planned crash happened.
    ///
    /// @param replacements the most automatic replacements allowed: 1 for a lost member, 0 for a
    ///   command
    private static boolean assertRecovers(Simulation run, String what, int replacements) {
        var outcome = run.run();
        assertThat(outcome.end()).as(what).isEqualTo("healthy");
        assertThat(outcome.replacements()).as(what).isLessThanOrEqualTo(replacements);
        return !run.world().crashPending();
    }

    private static Scenario scenario(boolean bootstrapped, List<Fault> story) {
        return Scenario.scripted(
                bootstrapped, 2, Duration.ofMinutes(1), Duration.ofMinutes(3), story);
    }
}
