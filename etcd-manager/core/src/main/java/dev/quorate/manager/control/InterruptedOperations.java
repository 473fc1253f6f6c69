package dev.quorate.manager.control;

import dev.quorate.MonotonicClock;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// Finds interrupted operations and decides which one the daemon resumes.
final class InterruptedOperations {
    /// The time an operator has to resume an interrupted command before the daemon does.
    private static final Duration RESUME_DELAY = Duration.ofSeconds(5);

    private final ClusterState records;
    private final InstantSource clock;
    private final MonotonicClock monotonic;
    private @Nullable Long leftSince;
    private Optional<Operation> pending = Optional.empty();

    InterruptedOperations(ClusterState records, InstantSource clock, MonotonicClock monotonic) {
        this.records = records;
        this.clock = clock;
        this.monotonic = monotonic;
    }

    static boolean own(Operation operation) {
        return operation.intent() instanceof Intent.Repair;
    }

    /// Returns the operation to resume: the daemon's own, or one that an operator has abandoned.
    ///
    /// @param hopeless selects an operation that is backing off while other work is possible
    Optional<Operation> next(List<Operation> operations, Predicate<Operation> hopeless)
            throws IOException {
        var open =
                operations.reversed().stream()
                        .filter(Operation::planned)
                        .filter(operation -> !operation.closed())
                        .findFirst();
        pending = Optional.empty();
        if (open.isEmpty() || own(open.get())) {
            leftSince = null;
            return open;
        }
        if (abandoned(open.get())) {
            return open.filter(hopeless.negate());
        }
        pending = leftSince == null ? Optional.empty() : open;
        return Optional.empty();
    }

    /// Returns the operation that [#next] found too recent to resume. Starting another operation
    /// would supersede it.
    Optional<Operation> pending() {
        return pending;
    }

    /// Restarts the delay after an operation has been resumed.
    void resumed() {
        leftSince = null;
    }

    /// Returns whether an operator's command was killed or timed out long enough ago, and leaves
    /// the cluster weakened until it is resumed.
    private boolean abandoned(Operation operation) throws IOException {
        if (!weakens(operation.intent()) || suspended() || holder().isPresent()) {
            leftSince = null;
            return false;
        }
        var since = leftSince;
        if (since == null) {
            leftSince = monotonic.nanos();
            return false;
        }
        return monotonic.nanos() - since > RESUME_DELAY.toNanos();
    }

    private static boolean weakens(Intent intent) {
        return switch (intent) {
            case Intent.Reconcile _, Intent.Replace _, Intent.Remove _, Intent.Promote _ -> true;
            case Intent.Repair _,
                    Intent.Create _,
                    Intent.Restore _,
                    Intent.Start _,
                    Intent.Stop _,
                    Intent.Restart _,
                    Intent.Rollout _,
                    Intent.RotateCa _,
                    Intent.Renew _,
                    Intent.Defragment _,
                    Intent.MoveLeader _,
                    Intent.Destroy _ ->
                    false;
        };
    }

    /// Returns whether a pause or maintenance window is in effect. Operator commands ignore those,
    /// so the daemon must not resume such a command in the meantime.
    boolean suspended() throws IOException {
        return records.suspensions().anyActive(clock.instant());
    }

    /// Returns the process that holds the cluster lock or is waiting for it.
    Optional<Holder> holder() throws IOException {
        var locks = records.locks();
        var waiter = locks.waiter(Role.OPERATION);
        return waiter.isPresent() ? waiter : locks.holder(Role.OPERATION);
    }
}
