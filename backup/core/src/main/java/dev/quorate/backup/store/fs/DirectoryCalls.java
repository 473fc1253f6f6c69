package dev.quorate.backup.store.fs;

import dev.quorate.Deadline;
import dev.quorate.Stopwatch;
import dev.quorate.ThreadFailure;
import dev.quorate.Waiting;
import dev.quorate.backup.store.StoreSettings;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Runs every file system call in a store's directory with a time limit,
/// [StoreSettings#attemptTimeout].
///
/// A call to a hung NFS or FUSE mount cannot be interrupted. Each call therefore runs on a daemon
/// thread, which the caller abandons at the limit. Three rules follow:
///
/// - A call is short. A transfer consists of many calls, so the limit applies to its progress.
/// - A call changes at most one object, and does so first. An abandoned call can then only complete
///   the change that it has begun, like an S3 request whose response is lost.
/// - While an abandoned call is blocked, later calls fail without touching the directory. A command
///   thus waits only once, however often it opens the store.
public final class DirectoryCalls {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryCalls.class);

    /// An interrupted caller still gets the result from a disk that works.
    private static final Duration LIMIT_AFTER_INTERRUPT = Duration.ofSeconds(1);

    /// A call can stay blocked for good although the share has been mounted again.
    private static final Duration BLOCKED_MAX = Duration.ofMinutes(5);

    /// A virtual thread that blocks on a file would also block its carrier.
    private static final ExecutorService THREADS =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().daemon().name("store-directory-", 0).factory());

    /// The last abandoned call in each directory. Like the mounts, it belongs to the process.
    private static final Map<Path, Started> ABANDONED = new ConcurrentHashMap<>();

    private final Path root;
    private final Duration limit;

    /// File system calls with a result.
    public interface Query<T> {
        T get() throws IOException;
    }

    /// File system calls without a result.
    public interface Action {
        void run() throws IOException;
    }

    private record Started(Future<?> call, Stopwatch since) {}

    DirectoryCalls(Path root, StoreSettings settings) {
        this.root = root;
        this.limit = settings.attemptTimeout();
    }

    /// Returns the default limit, for code that uses a store's directory other than through its
    /// objects.
    public static DirectoryCalls in(Path root) {
        return new DirectoryCalls(root, StoreSettings.DEFAULT);
    }

    /// Returns the result of a query, or throws its exception.
    ///
    /// @throws dev.quorate.OperatorException `STORE_UNREACHABLE` if the directory does not respond
    /// @throws ClosedByInterruptException if the caller is interrupted while the query is blocked
    public <T> T get(Query<T> query) throws IOException {
        try (var _ = Waiting.on("the directory " + root)) {
            awaitAbandoned();
            Callable<T> task = query::get;
            Future<T> call = THREADS.submit(task);
            var started = new Started(call, Stopwatch.start());
            try {
                await(started);
            } finally {
                // An interrupt would close the call's channel, which blocks until the call returns.
                if (!call.isDone()) {
                    ABANDONED.put(root, started);
                }
            }
            if (call.state() == Future.State.FAILED) {
                throw ThreadFailure.of(new ExecutionException(call.exceptionNow()));
            }
            return call.resultNow();
        }
    }

    /// Like [#get], for an action.
    public void run(Action action) throws IOException {
        var _ =
                get(() -> {
                    action.run();
                    return true;
                });
    }

    /// Like [#get], for one part of a transfer. An interrupt ends the transfer.
    <T> T transfer(Query<T> part) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new ClosedByInterruptException();
        }
        return get(part);
    }

    /// Like [#get], for a caller that cannot throw an `IOException`.
    <T> T getUnchecked(Query<T> query) {
        try {
            return get(query);
        } catch (ClosedByInterruptException interrupted) {
            throw new UncheckedIOException(interrupted);
        } catch (IOException e) {
            throw DirectoryFailures.ofListing(e, root);
        }
    }

    /// Closes or deletes a temporary resource, and never fails. If the directory hangs, the action
    /// completes in the background.
    void cleanUp(Action action) {
        Runnable logged =
                () -> {
                    try {
                        action.run();
                    } catch (IOException e) {
                        LOG.atDebug().addKeyValue("store", root).setCause(e).log("cannot clean up");
                    }
                };
        var started = new Started(THREADS.submit(logged), Stopwatch.start());
        if (!isBlocked() && !returnsInTime(started)) {
            ABANDONED.put(root, started);
        }
    }

    private boolean isBlocked() {
        Started earlier = ABANDONED.get(root);
        if (earlier == null) {
            return false;
        }
        if (earlier.call().isDone() || earlier.since().reached(BLOCKED_MAX)) {
            ABANDONED.remove(root, earlier);
            return false;
        }
        return true;
    }

    /// Waits for an abandoned call that still blocks this directory. The earlier caller may have
    /// had a shorter limit, so its call gets the rest of this one.
    private void awaitAbandoned() throws ClosedByInterruptException {
        Started earlier = ABANDONED.get(root);
        if (earlier != null && isBlocked()) {
            await(earlier);
        }
    }

    private void await(Started started) throws ClosedByInterruptException {
        if (returnsInTime(started)) {
            return;
        }
        if (Thread.currentThread().isInterrupted()) {
            throw new ClosedByInterruptException();
        }
        throw DirectoryFailures.timedOut(root, limit);
    }

    /// Waits for a call, and returns whether it has ended within the limit. An interrupt stays set.
    private boolean returnsInTime(Started started) {
        var deadline = new Deadline(started.since(), limit);
        boolean interrupted = false;
        while (!started.call().isDone() && !deadline.expired()) {
            try {
                started.call().get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException _) {
                interrupted = true;
                deadline = Deadline.after(LIMIT_AFTER_INTERRUPT);
            } catch (ExecutionException | TimeoutException _) {
                break;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return started.call().isDone();
    }
}
