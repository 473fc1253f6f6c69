package dev.quorate;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Runs work on its own thread, for the duration of a `try` block.
public final class BackgroundTask<T> implements AutoCloseable {
    private final FutureTask<T> task;
    private final Thread thread;

    public BackgroundTask(String name, Callable<T> work) {
        task = new FutureTask<>(work);
        // The daemon's workers are virtual threads, because an interrupt ends their socket reads.
        Thread.Builder builder =
                Thread.currentThread().isVirtual()
                        ? Thread.ofVirtual()
                        : Thread.ofPlatform().daemon();
        thread = builder.name(name).start(task);
    }

    public boolean isDone() {
        return task.isDone();
    }

    /// Waits for the result, and throws the exception of failed work.
    public T get() throws IOException, InterruptedException {
        try {
            return task.get();
        } catch (ExecutionException failed) {
            throw ThreadFailure.of(failed);
        }
    }

    /// Like [#get()], but returns empty if the work takes longer.
    public Optional<T> get(Duration timeout) throws IOException, InterruptedException {
        try {
            return Optional.of(task.get(timeout.toNanos(), TimeUnit.NANOSECONDS));
        } catch (ExecutionException failed) {
            throw ThreadFailure.of(failed);
        } catch (TimeoutException _) {
            return Optional.empty();
        }
    }

    /// Interrupts unfinished work. Waits for it even if the caller is interrupted, because the
    /// caller closes or deletes its files next.
    @Override
    public void close() {
        thread.interrupt();
        var interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException _) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
