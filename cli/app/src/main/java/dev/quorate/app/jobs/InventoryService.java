package dev.quorate.app.jobs;

import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.status.CurrentLineage;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.util.Optional;

/// Finds and accepts the loss of objects that were deleted outside Quorate.
public record InventoryService(AppContext app, Cluster cluster) {
    public StoreInventory scan() throws IOException {
        return Jobs.scanNow(app.stateDirectory(), cluster, app.clock());
    }

    /// Updates what status shows after a command changed a store. A failure leaves that to the
    /// daemon.
    public void refresh(StoreAddress changed, ProgressListener progress) {
        try (var _ = progress.task("Updating the recovery window")) {
            if (changed.identity().equals(cluster.backupStore().identity())
                    && RepositorySummary.read(cluster.state()).isPresent()) {
                var _ = scan();
            }
        } catch (OperatorException | IOException failed) {
            progress.note(
                    "warning: the recovery window in cluster status may be outdated: "
                            + failed.getMessage());
        }
    }

    /// Returns the current lineage if the cluster lost the history before it.
    public Optional<CurrentLineage> afterLostHistory() throws IOException {
        return CurrentLineage.read(cluster.state()).filter(lineage -> lineage.lost().isPresent());
    }

    public void acceptLoss(StoreInventory scanned, Optional<CurrentLineage> history)
            throws IOException {
        if (history.isPresent()) {
            history.get().accept(cluster.state());
        }
        scanned.acceptLoss(cluster.state());
    }
}
