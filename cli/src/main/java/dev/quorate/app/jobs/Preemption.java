package dev.quorate.app.jobs;

import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.Role;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Interrupts long work of the daemon, on the thread that opens this, when a command asks for the
/// cluster. For work that has to begin anew afterwards.
final class Preemption implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Preemption.class);
    private static final long LOOK_MILLIS = 500;

    private final LockManager holds;
    private final Thread working = Thread.currentThread();
    private final CountDownLatch over = new CountDownLatch(1);
    private boolean asked;
    private boolean ended;

    private Preemption(LockManager holds) {
        this.holds = holds;
    }

    static Preemption over(LockManager holds) {
        var giving = new Preemption(holds);
        Thread.ofVirtual().name("giving-way").start(giving::look);
        return giving;
    }

    private void look() {
        try {
            while (!over.await(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
                if (claimed()) {
                    endWork();
                    return;
                }
            }
        } catch (InterruptedException told) {
            Thread.currentThread().interrupt();
        }
    }

    /// Never after the work's own end: the thread has another use then.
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
            LOG.debug("who asks for the cluster cannot be read", unreadable);
            return false;
        }
    }

    /// Whether a command asked for it.
    synchronized boolean asked() {
        return asked;
    }

    @Override
    public synchronized void close() {
        ended = true;
        over.countDown();
        if (asked) {
            var _ = Thread.interrupted();
        }
    }
}
