package dev.quorate.manager.simulation;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.control.ClusterContext;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;

/// Runs the daemon's loop for one cluster without its threads: stand by, reconcile, and stand by
/// again after losing the lock.
///
/// @param binaries stubs, because no binary is run
/// @param beforeRound a hook for planted bugs
record DaemonPart(
        World world,
        Program program,
        ClusterContext works,
        ClusterReconciler.Binaries binaries,
        Runnable beforeRound)
        implements Timeline.Part {
    private static final Duration STAND_BY = Duration.ofMillis(500);
    private static final Duration PAUSE_FIRST = Duration.ofMillis(250);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(10);

    /// The longest sleep while only time passes. Shorter than what the reconciler treats as a gap
    /// in its observations.
    private static final long IDLE_MAX = Duration.ofMillis(4_500).toNanos();

    /// The longest sleep while the cluster is healthy. One probe just before the next event
    /// replaces all earlier ones.
    private static final long CALM_MAX = Duration.ofMinutes(2).toNanos();

    /// The longest sleep while a step is refused and no grace period is running. A refusal may
    /// expire.
    private static final long REFUSING_MAX = Duration.ofSeconds(30).toNanos();

    private static final long SHORTLY_BEFORE = Duration.ofMillis(900).toNanos();
    private static final long STAND_BY_MAX = Duration.ofSeconds(8).toNanos();

    @Override
    public void play() throws InterruptedException {
        while (!program.toldToStop()) {
            try (var hold =
                    works.records().locks().takeYielding(Role.LEADER, "daemon run", "daemon")) {
                watch(hold);
            } catch (OperatorException busy) {
                if (busy.failure() != Failure.BUSY) {
                    throw busy;
                }
            } catch (IOException unwritable) {
                world.tell("%s: %s", program.name(), String.valueOf(unwritable.getMessage()));
            }
            program.rest(STAND_BY.toNanos(), STAND_BY_MAX);
        }
    }

    private void watch(HeldLock hold) throws IOException, InterruptedException {
        var longer = PAUSE_FIRST;
        while (!program.toldToStop()) {
            try (var watcher = ClusterReconciler.over(works, watch(hold, this), binaries)) {
                while (!program.toldToStop()) {
                    longer = round(watcher, longer);
                }
            } catch (OperatorException problem) {
                // Continue if only the operation lock was lost.
                hold.check();
                world.tell("%s: %s", program.name(), problem.problem());
            } catch (IOException problem) {
                world.tell("%s: %s", program.name(), String.valueOf(problem.getMessage()));
            }
            program.sleep(longer.toNanos());
            longer = doubled(longer);
        }
    }

    private Duration round(ClusterReconciler watcher, Duration longer)
            throws IOException, InterruptedException {
        try {
            beforeRound.run();
            var pause = watcher.round();
            // After a step, the reconciler probes again at once and only then reports a status.
            if (!pause.isZero()) {
                world.invariants().concluded(program);
            }
            rest(pause);
            return PAUSE_FIRST;
        } catch (OperatorException problem) {
            if (problem.code() == ErrorCode.LOCK_LOST) {
                throw problem;
            }
            watcher.say(problem);
            program.sleep(longer.toNanos());
            return doubled(longer);
        }
    }

    private static Duration doubled(Duration pause) {
        var longer = pause.multipliedBy(2);
        return longer.compareTo(PAUSE_MAX) > 0 ? PAUSE_MAX : longer;
    }

    private void rest(Duration pause) {
        if (pause.isZero()) {
            return;
        }
        var idle = world.timeline().next() - world.now() - SHORTLY_BEFORE;
        var calm = world.stirred() ? 0 : calm();
        if (idle > IDLE_MAX && calm > 0) {
            program.sleep(Math.min(idle, calm));
        } else {
            program.rest(pause.toNanos(), IDLE_MAX);
        }
    }

    /// Returns for how long probes would see no change, or 0 if the next one might.
    private long calm() {
        var note = world.cabinet().note();
        if (note == null) {
            return 0;
        }
        return switch (note.kind()) {
            case "healthy" -> CALM_MAX;
            case "refused" -> world.cabinet().ailments().isEmpty() ? REFUSING_MAX : 0;
            default -> 0;
        };
    }

    private static ClusterReconciler.Watch watch(HeldLock hold, DaemonPart part) {
        return new ClusterReconciler.Watch() {
            @Override
            public void check() throws IOException {
                hold.check();
            }

            @Override
            public boolean stopping() {
                return part.program().dead() || part.program().toldToStop();
            }

            @Override
            public int clusters() {
                return 1;
            }
        };
    }
}
