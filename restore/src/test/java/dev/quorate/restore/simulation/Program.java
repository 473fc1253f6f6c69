package dev.quorate.restore.simulation;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.simulation.Killed;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.simulation.Step.Mishap;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/// A simulated manager process that performs one action, with at most one injected fault.
final class Program implements HeldLock {
    private static final Duration CALL = Duration.ofMillis(20);
    private static final Duration NO_ANSWER = Duration.ofSeconds(2);

    /// The number of store calls after which a background loop is stopped.
    private static final int CALLS_MAX = 3_000;

    private final World world;
    private final String name;
    private final Optional<Mishap> mishap;
    private int effects;
    private final Set<String> late = new HashSet<>();
    private boolean dead;
    private boolean overtaken;
    private boolean blind;
    private Instant awayUntil = Instant.MIN;
    private int calls;
    private int listings;
    private Runnable onTrouble = () -> {};

    Program(World world, String name, Optional<Mishap> mishap) {
        this.world = world;
        this.name = name;
        this.mishap = mishap;
        mishap.filter(it -> it.kind() == Mishap.Kind.STORE_DOWN && it.effect() == 1)
                .ifPresent(it -> awayUntil = world.now().plusSeconds(it.size()));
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
    boolean blind() {
        return blind;
    }

    /// Checks whether the process continues after losing its lock. The one call already in flight
    /// is allowed.
    ///
    /// @param what the affected object; all objects of a backup count as one
    boolean late(String what) {
        return overtaken && late.add(what) && late.size() > 1;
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
        befalls(Mishap.Kind.KILLED_BEFORE, what);
        befalls(Mishap.Kind.LOCK_LOST, what);
        befalls(Mishap.Kind.STORE_DOWN, what);
        reach();
        var result = effect.happen();
        befalls(Mishap.Kind.KILLED_AFTER, what);
        if (befalls(Mishap.Kind.RESPONSE_LOST, what)) {
            world.pass(NO_ANSWER);
            throw unreachable();
        }
        return result;
    }

    /// Injects the fault if it is planned for the current side effect, and returns whether it was.
    boolean befalls(Mishap.Kind kind, String what) {
        if (mishap.filter(it -> it.kind() == kind && it.effect() == effects).isEmpty()) {
            return false;
        }
        world.tell("%s %s: %s", name, mishap.get().told(), what);
        switch (kind) {
            case KILLED_BEFORE, KILLED_AFTER -> {
                dead = true;
                throw new Killed();
            }
            case STORE_DOWN -> awayUntil = world.now().plusSeconds(mishap.get().size());
            case LOCK_LOST -> {
                overtaken = true;
                world.takeOver(mishap.get().size());
            }
            case RESPONSE_LOST, CORRUPTED_WRITE, TRUNCATED_WRITE, STALE_LISTING, LISTING_FAILS -> {}
        }
        return true;
    }

    /// Returns the age of the listing to serve. Verification and lineage listings are never stale,
    /// because that would be undetectable.
    Duration lateness(String folder) {
        if (folder.endsWith("/verifications/") || folder.endsWith("/lineages/")) {
            return Duration.ZERO;
        }
        return mishap.filter(
                        it -> it.kind() == Mishap.Kind.STALE_LISTING && effects + 1 >= it.effect())
                .map(it -> Duration.ofMinutes(it.size()))
                .orElse(Duration.ZERO);
    }

    /// Simulates a listing request. Throttling or a policy change can fail listings while other
    /// requests work.
    void reachListing() {
        reach();
        if (mishap.filter(it -> it.kind() == Mishap.Kind.LISTING_FAILS && listings < it.size())
                .isPresent()) {
            listings++;
            throw noAnswer();
        }
    }

    /// Simulates a store request. Only the process's own thread advances time.
    void reach() {
        if (world.here()) {
            enter();
            world.pass(CALL);
            if (++calls > CALLS_MAX) {
                onTrouble.run();
            }
        }
        if (world.now().isBefore(awayUntil)) {
            throw noAnswer();
        }
    }

    private OperatorException noAnswer() {
        blind = true;
        if (world.here()) {
            world.pass(NO_ANSWER);
        }
        return unreachable();
    }

    private static OperatorException unreachable() {
        return new OperatorException(
                Failure.STORE_UNREACHABLE,
                dev.quorate.ErrorCode.STORE_UNREACHABLE,
                "the backup store does not respond",
                "The result of the request is unknown.",
                "run the same command again");
    }

    @Override
    public long epoch() {
        return 1;
    }

    @Override
    public void check() {
        if (overtaken && !world.flaws().ignoresLostLock()) {
            onTrouble.run();
            throw LockManager.overtaken();
        }
    }

    @Override
    public void close() {}
}
