package dev.quorate.manager.host.local;

import dev.quorate.ThreadFailure;
import dev.quorate.Waiting;
import dev.quorate.manager.host.HostFacts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/// Runs host inspections with a deadline. A hanging disk blocks its readers uninterruptibly.
///
/// It uses pooled platform threads, because a virtual thread that blocks on a file also blocks its
/// carrier. They are daemon threads, so that a hanging disk cannot prevent exit.
final class TimedInspection {
    private static final ExecutorService THREADS =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().daemon().name("host-inspect-", 0).factory());

    /// Inspections that timed out, by data directory. The map is static so that reopening a cluster
    /// does not block another thread on the same disk.
    private static final Map<Path, Inspection> HANGING = new ConcurrentHashMap<>();

    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);

    /// @param worker empty until the inspection has begun
    private record Inspection(Future<HostFacts> result, AtomicReference<Optional<Worker>> worker) {}

    /// @param status the kernel's status file of the thread
    private record Worker(Thread thread, Path status) {
        static Optional<Worker> current() {
            try {
                return Optional.of(
                        new Worker(
                                Thread.currentThread(),
                                Path.of("/proc/thread-self/status").toRealPath()));
            } catch (IOException _) {
                return Optional.empty();
            }
        }

        /// Returns the count of the thread's sleeps, if it now sleeps in a file operation. A thread
        /// that waits for a processor has the state R.
        Optional<String> sleepInFileOperation() {
            StackTraceElement[] stack = thread.getStackTrace();
            if (stack.length == 0
                    || !stack[0].isNativeMethod()
                    || !stack[0].getClassName().matches("(sun\\.nio|java\\.io)\\..*")) {
                return Optional.empty();
            }
            try {
                List<String> lines = Files.readAllLines(status);
                if (lines.stream().noneMatch(line -> line.matches("State:\\s[DS].*"))) {
                    return Optional.empty();
                }
                return lines.stream()
                        .filter(line -> line.startsWith("voluntary_ctxt_switches"))
                        .findFirst();
            } catch (IOException _) {
                return Optional.empty();
            }
        }
    }

    private TimedInspection() {}

    /// @return empty if the inspection times out or an earlier one is still blocked
    static Optional<HostFacts> within(
            Duration deadline, Path dataDir, Callable<HostFacts> inspection)
            throws IOException, InterruptedException {
        if (hangs(dataDir)) {
            return Optional.empty();
        }
        var worker = new AtomicReference<Optional<Worker>>(Optional.empty());
        Future<HostFacts> pending =
                THREADS.submit(() -> {
                    worker.set(Worker.current());
                    return inspection.call();
                });
        try (var _ = Waiting.on("the disk of " + dataDir)) {
            return Optional.of(pending.get(deadline.toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException _) {
            return Optional.empty();
        } catch (ExecutionException failed) {
            throw ThreadFailure.of(failed);
        } finally {
            if (!pending.isDone()) {
                HANGING.put(dataDir, new Inspection(pending, worker));
            }
        }
    }

    /// Returns whether the inspection that timed out sleeps in one file operation without waking
    /// up.
    static boolean waitsForDisk(Path dataDir) throws InterruptedException {
        Inspection late = HANGING.get(dataDir);
        if (late == null || late.result().isDone()) {
            return false;
        }
        Optional<Worker> worker = Objects.requireNonNull(late.worker().get());
        Optional<String> before = worker.flatMap(Worker::sleepInFileOperation);
        if (before.isEmpty()) {
            return false;
        }
        try {
            var _ = late.result().get(SAMPLE_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
            return false;
        } catch (ExecutionException _) {
            return false;
        } catch (TimeoutException _) {
            return before.equals(worker.flatMap(Worker::sleepInFileOperation));
        }
    }

    private static boolean hangs(Path dataDir) {
        var before = HANGING.get(dataDir);
        if (before == null || !before.result().isDone()) {
            return before != null;
        }
        // Its result is stale.
        HANGING.remove(dataDir, before);
        return false;
    }
}
