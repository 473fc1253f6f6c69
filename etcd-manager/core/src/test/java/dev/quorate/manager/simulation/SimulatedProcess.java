package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.observe.FanOut;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;

/// A simulated daemon or command process. It can be killed or frozen at any port call, before or
/// after the side effect.
final class SimulatedProcess implements FanOut {
    private final World world;
    private final String name;
    private final long pid;
    private final Map<Integer, ConfirmedList> confirmed = new HashMap<>();
    private Scheduler.@Nullable Actor actor;
    private volatile boolean dead;
    private Runnable atCrashPoint = () -> {};
    private boolean stopRequested;
    private long frozenSince;
    private long frozenUntil;
    private long lastHeartbeat;
    private boolean probing;
    private boolean inFlight;
    private long cost;
    private QuorumState seen = QuorumState.NONE;
    private OptionalLong termSeen = OptionalLong.empty();

    /// A member list from a linearizable read.
    ///
    /// @param at virtual nanoseconds
    record ConfirmedList(long at, MemberList list) {}

    /// A side effect outside the process.
    interface Effect<T, E extends Exception> {
        T happen() throws E, InterruptedException;
    }

    SimulatedProcess(World world, String name) {
        this.world = world;
        this.name = name;
        this.pid = world.nextPid();
    }

    String name() {
        return name;
    }

    long pid() {
        return pid;
    }

    boolean dead() {
        return dead;
    }

    void requestStop() {
        world.log("%s (pid %d) got SIGTERM", name, pid);
        stopRequested = true;
    }

    boolean stopRequested() {
        return stopRequested;
    }

    void start(Scheduler.ActorBody part) {
        actor =
                world.timeline()
                        .play(
                                name,
                                () -> {
                                    try {
                                        part.play();
                                    } finally {
                                        dead = true;
                                        world.ended(this);
                                    }
                                });
    }

    /// Kills the process. Its next port call does not return.
    void kill() {
        if (!dead) {
            world.log("%s (pid %d) was killed", name, pid);
            dead = true;
            world.ended(this);
        }
    }

    /// Suspends the process at its next port call. It later resumes without noticing.
    void freeze(Duration lasting) {
        world.log("%s (pid %d) is frozen for %d s", name, pid, lasting.toSeconds());
        if (world.now() >= frozenUntil) {
            frozenSince = world.now();
        }
        frozenUntil = Math.max(frozenUntil, world.now() + lasting.toNanos());
    }

    /// Returns the time of the last heartbeat.
    long lastHeartbeat() {
        if (dead) {
            return Math.min(lastHeartbeat, world.now());
        }
        return world.now() < frozenUntil ? frozenSince : world.now();
    }

    /// Applies a pending kill or freeze. Ports call this on entry and exit.
    void enter() {
        if (dead) {
            throw new Killed();
        }
        if (world.now() < frozenUntil) {
            sleep(frozenUntil - world.now());
        }
        if (dead) {
            throw new Killed();
        }
        lastHeartbeat = world.now();
    }

    /// Performs a side effect, with a crash point before and after it.
    <T, E extends Exception> T effect(String what, Effect<T, E> effect)
            throws E, InterruptedException {
        crashPoint();
        var number = world.countEffect(this);
        world.strike(this, number, what, true);
        inFlight = world.now() < frozenUntil;
        enter();
        T result;
        try {
            result = effect.happen();
        } catch (Violation violation) {
            // The command line would report it as an internal error, and the run would continue.
            world.timeline().fail(violation);
            throw violation;
        }
        inFlight = false;
        world.checkAfter();
        world.strike(this, number, what, false);
        enter();
        return result;
    }

    /// Checks whether the process was frozen between its last lock check and the side effect.
    /// Nothing can prevent that one late effect.
    boolean inFlight() {
        return inFlight;
    }

    /// Consumes the virtual time that a call takes.
    void spend(Duration time) {
        if (probing) {
            cost += time.toNanos();
        } else {
            sleep(time.toNanos());
        }
    }

    void sleep(long nanos) {
        var current = actor;
        if (current == null) {
            throw new IllegalStateException(name + " has not been started");
        }
        world.timeline().sleep(current, nanos);
        if (dead) {
            throw new Killed();
        }
    }

    /// Sleeps for at least `least` nanoseconds, and up to `most` while nothing else happens.
    void rest(long least, long most) {
        var idle = world.timeline().next() - world.now();
        sleep(Math.max(least, Math.min(world.recentlyActive() ? most / 4 : most, idle)));
    }

    @Override
    public <A, B> List<B> map(List<A> all, Function<A, B> question) {
        enter();
        seen = world.quorumState();
        termSeen = OptionalLong.empty();
        var answers = new ArrayList<B>();
        var longest = 0L;
        for (var each : all) {
            probing = true;
            cost = 0;
            answers.add(question.apply(each));
            longest = Math.max(longest, cost);
        }
        probing = false;
        spend(Duration.ofNanos(longest));
        enter();
        return answers;
    }

    /// Returns the actual cluster state at the time of the last full probe.
    QuorumState seen() {
        return seen;
    }

    /// Returns the Raft term of the first linearizable member list since that probe, on which
    /// decisions are based.
    OptionalLong termSeen() {
        return termSeen;
    }

    void confirm(int machine, MemberList list) {
        if (termSeen.isEmpty()) {
            termSeen = OptionalLong.of(list.raftTerm());
        }
        confirmed.put(machine, new ConfirmedList(world.now(), list));
    }

    /// Discards the member lists, which a membership change invalidates.
    void forgetConfirmed() {
        confirmed.clear();
    }

    @Nullable ConfirmedList confirmed(int machine) {
        return confirmed.get(machine);
    }

    Instant wall() {
        return world.wall();
    }

    void atCrashPoint(Runnable action) {
        atCrashPoint = action;
    }

    /// Marks the instant before a side effect.
    void crashPoint() {
        enter();
        atCrashPoint.run();
        enter();
    }
}
