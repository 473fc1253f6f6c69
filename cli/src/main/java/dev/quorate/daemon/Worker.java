package dev.quorate.daemon;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;

/// A thread of the daemon that works for one cluster until it is told to end.
record Worker(String cluster, Thread thread, Runnable ending) {
    private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

    /// @param work names the thread, with the cluster
    /// @param ending asks `loop` to end
    static Worker start(String work, String cluster, Runnable loop, Runnable ending) {
        var thread = Thread.ofVirtual().name(work + "-" + cluster).start(loop);
        return new Worker(cluster, thread, ending);
    }

    static Worker inRounds(String work, String cluster, Duration every, PeriodicTask.Round round) {
        var rounds = new PeriodicTask(every, round);
        return start(work, cluster, rounds, rounds::end);
    }

    /// Asks it to end, and does not wait.
    void end() {
        ending.run();
    }

    /// @param patience after which it is interrupted, and waited for as long again
    void await(Duration patience) throws InterruptedException {
        if (!thread.join(patience)) {
            LOG.atWarn()
                    .addKeyValue("cluster", cluster)
                    .log("{} does not end; interrupted", thread.getName());
            thread.interrupt();
            thread.join(patience);
        }
    }
}
