package dev.quorate.app.inventory;

import dev.quorate.OperatorException;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.history.CurrentLineage;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.restore.RestoreRates;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestoreChain;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Lists the backup store of a cluster, and finds the objects that were deleted outside Quorate.
public final class InventoryService {
    private static final Duration BACKUP_LOCK_TIMEOUT = Duration.ofMinutes(5);

    private final StoreOpener stores;
    private final Cluster cluster;

    public InventoryService(StoreOpener stores, Cluster cluster) {
        this.stores = stores;
        this.cluster = cluster;
    }

    /// Lists the store and saves a [RepositorySummary] and a [StoreInventory].
    ///
    /// @throws OperatorException if the store is unreachable
    public StoreInventory scan() throws IOException {
        var inventory = scanOnce();
        if (inventory.loss().isPresent()) {
            // A listing is not atomic, and may have overlapped with pruning.
            inventory = scanOnce();
        }
        inventory.write(cluster.state());
        return inventory;
    }

    private StoreInventory scanOnce() throws IOException {
        var key = cluster.pki().signer().verifyingKey();
        try (var opened = ClusterStore.open(stores, cluster)) {
            var baseline = StoreInventory.Baseline.read(cluster.state(), opened.address().id());
            // Take the time first: objects that are uploaded during the listing may be missing from
            // it.
            var listedAt = cluster.clock().instant();
            var all = StoredHistory.read(opened.repository(), opened.log(cluster), key);
            var own = new HistoryLedger(cluster.state(), opened.address().id());
            own.updateFindings(all, listedAt, cluster.clock());
            recordSplitBrains(opened.repository(), all.backups(), key);
            LatestBackup.update(cluster.state(), all.backups());
            StoredHistory history = own.ownHistory(all);
            var catalog = history.backups();
            var log = history.log();
            var chain = new RestorableCatalog(history).newest();
            // An adopted cluster is restored to a file.
            int members = cluster.spec().desiredMembers().orElse(0);
            var restore =
                    chain.isPresent()
                            ? estimateRestoreTime(chain.get(), opened, members)
                            : Optional.<Duration>empty();
            RepositorySummary.of(
                            history.window(),
                            catalog,
                            log,
                            restore,
                            listedAt,
                            opened.address().id(),
                            all.lineages())
                    .write(cluster.state());

            return baseline.compare(opened.store(), all.backups(), all.log(), listedAt);
        }
    }

    /// Adds the split brains and the decisions that the store has to [ReturnedCopies], and
    /// withdraws the backups that it has lost.
    public void recordSplitBrains(BackupRepository repository, Catalog catalog, VerifyingKey key)
            throws IOException {
        List<Backup> usable =
                catalog.backups().stream()
                        .filter(backup -> backup.complete() && backup.trusted())
                        .toList();
        for (ReturnedCopies.Saved saved : ReturnedCopies.read(cluster.state()).undecided()) {
            if (!catalog.unread().any()
                    && usable.stream()
                            .noneMatch(backup -> backup.id().toString().equals(saved.backup()))) {
                ReturnedCopies.update(cluster.state(), known -> known.without(saved));
            }
        }
        for (Backup backup : usable) {
            Optional<RetentionHold.SplitBrain> writes =
                    backup.held()
                            ? repository.holds().splitBrain(backup.manifest(), key)
                            : Optional.empty();
            if (writes.isPresent()) {
                var saved = new ReturnedCopies.Saved(backup.id().toString(), writes.get());
                ReturnedCopies.update(cluster.state(), known -> known.with(saved));
            }
        }
    }

    /// Estimates the restore time. Returns empty if there are no measurements to base it on.
    private Optional<Duration> estimateRestoreTime(
            RestoreChain chain, ClusterStore from, int members) {
        var estimate =
                RestoreRates.read(cluster.managerState().root())
                        .estimate(chain, from.address().toString(), members);
        return estimate.firstGuess() ? Optional.empty() : Optional.of(estimate.phases().total());
    }

    /// Updates what status shows after a command changed a store. A failure leaves that to the
    /// daemon.
    public void refresh(StoreAddress changed, ProgressListener progress) {
        try (var _ = progress.task("Updating the recovery window")) {
            if (changed.id().equals(cluster.backupStore().id())
                    && RepositorySummary.read(cluster.state()).isPresent()) {
                var _ = scan();
            }
        } catch (OperatorException | IOException failed) {
            progress.warning(
                    "the recovery window in cluster status may be outdated: "
                            + failed.getMessage());
        }
    }

    /// Returns the current lineage if the cluster has or may have lost writes before it.
    public Optional<CurrentLineage> afterLostHistory() throws IOException {
        return HistoryLedger.current(cluster.state())
                .filter(lineage ->
                        lineage.previous().isPresent() || lineage.unverified().isPresent());
    }

    public void acceptLoss(StoreInventory scanned, Optional<CurrentLineage> history, Caller caller)
            throws IOException, InterruptedException {
        if (history.isPresent()) {
            try (var _ =
                    cluster.lock(
                            Role.BACKUP,
                            "backup accept-loss -c " + cluster.name(),
                            caller.user(),
                            BACKUP_LOCK_TIMEOUT)) {
                HistoryLedger.of(cluster).accept(history.get());
            }
        }

        scanned.acceptLoss(cluster.state());
    }
}
