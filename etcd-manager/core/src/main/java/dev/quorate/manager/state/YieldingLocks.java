package dev.quorate.manager.state;

import dev.quorate.Deadline;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;
import dev.quorate.Waiting;

import java.io.IOException;
import java.time.Duration;
import java.util.Locale;

/// The part of [LockManager] that all stores share: waiting for a lock, and asking its holder to
/// yield.
public interface YieldingLocks extends LockManager {
    Duration POLL_INTERVAL = Duration.ofMillis(100);

    /// The time the daemon may take to finish its current step. Stopping a member is the longest
    /// step.
    Duration YIELD_MAX = Duration.ofSeconds(40);

    /// Takes a lock without waiting.
    HeldLock take(Role role, String what, String user, boolean yields) throws IOException;

    /// Makes this process the [#waiter]. It is called repeatedly while the process waits.
    void requestYield(Role role, String what, String user) throws IOException;

    void withdrawYieldRequest(Role role) throws IOException;

    @Override
    default HeldLock take(Role role, String what, String user) throws IOException {
        return take(role, what, user, false);
    }

    @Override
    default HeldLock takeYielding(Role role, String what, String user) throws IOException {
        return take(role, what, user, true);
    }

    @Override
    default HeldLock acquire(Role role, String what, String user, Duration timeout)
            throws IOException, InterruptedException {
        var waited = Stopwatch.start();
        try (var _ =
                Waiting.on(
                        "the cluster's %s lock".formatted(role.name().toLowerCase(Locale.ROOT)))) {
            while (true) {
                try {
                    return take(role, what, user, false);
                } catch (OperatorException busy) {
                    if (busy.failure() != Failure.BUSY) {
                        throw busy;
                    }
                    var yields = holder(role).map(Holder::yields).orElse(true);
                    if (waited.reached(timeout) && (!yields || waited.reached(YIELD_MAX))) {
                        throw busy;
                    }
                    if (yields) {
                        requestYield(role, what, user);
                    }
                }
                Deadline.pause(POLL_INTERVAL);
            }
        } finally {
            withdrawYieldRequest(role);
        }
    }
}
