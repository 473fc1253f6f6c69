package dev.quorate.restore.drill;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Shutdown;
import dev.quorate.manager.host.local.EtcdProcesses;
import dev.quorate.manager.host.local.OomScore;
import dev.quorate.manager.host.local.ScratchAccount;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/// A separate state directory for the drills of one cluster, so that a scratch cluster is never
/// mistaken for a real one. Its contents are removed before and after each drill.
final class DrillWorkspace implements AutoCloseable {
    private static final Duration END_DEADLINE = Duration.ofSeconds(30);

    private final Path directory;
    private final FileChannel lock;

    private DrillWorkspace(Path directory, FileChannel lock) {
        this.directory = directory;
        this.lock = lock;
    }

    /// Locks the workspace and clears it.
    ///
    /// @param managerState the real state directory
    /// @throws OperatorException [Failure#BUSY] if another drill is in progress; also if the state
    ///   directory is not writable
    static DrillWorkspace acquire(ManagerState managerState, String cluster)
            throws IOException, InterruptedException {
        var drills = drills(managerState);
        var lock =
                FileChannel.open(
                        drills.resolve(cluster + ".lock"),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE);
        if (!locked(lock)) {
            lock.close();
            throw ErrorCode.DRILL_IN_PROGRESS.error(
                    "another drill of cluster %s is in progress".formatted(cluster),
                    Remedy.check("wait for the drill to finish, then check its result:")
                            .then(Subcommand.DR_STATUS.on(cluster)));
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

    /// Takes the state directory lock, which checks ownership: files created by another user would
    /// block the daemon's drills permanently.
    private static Path drills(ManagerState managerState) throws IOException {
        try (var _ = managerState.lock()) {
            return managerState.drills();
        }
    }

    private static boolean locked(FileChannel file) throws IOException {
        try {
            return file.tryLock() != null;
        } catch (OverlappingFileLockException ofThisProcess) {
            return false;
        }
    }

    /// Creates the state directory, whose members run unprivileged if this process can change user.
    ManagerState managerState(EtcdBinaries binaries) throws IOException, InterruptedException {
        Path root = DurableFiles.directory(ScratchDirectory.at(directory).named("drill"));
        var account = ScratchAccount.of(binaries, root);
        if (account.isPresent()) {
            account.get().assignTo(root);
        }
        OomScore.raiseForMembersOf(root);
        return ManagerState.open(root);
    }

    private void clear() throws IOException, InterruptedException {
        if (!new EtcdProcesses(directory).killAll(END_DEADLINE)) {
            throw ErrorCode.FAILED.error(
                    "cannot stop the processes of an earlier drill in %s".formatted(directory),
                    "Nothing else was changed.",
                    Remedy.check("kill the processes, then run the same command again"));
        }
        DurableFiles.deleteTree(directory);
    }

    @Override
    public void close() throws IOException {
        // If the shutdown hook has killed the members, the drill has no result.
        Shutdown.blockIfExiting();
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
            throw new IOException("cannot remove " + directory);
        }
    }
}
