package dev.quorate.manager.host.local;

import dev.quorate.ThreadFailure;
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

/// Looks at disks that may hang: such a disk holds whoever reads it, beyond any interrupt.
///
/// The threads are platform threads, since a virtual one that hangs in a file takes the thread that
/// carries it from all others, and daemons, since no process is to wait for a disk at its end.
/// Between looks they are used again.
final class TimedInspection {
    private static final ExecutorService THREADS =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().daemon().name("host-look-", 0).factory());

    /// What was given up waiting for, by data directory: of the whole process, so that who opens a
    /// cluster anew does not send another thread after the first.
    private static final Map<Path, Future<HostFacts>> HANGING = new ConcurrentHashMap<>();

    private TimedInspection() {}

    /// @return empty when it takes longer, or when an earlier look has not come back yet
    static Optional<HostFacts> within(Duration deadline, Path dataDir, Callable<HostFacts> look)
            throws IOException, InterruptedException {
        if (hangs(dataDir)) {
            return Optional.empty();
        }
        var looking = THREADS.submit(look);
        try {
            return Optional.of(looking.get(deadline.toNanos(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException _) {
            return Optional.empty();
        } catch (ExecutionException failed) {
            throw ThreadFailure.of(failed);
        } finally {
            if (!looking.isDone()) {
                HANGING.put(dataDir, looking);
            }
        }
    }

    private static boolean hangs(Path dataDir) {
        var before = HANGING.get(dataDir);
        if (before == null || !before.isDone()) {
            return before != null;
        }
        // What it saw is old by now.
        HANGING.remove(dataDir, before);
        return false;
    }
}
