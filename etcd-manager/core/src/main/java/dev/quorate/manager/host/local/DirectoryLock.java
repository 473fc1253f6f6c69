package dev.quorate.manager.host.local;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.util.List;

/// The lock on a data directory. A member's etcd holds it while running. The manager takes it while
/// moving data, so that a start guard that has already checked the directory cannot start etcd on
/// the remainder.
///
/// Java uses `fcntl` locks, but a shell can take and pass on only `flock` locks. A `flock` process
/// therefore holds the lock until its input ends, which happens when this object is closed or the
/// manager dies.
final class DirectoryLock implements AutoCloseable {
    /// A killed etcd releases the lock last, after it has freed its memory.
    private static final String WAIT_SECONDS = "2";

    private final Process holder;

    private DirectoryLock(Process holder) {
        this.holder = holder;
    }

    /// @throws OperatorException if the member is running or starting, or another process is moving
    ///   its data
    static DirectoryLock take(MemberPaths paths, String action) throws IOException {
        Files.createDirectories(paths.parent());
        try {
            Files.createFile(paths.lock(), DurableFiles.OWNER_FILE);
        } catch (FileAlreadyExistsException _) {
            // The lock file is never deleted, because that would allow two holders.
        }
        var command = List.of("flock", "-w", WAIT_SECONDS, "-x", paths.lock().toString(), "cat");
        // The lock must last as long as any thread can move data. The holder exits with its input.
        var holder =
                ChildProcesses.startDetached(
                        new ProcessBuilder(command).redirectError(Redirect.DISCARD));
        var lock = new DirectoryLock(holder);
        if (lock.isHeld()) {
            return lock;
        }
        lock.close();
        throw ErrorCode.DATA_IN_USE.error(
                "cannot %s: %s is in use by another process".formatted(action, paths.dataDir()),
                "Nothing was moved.",
                MemberRecordFile.stopCommand(paths)
                        .orElse(Remedy.check("wait for the process to exit, or stop it"))
                        .then(
                                Remedy.shell("fuser -v '%s'".formatted(paths.lock()))
                                        .comment("shows the process that holds the lock")));
    }

    /// Returns whether the helper process holds the lock. `cat` runs only once the lock is held, so
    /// an echo confirms the lock.
    private boolean isHeld() throws IOException {
        try {
            holder.getOutputStream().write('\n');
            holder.getOutputStream().flush();
        } catch (IOException _) {
            return false;
        }
        return holder.getInputStream().read() == '\n';
    }

    @Override
    public void close() throws IOException {
        try (var _ = holder.getInputStream()) {
            holder.getOutputStream().close();
        } catch (IOException _) {
            // The holder has already exited and released the lock.
        }
        // The lock is free only after the holder exits, so wait uninterruptibly.
        holder.onExit().join();
    }
}
