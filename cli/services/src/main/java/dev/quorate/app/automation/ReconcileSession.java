package dev.quorate.app.automation;

import dev.quorate.OperatorException;
import dev.quorate.manager.control.ClusterMonitor;

import java.io.IOException;
import java.time.Duration;

/// Monitors and repairs one cluster, one pass at a time. It owns the connections to the members.
public final class ReconcileSession implements AutoCloseable {
    private final ClusterMonitor reconciler;

    ReconcileSession(ClusterMonitor reconciler) {
        this.reconciler = reconciler;
    }

    /// Probes the cluster, makes any safe repair and returns the delay until the next pass.
    public Duration reconcile() throws IOException, InterruptedException {
        return reconciler.round();
    }

    /// Records the error of a failed pass as the daemon's current decision.
    public void recordFailure(OperatorException error) throws IOException {
        reconciler.report(error);
    }

    @Override
    public void close() {
        reconciler.close();
    }
}
