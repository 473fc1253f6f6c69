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
    private static final long LOOK_MILLIS = 500;

    private final LockManager holds;
    private final Thread working = Thread.currentThread();
    private final CountDownLatch finished = new CountDownLatch(1);
    private boolean asked;
    private boolean ended;

    private Preemption(LockManager holds) {
        this.holds = holds;
    }

    static Preemption over(LockManager holds) {
        var giving = new Preemption(holds);
        Thread.ofVirtual().name("preemption").start(giving::look);
        return giving;
    }

    private void look() {
        try {
            while (!finished.await(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
                if (claimed()) {
                    endWork();
                    return;
                }
            }
        } catch (InterruptedException told) {
            Thread.currentThread().interrupt();
        }
    }

    /// Interrupts the job unless it has finished, because the thread may then be doing other work.
    private synchronized void endWork() {
        if (!ended) {
            asked = true;
            working.interrupt();
        }
    }

    private boolean claimed() {
        try {
            return holds.claimant(Role.REVIEW).isPresent();
        } catch (IOException unreadable) {
            LOG.debug("Cannot check for waiting commands", unreadable);
            return false;
        }
    }

    /// Returns whether a command preempted the job.
    synchronized boolean asked() {
        return asked;
    }

    @Override
    public synchronized void close() {
        ended = true;
        finished.countDown();
        if (asked) {
            var _ = Thread.interrupted();
        }
    }
}
