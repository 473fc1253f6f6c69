package dev.quorate.app.jobs;

import dev.quorate.app.AppContext;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;

/// Finds and accepts the loss of objects that were deleted outside Quorate.
public record InventoryService(AppContext app, Cluster cluster) {
    public StoreInventory scan() throws IOException {
        return Jobs.scanNow(app.stateDirectory(), cluster, app.clock());
    }

    public void acceptLoss(StoreInventory scanned) throws IOException {
        scanned.acceptLoss(cluster.state());
    }
}
