package dev.quorate.restore.drill;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.EtcdProcesses;
import dev.quorate.manager.state.file.StateDirectory;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/// Where the drills of one cluster take place: a home of its own, apart from that of the manager,
/// so that nothing which they make is mistaken for a cluster. All of it was made by drills, and all
/// of it is removed: what this one made, and what one that was killed left behind.
final class DrillWorkspace implements AutoCloseable {
    private static final Duration END_DEADLINE = Duration.ofSeconds(30);

    private final Path directory;
    private final FileChannel lock;

    private DrillWorkspace(Path directory, FileChannel lock) {
        this.directory = directory;
        this.lock = lock;
    }

    /// Takes the place, and clears it.
    ///
    /// @param home the manager's
    /// @throws OperatorException [Failure.BUSY] while another drill is under way; likewise when the
    ///   home is not ours to write to
    static DrillWorkspace take(StateDirectory home, String cluster)
            throws IOException, InterruptedException {
        var drills = drills(home);
        var lock =
                FileChannel.open(
                        drills.resolve(cluster + ".lock"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE);
        if (!locked(lock)) {
            lock.close();
            throw new OperatorException(
                    Failure.BUSY,
                    ErrorCode.DRILL_IN_PROGRESS,
                    "another drill of cluster %s is under way".formatted(cluster),
                    "Nothing was changed.",
                    "wait for its end: quorate dr status -c " + cluster);
        }
        var place = new DrillWorkspace(drills.resolve(cluster), lock);
        try {
            place.clear();
            return place;
        } catch (Throwable failed) {
            lock.close();
            throw failed;
        }
    }

    /// What another user makes there would keep the daemon of its owner from drills for good.
    private static Path drills(StateDirectory home) throws IOException {
        try (var _ = home.lock()) {
            return home.drills();
        }
    }

    private static boolean locked(FileChannel file) throws IOException {
        try {
            return file.tryLock() != null;
        } catch (OverlappingFileLockException ofThisProcess) {
            return false;
        }
    }

    StateDirectory home() throws IOException {
        return StateDirectory.open(DurableFiles.directory(directory));
    }

    private void clear() throws IOException, InterruptedException {
        if (!new EtcdProcesses(directory).end(END_DEADLINE)) {
            throw new OperatorException(
                    Failure.FAILED,
                    ErrorCode.DRILL_CLEANUP_FAILED,
                    "processes of an earlier drill in %s do not end".formatted(directory),
                    "Nothing else was changed.",
                    "end them, then run the same command again");
        }
        DurableFiles.deleteTree(directory);
    }

    @Override
    public void close() throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            clear();
        } catch (InterruptedException again) {
            interrupted = true;
        } finally {
            lock.close();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        if (Files.exists(directory)) {
            throw new IOException(directory + " could not be removed");
        }
    }
}
