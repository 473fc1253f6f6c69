package dev.quorate.manager.control;

import dev.quorate.OperatorException;

import java.io.IOException;
import java.time.Duration;

/// Watches one cluster on behalf of the daemon, one round at a time.
public interface ClusterMonitor extends AutoCloseable {

    /// Observes the cluster once and acts on the result.
    ///
    /// @return the delay before the next round
    Duration round() throws IOException, InterruptedException;

    /// Records an error that aborted a round.
    void report(OperatorException problem) throws IOException;

    /// Closes the connections to the members.
    @Override
    void close();
}
