package dev.quorate.restore.simulation;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.simulation.Killed;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.simulation.Step.Fault;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/// A simulated manager process that performs one action, with at most one injected fault.
final class SimulatedProcess implements HeldLock {
    private static final Duration CALL = Duration.ofMillis(20);
    private static final Duration NO_ANSWER = Duration.ofSeconds(2);

    /// The number of store calls after which a background loop is stopped.
    private static final int CALLS_MAX = 3_000;

    private final World world;
    private final String name;
    private final Optional<Fault> fault;
    private int effects;
    private final Set<String> actsAfterLockLoss = new HashSet<>();
    private boolean dead;
    private boolean lockLost;
    private boolean missedResponse;
    private Instant storeDownUntil = Instant.MIN;
    private int calls;
    private int listings;
    private Runnable onTrouble = () -> {};

    SimulatedProcess(World world, String name, Optional<Fault> fault) {
        this.world = world;
        this.name = name;
        this.fault = fault;
        fault.filter(it -> it.kind() == Fault.Kind.STORE_DOWN && it.effect() == 1)
                .ifPresent(it -> storeDownUntil = world.now().plusSeconds(it.size()));
    }

    /// A side effect outside the process.
    interface Effect<T> {
        T happen() throws IOException, InterruptedException;
    }

    String name() {
        return name;
    }

    /// @param end stops the process's background loop
    void onTrouble(Runnable end) {
        onTrouble = end;
    }

    /// Checks whether a store request of this process has gone unanswered.
    boolean missedResponse() {
        return missedResponse;
    }

    /// Checks whether the process continues after losing its lock. The one call already in flight
    /// is allowed.
    ///
    /// @param what the affected object; all objects of a backup count as one
    boolean actsAfterLockLoss(String what) {
        return lockLost && actsAfterLockLoss.add(what) && actsAfterLockLoss.size() > 1;
    }

    private void enter() {
        if (dead) {
            throw new Killed();
        }
    }

    /// Performs a side effect, with fault injection before and after it.
    <T> T effect(String what, Effect<T> effect) throws IOException, InterruptedException {
        enter();
        effects++;
        injects(Fault.Kind.KILLED_BEFORE, what);
        injects(Fault.Kind.LOCK_LOST, what);
        injects(Fault.Kind.STORE_DOWN, what);
        reach();
        var result = effect.happen();
        injects(Fault.Kind.KILLED_AFTER, what);
        if (injects(Fault.Kind.RESPONSE_LOST, what)) {
            world.pass(NO_ANSWER);
            throw unreachable();
        }
        return result;
    }

    /// Injects the fault if it is planned for the current side effect, and returns whether it was.
    boolean injects(Fault.Kind kind, String what) {
        if (fault.filter(it -> it.kind() == kind && it.effect() == effects).isEmpty()) {
            return false;
        }
        world.log("%s %s: %s", name, fault.get().describe(), what);
        switch (kind) {
            case KILLED_BEFORE, KILLED_AFTER -> {
                dead = true;
                throw new Killed();
            }
            case STORE_DOWN -> storeDownUntil = world.now().plusSeconds(fault.get().size());
            case LOCK_LOST -> {
                lockLost = true;
                world.takeOver(fault.get().size());
            }
            case RESPONSE_LOST, CORRUPTED_WRITE, TRUNCATED_WRITE, STALE_LISTING, LISTING_FAILS -> {}
        }
        return true;
    }

    /// Returns the age of the listing to serve. Verification and lineage listings are never stale,
    /// because that would be undetectable.
    Duration listingAge(String folder) {
        if (folder.endsWith("/verifications/") || folder.endsWith("/lineages/")) {
            return Duration.ZERO;
        }
        return fault.filter(
                        it -> it.kind() == Fault.Kind.STALE_LISTING && effects + 1 >= it.effect())
                .map(it -> Duration.ofMinutes(it.size()))
                .orElse(Duration.ZERO);
    }

    /// Simulates a listing request. Throttling or a policy change can fail listings while other
    /// requests work.
    void reachListing() {
        reach();
        if (fault.filter(it -> it.kind() == Fault.Kind.LISTING_FAILS && listings < it.size())
                .isPresent()) {
            listings++;
            throw noAnswer();
        }
    }

    /// Simulates a store request. Only the process's own thread advances time.
    void reach() {
        if (world.onMainThread()) {
            enter();
            world.pass(CALL);
            if (++calls > CALLS_MAX) {
                onTrouble.run();
            }
        }
        if (world.now().isBefore(storeDownUntil)) {
            throw noAnswer();
        }
    }

    private OperatorException noAnswer() {
        missedResponse = true;
        if (world.onMainThread()) {
            world.pass(NO_ANSWER);
        }
        return unreachable();
    }

    private static OperatorException unreachable() {
        return dev.quorate.ErrorCode.STORE_UNREACHABLE
                .error(
                        "the backup store does not respond",
                        "The result of the request is unknown.",
                        Remedy.check("run the same command again"))
                .as(Failure.STORE_UNREACHABLE);
    }

    @Override
    public long epoch() {
        return 1;
    }

    @Override
    public void check() {
        if (lockLost && !world.hooks().ignoresLostLock()) {
            onTrouble.run();
            throw LockManager.lockLost();
        }
    }

    @Override
    public void close() {}
}
