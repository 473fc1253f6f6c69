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

/// A process of the manager that does one thing, and what befalls it on the way.
final class Program implements HeldLock {
    private static final Duration CALL = Duration.ofMillis(20);
    private static final Duration NO_ANSWER = Duration.ofSeconds(2);

    /// After so many somebody wonders, and ends what goes on by itself.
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
        mishap.filter(it -> it.kind() == Mishap.Kind.AWAY && it.effect() == 1)
                .ifPresent(it -> awayUntil = world.now().plusSeconds(it.size()));
    }

    /// An effect on the world outside.
    interface Effect<T> {
        T happen() throws IOException, InterruptedException;
    }

    String name() {
        return name;
    }

    /// @param end ends what would go on by itself
    void onTrouble(Runnable end) {
        onTrouble = end;
    }

    /// Whether it was not told something that it had asked for.
    boolean blind() {
        return blind;
    }

    /// Whether it goes on although another has taken over: the call that was under way when that
    /// happened nobody can hold up.
    ///
    /// @param what it touches; a backup counts once, with all its objects
    boolean late(String what) {
        return overtaken && late.add(what) && late.size() > 1;
    }

    private void enter() {
        if (dead) {
            throw new Killed();
        }
    }

    /// Does what can be interrupted before and after.
    <T> T effect(String what, Effect<T> effect) throws IOException, InterruptedException {
        enter();
        effects++;
        befalls(Mishap.Kind.KILLED_BEFORE, what);
        befalls(Mishap.Kind.OVERTAKEN, what);
        befalls(Mishap.Kind.AWAY, what);
        reach();
        var result = effect.happen();
        befalls(Mishap.Kind.KILLED_AFTER, what);
        if (befalls(Mishap.Kind.ANSWER_LOST, what)) {
            world.pass(NO_ANSWER);
            throw unreachable();
        }
        return result;
    }

    /// Whether this happens to it now.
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
            case AWAY -> awayUntil = world.now().plusSeconds(mishap.get().size());
            case OVERTAKEN -> {
                overtaken = true;
                world.takeOver(mishap.get().size());
            }
            case ANSWER_LOST, ROTTEN, CUT, LATE_LISTING, NO_LISTING -> {}
        }
        return true;
    }

    /// How old the listing of a folder is that it is shown. What looks at backups have found is
    /// never late, nor is which lineage follows which: nobody could tell.
    Duration lateness(String folder) {
        if (folder.endsWith("/verifications/") || folder.endsWith("/lineages/")) {
            return Duration.ZERO;
        }
        return mishap.filter(
                        it -> it.kind() == Mishap.Kind.LATE_LISTING && effects + 1 >= it.effect())
                .map(it -> Duration.ofMinutes(it.size()))
                .orElse(Duration.ZERO);
    }

    /// Asks the store what there is: a store that is busy, or whose rules somebody changes, may
    /// answer all else.
    void reachListing() {
        reach();
        if (mishap.filter(it -> it.kind() == Mishap.Kind.NO_LISTING && listings < it.size())
                .isPresent()) {
            listings++;
            throw noAnswer();
        }
    }

    /// Asks the store for something. Only the program's own thread lets time pass.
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
                "the store does not answer",
                "It is not known what became of it.",
                "run the same command again");
    }

    @Override
    public long epoch() {
        return 1;
    }

    @Override
    public void check() {
        if (overtaken && !world.flaws().heedsNoHold()) {
            onTrouble.run();
            throw LockManager.overtaken();
        }
    }

    @Override
    public void close() {}
}
