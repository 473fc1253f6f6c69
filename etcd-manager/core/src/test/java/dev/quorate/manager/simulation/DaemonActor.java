package dev.quorate.manager.simulation;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ManagedContext;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;

/// Runs the daemon's loop for one cluster without its threads: stand by, reconcile, and stand by
/// again after losing the lock.
///
/// @param binaries stubs, because no binary is run
/// @param beforeRound a hook for planted bugs
record DaemonActor(
        World world,
        SimulatedProcess program,
        ManagedContext context,
        ClusterReconciler.Binaries binaries,
        Runnable beforeRound)
        implements Scheduler.ActorBody {
    private static final Duration STAND_BY = Duration.ofMillis(500);
    private static final Duration PAUSE_FIRST = Duration.ofMillis(250);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(10);

    /// The longest sleep while only time passes. Shorter than what the reconciler treats as a gap
    /// in its observations.
    private static final long IDLE_MAX = Duration.ofMillis(4_500).toNanos();

    /// The longest sleep while the cluster is healthy. One probe just before the next event
    /// replaces all earlier ones.
    private static final long HEALTHY_SLEEP_MAX = Duration.ofMinutes(2).toNanos();

    /// The longest sleep while a step is refused and no grace period is running. A refusal may
    /// expire.
    private static final long REFUSED_SLEEP_MAX = Duration.ofSeconds(30).toNanos();

    private static final long SHORTLY_BEFORE = Duration.ofMillis(900).toNanos();
    private static final long STAND_BY_MAX = Duration.ofSeconds(8).toNanos();

    @Override
    public void play() throws InterruptedException {
        while (!program.stopRequested()) {
            try (var lock =
                    context.state().locks().takeYielding(Role.LEADER, "daemon run", "daemon")) {
                watch(lock);
            } catch (OperatorException busy) {
                if (busy.failure() != Failure.BUSY) {
                    throw busy;
                }
            } catch (IOException unwritable) {
                world.log("%s: %s", program.name(), String.valueOf(unwritable.getMessage()));
            }
            program.rest(STAND_BY.toNanos(), STAND_BY_MAX);
        }
    }

    private void watch(HeldLock lock) throws IOException, InterruptedException {
        var longer = PAUSE_FIRST;
        while (!program.stopRequested()) {
            try (var watcher = ClusterReconciler.create(context, watch(lock, this), binaries)) {
                while (!program.stopRequested()) {
                    longer = round(watcher, longer);
                }
            } catch (OperatorException problem) {
                // Continue if only the operation lock was lost.
                lock.check();
                world.log("%s: %s", program.name(), problem.problem());
            } catch (IOException problem) {
                world.log("%s: %s", program.name(), String.valueOf(problem.getMessage()));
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
                world.invariants().afterRound(program);
            }
            rest(pause);
            return PAUSE_FIRST;
        } catch (OperatorException problem) {
            if (problem.code() == ErrorCode.LOCK_LOST) {
                throw problem;
            }
            watcher.report(problem);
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
        var calm = world.recentlyActive() ? 0 : calm();
        if (idle > IDLE_MAX && calm > 0) {
            program.sleep(Math.min(idle, calm));
        } else {
            program.rest(pause.toNanos(), IDLE_MAX);
        }
    }

    /// Returns for how long probes would see no change, or 0 if the next one might.
    private long calm() {
        var note = world.stateDirectory().status();
        if (note == null) {
            return 0;
        }
        return switch (note.kind()) {
            case HEALTHY -> HEALTHY_SLEEP_MAX;
            case REFUSED -> world.stateDirectory().conditions().isEmpty() ? REFUSED_SLEEP_MAX : 0;
            default -> 0;
        };
    }

    private static ClusterReconciler.Supervisor watch(HeldLock lock, DaemonActor part) {
        return new ClusterReconciler.Supervisor() {
            @Override
            public void check() throws IOException {
                lock.check();
            }

            @Override
            public boolean stopping() {
                return part.program().dead() || part.program().stopRequested();
            }

            @Override
            public int clusters() {
                return 1;
            }
        };
    }
}
