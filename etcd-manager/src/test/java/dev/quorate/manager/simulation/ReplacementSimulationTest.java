package dev.quorate.manager.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.World.CrashPoint;
import dev.quorate.manager.state.ClusterRecord.Request;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/// Interrupts an in-place restore, an undo and a quorum recovery at each side effect, and adds a
/// second failure. The operator then follows Quorate's advice.
class ReplacementSimulationTest {
    /// Every replacement has more side effects than this, counting journal writes.
    private static final int EFFECTS_MIN = 40;

    /// What happens at the chosen side effect.
    enum Mishap {
        /// The command is killed before the effect.
        KILL_BEFORE,
        /// The command is killed after the effect, as in the next five.
        KILL,
        /// The manager's state is replaced by an escrow from before the command.
        KILL_AND_OLD_ESCROW,
        KILL_AND_ONE_DISK_LOST,
        KILL_AND_TWO_DISKS_LOST,
        KILL_AND_ALL_HOSTS_REINSTALLED,
        /// The escrow is written. The command finishes, and then the manager is recovered from it.
        ESCROW,
        /// As [#ESCROW], with a copy of the whole state directory that includes the snapshot.
        COPY,
        /// As [#COPY], and all hosts are lost with the manager.
        COPY_AND_ALL_HOSTS_REINSTALLED;

        boolean kills() {
            return name().startsWith("KILL");
        }
    }

    static Stream<Arguments> cases() {
        return Stream.of(Request.Kind.values())
                .flatMap(kind ->
                        Stream.of(Mishap.values()).map(mishap -> Arguments.of(kind, mishap)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void losesNoUnannouncedWriteAtAnySideEffect(Request.Kind kind, Mishap mishap) {
        // Each mishap begins at another effect, so that together they strike all of them.
        var stride = TestTier.crashStride();
        var effect = 1 + mishap.ordinal() % stride;
        while (strikes(kind, mishap, effect)) {
            effect += stride;
        }

        assertThat(effect).isGreaterThan(EFFECTS_MIN);
    }

    private static boolean strikes(Request.Kind kind, Mishap mishap, int effect) {
        try (var run = new ReplacementRun()) {
            try {
                return check(run, kind, mishap, effect);
            } catch (AssertionError | RuntimeException | Violation failed) {
                throw new AssertionError(
                        "%s, %s at effect %d: %s\n%s"
                                .formatted(
                                        kind,
                                        mishap,
                                        effect,
                                        failed.getMessage(),
                                        String.join("\n", run.world().trace())),
                        failed);
            }
        }
    }

    /// @return false if the command has fewer side effects
    private static boolean check(ReplacementRun run, Request.Kind kind, Mishap mishap, int effect) {
        var world = run.world();
        var request = prepare(run, kind);
        var replaced = run.incarnation();
        var earlier = Set.copyOf(List.of(Scenario.INCARNATION, replaced));
        var original = run.backedUp();
        var oldEscrow = world.stateDirectory().checkpoint(false);
        var copy = new AtomicReference<Runnable>();
        if (mishap.kills()) {
            world.plan(new CrashPoint(effect, mishap == Mishap.KILL_BEFORE, Duration.ZERO));
        } else {
            world.atEffect(
                    effect,
                    () -> copy.set(world.stateDirectory().checkpoint(mishap != Mishap.ESCROW)));
        }

        run.replace(request);
        if (mishap.kills() ? world.crashPending() : copy.get() == null) {
            return false;
        }
        run.pass(5);
        var begun = !run.incarnation().equals(replaced);
        var backedUp = run.backedUp();
        if (mishap == Mishap.KILL_AND_OLD_ESCROW || !mishap.kills()) {
            run.simulation().daemons().forEach(SimulatedProcess::kill);
            (mishap.kills() ? oldEscrow : copy.get()).run();
        }
        var members = world.machines().subList(0, 3);
        var totalLoss = mishap.name().endsWith("REINSTALLED");
        if (totalLoss) {
            world.machines().forEach(Machine::reinstall);
        } else if (mishap == Mishap.KILL_AND_ONE_DISK_LOST
                || mishap == Mishap.KILL_AND_TWO_DISKS_LOST) {
            members.subList(0, mishap == Mishap.KILL_AND_ONE_DISK_LOST ? 1 : 2)
                    .forEach(at -> at.wipe(false));
        }
        // Two restored members can acknowledge writes before the third has started.
        var destroyed = run.acknowledgedExceptBy(earlier);
        destroyed.andNot(run.onAnyDisk());
        run.followAdvice();
        var restored = run.acknowledgedExceptBy(earlier);
        restored.andNot(destroyed);
        var content = run.content();
        var asked =
                kind == Request.Kind.RESTORE
                        ? run.firstBackup().writes()
                        : run.acknowledgedBy(Scenario.INCARNATION);
        if (totalLoss) {
            // What remains is the newest backup, or the operator has asked for an older one.
            var complete = !mishap.kills() || !begun;
            assertContains(
                    content, complete ? backedUp : run.firstBackup().writes(), "the backups");
            return true;
        }
        assertContains(content, restored, "the restored members");
        var tookEffect =
                kind == Request.Kind.RECOVERY || !contains(content, run.acknowledgedBy(replaced));
        if (!tookEffect) {
            assertThat(!begun || mishap == Mishap.KILL_AND_OLD_ESCROW)
                    .as("a confirmed replacement was forgotten")
                    .isTrue();
            assertContains(content, original, "the earlier backup");
            return true;
        }
        assertContains(content, asked, "the requested state");
        if (kind != Request.Kind.RECOVERY && !mishap.name().contains("DISK")) {
            run.replace(Request.UNDO);
            run.followAdvice();
            assertContains(
                    run.content(),
                    run.acknowledgedBy(replaced),
                    "the state before the replacement");
        }
        return true;
    }

    /// Gives the cluster the history that the request needs.
    private static Request prepare(ReplacementRun run, Request.Kind kind) {
        return switch (kind) {
            case RESTORE -> ReplacementRun.RESTORE;
            case UNDO -> {
                run.replace(ReplacementRun.RESTORE);
                run.pass(10);
                yield Request.UNDO;
            }
            case RECOVERY -> {
                run.world().machines().subList(0, 2).forEach(at -> at.wipe(false));
                run.pass(10);
                yield Request.RECOVERY;
            }
        };
    }

    private static boolean contains(BitSet content, BitSet writes) {
        return writes.stream().allMatch(content::get);
    }

    private static void assertContains(BitSet content, BitSet writes, String origin) {
        assertThat(writes.stream().filter(write -> !content.get(write)))
                .as("lost writes of " + origin)
                .isEmpty();
    }
}
