package dev.quorate.manager.state.file;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.Await;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;

/// An exclusive lock between processes, and between the threads of this one, which the file
/// system's lock alone would refuse instead of letting them wait. Ends with the process.
public final class FileLock implements AutoCloseable {
    /// It is held for moments. Whoever keeps it was stopped, as by Ctrl-Z, or its disk hangs.
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final ConcurrentHashMap<Path, ReentrantLock> IN_PROCESS =
            new ConcurrentHashMap<>();

    private final ReentrantLock threads;
    private final FileChannel channel;

    private FileLock(ReentrantLock threads, FileChannel channel) {
        this.threads = threads;
        this.channel = channel;
    }

    /// Waits until the lock is free and takes it.
    ///
    /// @throws OperatorException [Failure#BUSY] when somebody keeps it
    static FileLock of(Path file) throws IOException {
        return of(file, PATIENCE);
    }

    static FileLock of(Path file, Duration patience) throws IOException {
        var threads =
                IN_PROCESS.computeIfAbsent(
                        file.toAbsolutePath().normalize(), _ -> new ReentrantLock());
        await(file, patience, threads::tryLock);
        try {
            return new FileLock(threads, locked(file, patience));
        } catch (IOException | RuntimeException failed) {
            threads.unlock();
            throw failed;
        }
    }

    private static FileChannel locked(Path file, Duration patience) throws IOException {
        var channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            await(file, patience, () -> channel.tryLock() != null);
            return channel;
        } catch (IOException | RuntimeException failed) {
            channel.close();
            throw failed;
        }
    }

    private static void await(Path file, Duration patience, Await.Condition taken)
            throws IOException {
        try {
            if (!Await.until(patience, taken)) {
                throw new OperatorException(
                        Failure.BUSY,
                        ErrorCode.STATE_DIR_BUSY,
                        "another process has held %s for more than %d s"
                                .formatted(file, patience.toSeconds()),
                        "Nothing was changed.",
                        "see which, and let it go on or end it: fuser -v '%s'".formatted(file));
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new OperatorException(
                    Failure.INTERRUPTED,
                    ErrorCode.INTERRUPTED,
                    "interrupted while waiting for " + file,
                    "Nothing was changed.",
                    "run the same command again",
                    interrupted);
        }
    }

    @Override
    public void close() throws IOException {
        try {
            channel.close();
        } finally {
            threads.unlock();
        }
    }
}
