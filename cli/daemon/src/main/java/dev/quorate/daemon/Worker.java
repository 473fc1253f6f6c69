package dev.quorate.daemon;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;

/// A daemon thread that works for one cluster until it is asked to stop.
record Worker(String cluster, Thread thread, Runnable stopper) {
    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

    /// Starts a thread named after its role and cluster.
    ///
    /// @param stopper asks `loop` to stop
    static Worker start(String role, String cluster, Runnable loop, Runnable stopper) {
        var thread = Thread.ofVirtual().name(role + "-" + cluster).start(loop);
        return new Worker(cluster, thread, stopper);
    }

    static Worker periodic(String role, String cluster, Duration interval, PeriodicTask.Task task) {
        var periodic = new PeriodicTask(interval, task);
        return start(role, cluster, periodic, periodic::stop);
    }

    /// Requests a stop without waiting.
    void stop() {
        stopper.run();
    }

    /// Waits for the thread. After the timeout, interrupts it and waits once more.
    void await(Duration timeout) throws InterruptedException {
        if (!thread.join(timeout)) {
            LOG.atWarn()
                    .addKeyValue("cluster", cluster)
                    .log("{} did not stop in time; interrupting it", thread.getName());
            thread.interrupt();
            thread.join(timeout);
        }
    }
}
