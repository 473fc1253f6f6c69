package dev.quorate.manager.simulation;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.Semaphore;

/// A deterministic scheduler with virtual time. Events run in time order. Actors are blocking
/// programs on their own threads, and exactly one runs at a time, so nothing depends on the
/// machine's speed or thread scheduling.
final class Scheduler {
    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final PriorityQueue<Long> notable = new PriorityQueue<>();
    private final Semaphore director = new Semaphore(0);
    private final List<Actor> actors = new ArrayList<>();
    private final Runnable afterEach;
    private long now;
    private long sequence;
    private long happened;
    private long horizon;
    private @Nullable Throwable problem;

    private record Event(long at, long sequence, Runnable action, @Nullable Actor resumes)
            implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return at != other.at
                    ? Long.compare(at, other.at)
                    : Long.compare(sequence, other.sequence);
        }
    }

    /// The code of an actor. It runs until it returns or is [Killed].
    interface ActorBody {
        void play() throws InterruptedException;
    }

    /// A simulated process with its own thread.
    static final class Actor {
        private final Semaphore turn = new Semaphore(0);
        private boolean ended;
        private boolean stopped;

        boolean ended() {
            return ended;
        }
    }

    /// @param afterEach called after each event
    Scheduler(Runnable afterEach) {
        this.afterEach = afterEach;
    }

    /// Returns the nanoseconds since the start of the run.
    long now() {
        return now;
    }

    /// Returns the number of events so far.
    long events() {
        return happened;
    }

    void after(Duration delay, Runnable action) {
        at(now + delay.toNanos(), action);
    }

    void at(long when, Runnable action) {
        var at = Math.max(when, now);
        notable.add(at);
        events.add(new Event(at, sequence++, action, null));
    }

    /// Schedules a background event, which does not wake idle actors.
    void backgroundAfter(Duration delay, Runnable action) {
        events.add(new Event(now + delay.toNanos(), sequence++, action, null));
    }

    /// Returns the time of the next non-background event, or [Long#MAX_VALUE].
    long next() {
        while (!notable.isEmpty() && notable.peek() <= now) {
            notable.remove();
        }
        return notable.isEmpty() ? Long.MAX_VALUE : notable.peek();
    }

    /// Starts an actor at the current time.
    Actor play(String name, ActorBody part) {
        var actor = new Actor();
        actors.add(actor);
        Thread.ofVirtual()
                .name(name)
                .start(() -> {
                    actor.turn.acquireUninterruptibly();
                    try {
                        if (!actor.stopped) {
                            part.play();
                        }
                    } catch (Killed over) {
                        // Expected: the process was killed.
                    } catch (Throwable unexpected) {
                        fail(unexpected);
                    } finally {
                        actor.ended = true;
                        director.release();
                    }
                });
        resumeAt(now, actor);
        return actor;
    }

    private void resumeAt(long when, Actor actor) {
        events.add(new Event(when, sequence++, () -> {}, actor));
    }

    void fail(Throwable unexpected) {
        if (problem == null) {
            problem = unexpected;
        }
    }

    /// Suspends an actor while other events and actors run.
    void sleep(Actor actor, long nanos) {
        var wake = now + Math.max(nanos, 0);
        while (!actor.stopped && problem == null) {
            var event = events.peek();
            var mine = event == null || event.at() > wake;
            if (mine && wake <= horizon) {
                now = wake;
                return;
            }
            if (mine || event.resumes() != null || event.at() > horizon) {
                break;
            }
            runNextEvent();
        }
        if (!actor.stopped) {
            resumeAt(wake, actor);
            director.release();
            actor.turn.acquireUninterruptibly();
        }
        if (actor.stopped) {
            throw new Killed();
        }
    }

    private void runNextEvent() {
        var event = events.remove();
        now = Math.max(now, event.at());
        happened++;
        try {
            event.action().run();
            afterEach.run();
        } catch (Violation violation) {
            fail(violation);
        }
    }

    /// Runs all events up to the given time.
    ///
    /// @throws Violation as soon as an invariant is violated
    void runUntil(long end) {
        horizon = end;
        while (problem == null) {
            var event = events.peek();
            if (event == null || event.at() > end) {
                now = Math.max(now, end);
                return;
            }
            var resumed = event.resumes();
            if (resumed == null) {
                runNextEvent();
                continue;
            }
            events.remove();
            if (!resumed.ended) {
                now = Math.max(now, event.at());
                happened++;
                resumed.turn.release();
                director.acquireUninterruptibly();
            }
        }
        if (problem instanceof Violation violation) {
            throw violation;
        }
        throw new IllegalStateException("an actor failed with an unexpected exception", problem);
    }

    /// Kills all actors.
    void close() {
        for (var actor : actors) {
            if (!actor.ended) {
                actor.stopped = true;
                actor.turn.release();
                director.acquireUninterruptibly();
            }
        }
    }
}
