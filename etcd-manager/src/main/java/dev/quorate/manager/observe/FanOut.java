package dev.quorate.manager.observe;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Gatherers;

/// Runs a query against several targets concurrently.
public interface FanOut {
    /// @return the results in the order of the targets
    <A, B> List<B> map(List<A> all, Function<A, B> question);

    /// Starts a long task, and returns an action that interrupts it. Without threads, the task
    /// finishes first.
    default Runnable background(String name, Runnable task) {
        task.run();
        return () -> {};
    }

    /// Uses one thread per target, so that an unresponsive target does not delay the others.
    ///
    /// @param atOnce the maximum concurrency
    static FanOut threads(int atOnce) {
        return new FanOut() {
            @Override
            public Runnable background(String name, Runnable task) {
                // Reading mapped files would block the carrier of a virtual thread.
                return Thread.ofPlatform().daemon().name(name).start(task)::interrupt;
            }

            @Override
            public <A, B> List<B> map(List<A> all, Function<A, B> question) {
                return all.stream().gather(Gatherers.mapConcurrent(atOnce, question)).toList();
            }
        };
    }
}
