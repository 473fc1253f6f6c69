package dev.quorate.manager.state;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Waiting;

import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;

/// The part of [LockManager] that all stores share: waiting for a lock, and asking its holder to
/// yield.
public interface ClaimableLocks extends LockManager {
    Duration POLL_INTERVAL = Duration.ofMillis(100);

    /// The time the daemon may take to finish its current step. Stopping a member is the longest
    /// step.
    Duration YIELD_MAX = Duration.ofSeconds(40);

    /// Takes a lock without waiting.
    HeldLock take(Role role, String what, String user, boolean yields) throws IOException;

    /// Makes this process the [#claimant]. It is called repeatedly while the process waits.
    void requestYield(Role role, String what, String user) throws IOException;

    void withdrawClaim(Role role) throws IOException;

    @Override
    default HeldLock take(Role role, String what, String user) throws IOException {
        return take(role, what, user, false);
    }

    @Override
    default HeldLock takeYielding(Role role, String what, String user) throws IOException {
        return take(role, what, user, true);
    }

    @Override
    default HeldLock claim(Role role, String what, String user, Duration timeout)
            throws IOException, InterruptedException {
        var begun = System.nanoTime();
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
                    var waited = Duration.ofNanos(System.nanoTime() - begun);
                    if (waited.compareTo(yields ? longer(timeout, YIELD_MAX) : timeout) >= 0) {
                        throw busy;
                    }
                    if (yields) {
                        requestYield(role, what, user);
                    }
                }
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
        } finally {
            withdrawClaim(role);
        }
    }

    private static Duration longer(Duration one, Duration other) {
        return one.compareTo(other) > 0 ? one : other;
    }
}
