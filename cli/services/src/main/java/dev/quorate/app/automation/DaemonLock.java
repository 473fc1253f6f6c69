package dev.quorate.app.automation;

import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;

/// The lock that makes one daemon the active daemon of a state directory.
public final class DaemonLock implements AutoCloseable {
    private final ManagerState directory;
    private final HeldLock lock;
    private final boolean takenOver;

    private DaemonLock(ManagerState directory, HeldLock lock, boolean takenOver) {
        this.directory = directory;
        this.lock = lock;
        this.takenOver = takenOver;
    }

    /// Acquires the lock without waiting.
    ///
    /// @throws dev.quorate.OperatorException with `Failure.BUSY` if another daemon is active
    public static DaemonLock acquire(ManagerState directory) throws IOException {
        if (directory.stateStore().shared()) {
            directory.pruneDaemons();
        }
        var takenOver = directory.daemonLocks().predecessor(Role.LEADER).isPresent();
        return new DaemonLock(
                directory,
                directory
                        .daemonLocks()
                        .takeYielding(Role.LEADER, "daemon run", ClusterReconciler.USER),
                takenOver);
    }

    /// Returns whether the lock was taken from a hung daemon, whose process may still exist.
    public boolean takenOver() {
        return takenOver;
    }

    /// Throws an [dev.quorate.OperatorException] if another daemon has taken over.
    public void check() throws IOException {
        if (!directory.stateStore().shared()) {
            lock.check();
        } else if (holds(directory.daemonLocks(), lock)) {
            // Repeated, because another daemon may have pruned the entry while this one started.
            directory.registerDaemon();
        } else {
            throw LockManager.lockLost();
        }
    }

    /// Checks a lock in a shared store's cache, which costs nothing and works during an outage.
    static boolean holds(LockManager locks, HeldLock lock) throws IOException {
        return locks.holder(Role.LEADER)
                .filter(holder -> holder.epoch() == lock.epoch())
                .filter(holder -> holder.pid() == ProcessHandle.current().pid())
                .isPresent();
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
