package dev.quorate.manager.host.local;

import dev.quorate.ThreadFailure;
import dev.quorate.Waiting;
import dev.quorate.manager.host.HostFacts;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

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
    private static final Map<Path, Future<HostFacts>> HANGING = new ConcurrentHashMap<>();

    private TimedInspection() {}

    /// @return empty if the inspection times out or an earlier one is still blocked
    static Optional<HostFacts> within(
            Duration deadline, Path dataDir, Callable<HostFacts> inspection)
            throws IOException, InterruptedException {
        if (hangs(dataDir)) {
            return Optional.empty();
        }
        var pending = THREADS.submit(inspection);
        try (var _ = Waiting.on("the disk of " + dataDir)) {
            return Optional.of(pending.get(deadline.toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException _) {
            return Optional.empty();
        } catch (ExecutionException failed) {
            throw ThreadFailure.of(failed);
        } finally {
            if (!pending.isDone()) {
                HANGING.put(dataDir, pending);
            }
        }
    }

    private static boolean hangs(Path dataDir) {
        var before = HANGING.get(dataDir);
        if (before == null || !before.isDone()) {
            return before != null;
        }
        // Its result is stale.
        HANGING.remove(dataDir, before);
        return false;
    }
}
