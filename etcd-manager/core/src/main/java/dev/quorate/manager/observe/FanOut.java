package dev.quorate.manager.observe;

import dev.quorate.ThreadFailure;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Gatherers;

/// Runs a query against several targets concurrently.
public interface FanOut {
    /// @return the results in the order of the targets
    <A, B> List<B> map(List<A> all, Function<A, B> question);

    /// Work on one host, member or directory.
    interface Each<T> {
        void run(T item) throws IOException, InterruptedException;
    }

    /// Runs an action on all items, waits for all that have begun, and throws the first failure. An
    /// interrupt reaches every action.
    default <T> void forEach(List<T> items, Each<T> action)
            throws IOException, InterruptedException {
        for (T item : items) {
            action.run(item);
        }
    }

    /// Like [#forEach], with a thread for each item.
    static <T> void onAll(List<T> items, Each<T> action) throws IOException, InterruptedException {
        var tasks = new ArrayList<Callable<T>>();
        for (T item : items) {
            tasks.add(() -> {
                action.run(item);
                return item;
            });
        }
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<T> result : threads.invokeAll(tasks)) {
                result.get();
            }
        } catch (ExecutionException failed) {
            throw ThreadFailure.of(failed);
        }
    }

    /// Starts a long task, and returns an action that interrupts it. Without threads, the task
    /// finishes first.
    default Runnable background(String name, Runnable task) {
        task.run();
        return () -> {};
    }

    /// Returns a fan-out with one thread per target, so that an unresponsive target does not delay
    /// the others.
    ///
    /// @param atOnce the maximum concurrency
    static FanOut threads(int atOnce) {
        return new FanOut() {
            @Override
            public <T> void forEach(List<T> items, Each<T> action)
                    throws IOException, InterruptedException {
                onAll(items, action);
            }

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
