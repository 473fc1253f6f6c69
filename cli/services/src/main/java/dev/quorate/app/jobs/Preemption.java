package dev.quorate.app.jobs;

import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.Role;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Interrupts the thread that created it when a command requests the cluster's lock. Used for long
/// daemon jobs that can start over.
final class Preemption implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Preemption.class);
    private static final long POLL_MILLIS = 500;

    private final LockManager locks;
    private final Thread worker = Thread.currentThread();
    private final CountDownLatch finished = new CountDownLatch(1);
    private boolean preempted;
    private boolean closed;

    private Preemption(LockManager locks) {
        this.locks = locks;
    }

    static Preemption watch(LockManager locks) {
        var preemption = new Preemption(locks);
        Thread.ofVirtual().name("preemption").start(preemption::poll);
        return preemption;
    }

    private void poll() {
        try {
            while (!finished.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                if (yieldRequested()) {
                    endWork();
                    return;
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /// Interrupts the job unless it has finished, because the thread may then be doing other work.
    private synchronized void endWork() {
        if (!closed) {
            preempted = true;
            worker.interrupt();
        }
    }

    private boolean yieldRequested() {
        try {
            return locks.waiter(Role.VERIFY).isPresent();
        } catch (IOException unreadable) {
            LOG.debug("Cannot check for waiting commands", unreadable);
            return false;
        }
    }

    /// Returns whether a command preempted the job.
    synchronized boolean preempted() {
        return preempted;
    }

    @Override
    public synchronized void close() {
        closed = true;
        finished.countDown();
        if (preempted) {
            var _ = Thread.interrupted();
        }
    }
}
