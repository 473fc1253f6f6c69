package dev.quorate.app.cluster;

import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;

/// Checks that no other manager has taken over a cluster. `ClaimService` asks the backup store.
public interface ClaimCheck {
    /// @throws dev.quorate.OperatorException if this manager was replaced, or its state is outdated
    void requireCurrent(Cluster cluster, ProgressListener progress)
            throws IOException, InterruptedException;
}
