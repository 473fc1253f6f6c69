package dev.quorate.app.activity;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.ThreadFailure;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// The memory and the time that all requests of the dashboard and the API share. They run in the
/// process that archives the clusters, which exits if its heap runs out.
///
/// - Equal requests share one computation.
/// - Only a few computations of each [Kind] run at a time, and only a few requests wait.
/// - A computation is stopped at its time limit. All are stopped if live data fills half of the
///   heap. The heap is measured, so no request has to estimate its needs.
///
/// To stop a computation is to refuse its requests at once, and to interrupt its thread. Whatever
/// it returns then is discarded, because it may have taken the interrupt for missing data.
public final class RequestBudget {
    /// Data cannot be read fast enough to fill the last third of the heap between two checks.
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(10);

    private final Times times;
    private final Map<Kind, Semaphore> turns = new EnumMap<>(Kind.class);
    private final Map<Kind, Semaphore> places = new EnumMap<>(Kind.class);
    private final Map<Object, Computation> computations = new ConcurrentHashMap<>();
    private final Set<Computation> running = ConcurrentHashMap.newKeySet();
    private final ScheduledThreadPoolExecutor checks =
            new ScheduledThreadPoolExecutor(
                    1, Thread.ofPlatform().daemon().name("request-budget").factory());

    /// What a request reads. Each kind has its own turns, so a backup store that hangs delays no
    /// page. The waiting requests leave some of the server's connections to its health probes.
    public enum Kind {
        /// Local files or the members.
        LOCAL(8, 64),
        /// The backup store.
        STORE(2, 32),
        /// A whole snapshot, which needs scratch space. No client waits for the result.
        SNAPSHOT(1, Integer.MAX_VALUE);

        private final int runningMax;
        private final int requestsMax;

        Kind(int runningMax, int requestsMax) {
            this.runningMax = runningMax;
            this.requestsMax = requestsMax;
        }
    }

    /// @param turn how long a request waits for its turn
    /// @param request how long it may run then
    /// @param snapshot replaces both for [Kind#SNAPSHOT]
    public record Times(Duration turn, Duration request, Duration snapshot) {
        /// A page waits 120s for a plan, and must get its refusal before that.
        public static final Times DEFAULT =
                new Times(Duration.ofSeconds(15), Duration.ofSeconds(100), Duration.ofMinutes(30));
    }

    /// Thrown for a request beyond the budget.
    public static final class ExceededException extends Exception {
        private final ErrorCode code;

        public ExceededException(ErrorCode code, String problem) {
            super(problem, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
            this.code = code;
        }

        /// @param command answers the same question outside the daemon
        public OperatorException error(Remedy command) {
            return code.error(String.valueOf(getMessage()), command);
        }
    }

    public RequestBudget(Times times) {
        this.times = times;
        for (Kind kind : Kind.values()) {
            turns.put(kind, new Semaphore(kind.runningMax, /* fair= */ true));
            places.put(kind, new Semaphore(kind.requestsMax));
        }
        // A daemon without requests needs no thread.
        checks.setRemoveOnCancelPolicy(true);
        checks.setKeepAliveTime(1, TimeUnit.MINUTES);
        checks.allowCoreThreadTimeOut(true);
    }

    /// Returns the result of the work, or of an equal request that is in progress.
    ///
    /// @param question equal for requests that have the same answer
    @SuppressWarnings("unchecked") // Equal questions have answers of one type.
    public <T> T run(Object question, Kind kind, Callable<T> work)
            throws IOException, InterruptedException, ExceededException {
        Semaphore place = Objects.requireNonNull(places.get(kind));
        if (!place.tryAcquire()) {
            throw busy();
        }
        try {
            return (T) join(question, kind, work).result.get();
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof ExceededException exceeded) {
                throw exceeded;
            }
            throw ThreadFailure.of(failed);
        } finally {
            place.release();
        }
    }

    /// Interrupts all computations, and does not wait for them.
    public void cancelAll() {
        var stopping = new ExceededException(ErrorCode.INTERRUPTED, "the daemon is stopping");
        computations.values().forEach(each -> each.stop(stopping));
    }

    private Computation join(Object question, Kind kind, Callable<?> work) {
        var own = new Computation(question, kind, work);
        Computation earlier = computations.putIfAbsent(question, own);
        if (earlier != null) {
            return earlier;
        }
        own.thread.start();
        return own;
    }

    private static ExceededException busy() {
        return new ExceededException(
                ErrorCode.BUSY, "the daemon is busy with other requests; try again shortly");
    }

    /// Stops all computations, because nothing tells which of them holds the memory.
    private void checkHeap() {
        long heap = Runtime.getRuntime().maxMemory();
        if (usedHeap() < heap / 3 * 2) {
            return;
        }
        // Only a collection tells live data from garbage.
        System.gc();
        if (usedHeap() > heap / 2) {
            var exceeded =
                    new ExceededException(
                            ErrorCode.OUT_OF_MEMORY,
                            "the daemon stopped this request to protect the archive: more than %s of its heap was in use"
                                    .formatted(Text.size(heap / 2)));
            running.forEach(each -> each.stop(exceeded));
        }
    }

    private static long usedHeap() {
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    /// The work for one question. It keeps its turn until its thread ends, even if it is stopped.
    private final class Computation {
        private final CompletableFuture<Object> result = new CompletableFuture<>();
        private final Object question;
        private final Kind kind;
        private final Callable<?> work;
        private final Thread thread;

        Computation(Object question, Kind kind, Callable<?> work) {
            this.question = question;
            this.kind = kind;
            this.work = work;
            // An interrupt ends the socket reads of a virtual thread.
            this.thread = Thread.ofVirtual().name("request").unstarted(this::run);
        }

        /// A request that follows an answer must not get that answer again, so the computation is
        /// forgotten first.
        private void run() {
            try {
                Object answer = runInTurn();
                computations.remove(question, this);
                result.complete(answer);
            } catch (Throwable failed) {
                computations.remove(question, this);
                result.completeExceptionally(failed);
            }
        }

        private Object runInTurn() throws Exception {
            Semaphore turn = Objects.requireNonNull(turns.get(kind));
            Duration wait = kind == Kind.SNAPSHOT ? times.snapshot() : times.turn();
            if (!turn.tryAcquire(wait.toNanos(), TimeUnit.NANOSECONDS)) {
                throw busy();
            }
            Duration limit = kind == Kind.SNAPSHOT ? times.snapshot() : times.request();
            Deadline deadline = Deadline.after(limit);
            long interval = CHECK_INTERVAL.toMillis();
            running.add(this);
            ScheduledFuture<?> checking =
                    checks.scheduleWithFixedDelay(
                            () -> check(deadline, limit), 0, interval, TimeUnit.MILLISECONDS);
            try {
                return work.call();
            } finally {
                checking.cancel(false);
                running.remove(this);
                turn.release();
            }
        }

        private void check(Deadline deadline, Duration limit) {
            if (result.isDone()) {
                // The work may have swallowed an interrupt.
                thread.interrupt();
            } else if (deadline.expired()) {
                stop(
                        new ExceededException(
                                ErrorCode.TIMED_OUT,
                                "the daemon stopped this request after " + Text.duration(limit)));
            } else {
                checkHeap();
            }
        }

        void stop(ExceededException reason) {
            result.completeExceptionally(reason);
            thread.interrupt();
        }
    }
}
