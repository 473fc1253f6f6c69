package dev.quorate.io;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/// An exclusive lock between processes and between the threads of this process. The kernel releases
/// the lock when its process exits.
public final class FileLock implements AutoCloseable {
    /// Locks in the state directory are held for milliseconds, unless the holder is suspended
    /// (Ctrl-Z) or its disk hangs.
    private static final Duration STATE_TIMEOUT = Duration.ofSeconds(30);

    /// POSIX drops a process's lock when any of its descriptors of the file is closed, so threads
    /// must exclude each other before they open the file.
    private static final Map<Path, Semaphore> IN_PROCESS = new ConcurrentHashMap<>();

    private final Semaphore threads;
    private final FileChannel channel;

    private FileLock(Semaphore threads, FileChannel channel) {
        this.threads = threads;
        this.channel = channel;
    }

    /// Acquires a short-lived lock in the state directory.
    ///
    /// @throws OperatorException [Failure#BUSY] after 30 seconds, or [Failure#INTERRUPTED]
    public static FileLock of(Path file) throws IOException {
        return of(file, STATE_TIMEOUT);
    }

    static FileLock of(Path file, Duration timeout) throws IOException {
        try {
            return acquire(file, timeout, () -> {});
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw ErrorCode.INTERRUPTED.error(
                    "interrupted while waiting for the lock " + file,
                    Remedy.check("run the same command again"),
                    interrupted);
        }
    }

    /// Waits until the lock is free and acquires it.
    ///
    /// @param whenBusy runs once, before waiting, if the lock is not free
    /// @throws OperatorException [Failure#BUSY] after the timeout
    public static FileLock acquire(Path file, Duration timeout, Runnable whenBusy)
            throws IOException, InterruptedException {
        var threads =
                IN_PROCESS.computeIfAbsent(
                        file.toAbsolutePath().normalize(), _ -> new Semaphore(1));
        var waited = await(threads::tryAcquire, file, timeout, whenBusy);
        try {
            var channel =
                    FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            try {
                await(() -> channel.tryLock() != null, file, timeout, waited ? () -> {} : whenBusy);
                return new FileLock(threads, channel);
            } catch (IOException | InterruptedException | RuntimeException failed) {
                channel.close();
                throw failed;
            }
        } catch (IOException | InterruptedException | RuntimeException failed) {
            threads.release();
            throw failed;
        }
    }

    /// Returns whether it had to wait.
    private static boolean await(
            Deadline.Condition acquired, Path file, Duration timeout, Runnable whenBusy)
            throws IOException, InterruptedException {
        if (acquired.holds()) {
            return false;
        }
        whenBusy.run();
        if (Deadline.after(timeout).await(acquired)) {
            return true;
        }
        throw ErrorCode.BUSY.error(
                "cannot lock %s: another process has held the lock for more than %s"
                        .formatted(file, Text.duration(timeout)),
                Remedy.shell("fuser -v '%s'".formatted(file))
                        .comment("shows that process; let it finish, or stop it"));
    }

    @Override
    public void close() throws IOException {
        // A second release would let two threads in.
        if (channel.isOpen()) {
            try {
                channel.close();
            } finally {
                threads.release();
            }
        }
    }
}
