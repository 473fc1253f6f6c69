package dev.quorate.app.automation;

import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StateDirectory;

import java.io.IOException;

/// The lock that makes one daemon the active daemon of a state directory.
public final class DaemonLock implements AutoCloseable {
    private final HeldLock lock;
    private final boolean takenOver;

    private DaemonLock(HeldLock lock, boolean takenOver) {
        this.lock = lock;
        this.takenOver = takenOver;
    }

    /// Acquires the lock without waiting.
    ///
    /// @throws dev.quorate.OperatorException with `Failure.BUSY` if another daemon is active
    public static DaemonLock acquire(StateDirectory directory) throws IOException {
        var takenOver = directory.daemonLocks().predecessor(Role.LEADER).isPresent();
        return new DaemonLock(
                directory
                        .daemonLocks()
                        .takeYielding(Role.LEADER, "daemon run", ClusterReconciler.USER),
                takenOver);
    }

    /// Returns whether the lock was taken from a hung daemon, whose process may still exist.
    public boolean takenOver() {
        return takenOver;
    }

    public long epoch() {
        return lock.epoch();
    }

    /// Throws an [dev.quorate.OperatorException] if another daemon has taken over.
    public void check() throws IOException {
        lock.check();
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
