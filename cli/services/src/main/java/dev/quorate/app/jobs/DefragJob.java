package dev.quorate.app.jobs;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.schedule.Job;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;

/// Defragments the members that exceed the spec's threshold. It never compacts or disarms an alarm.
record DefragJob(InstantSource clock) implements Job {
    /// Operators schedule defragmentation for a quiet time, so it must not catch up much later.
    private static final Duration WINDOW = Duration.ofHours(1);

    @Override
    public Outcome run(Task task) throws IOException, InterruptedException {
        var cluster = task.cluster();
        var state = cluster.state();
        var settings = cluster.spec().defrag().orElseThrow();
        var holder = state.locks().holder(Role.OPERATION).orElseThrow(LockManager::lockLost);
        var now = clock.instant();
        if (holder.yields() && settings.schedule().latest(now.minus(WINDOW), now).isEmpty()) {
            return Outcome.succeeded("skipped: the scheduled time was more than 1h ago");
        }
        if (state.suspensions().anyActive(now)) {
            return Outcome.succeeded(
                    "skipped: the cluster is paused or a member is in maintenance");
        }
        // A new operation would supersede the unfinished one.
        var other =
                state.journal()
                        .open()
                        .filter(open -> !(open.intent() instanceof Intent.Defragment));
        if (other.isPresent()) {
            return Outcome.warning(
                    "skipped: operation %s is unfinished".formatted(other.get().id()),
                    Subcommand.OPS_SHOW.with(other.get().id()));
        }
        var intent = new Intent.Defragment(settings.thresholdPercent(), 0, false);
        var preview = cluster.preview(intent);
        if (preview.steps().isEmpty()
                && preview.end() instanceof Converged(var reason)
                && state.journal().open().isEmpty()) {
            return Outcome.succeeded(reason);
        }
        task.begin().begin();
        var command =
                "cluster defrag -c %s --threshold %d --no-compact"
                        .formatted(cluster.name(), settings.thresholdPercent());
        try {
            var request = new Cluster.Request(intent, command, holder.user(), WINDOW);
            return Outcome.succeeded(
                    cluster.defragment(
                                    request,
                                    new YieldingLock(task, clock),
                                    Duration.ZERO,
                                    OperationListener.none())
                            .result());
        } catch (OperatorException problem) {
            if (problem.code() == ErrorCode.CLUSTER_BUSY) {
                throw deferred(problem.problem());
            }
            if (problem.failure() == Failure.BUSY) {
                throw problem;
            }
            // A failed job would be retried, and would block the same member again.
            return Outcome.warning(problem.problem(), problem.remedy());
        }
    }

    private static OperatorException deferred(String problem) {
        return ErrorCode.PREEMPTED.error(problem, "Completed steps are kept.", Remedy.NONE);
    }

    /// Ends the operation before its next step if a command wants the lock or has paused the
    /// cluster.
    private record YieldingLock(Task task, InstantSource clock) implements HeldLock {
        @Override
        public void check() throws IOException {
            task.checkLockAndYield();
            if (task.cluster().state().suspensions().anyActive(clock.instant())) {
                throw deferred("the cluster was paused");
            }
        }

        @Override
        public long epoch() {
            return task.lock().epoch();
        }

        @Override
        public void close() throws IOException {
            task.lock().close();
        }
    }
}
