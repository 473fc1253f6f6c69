package dev.quorate.app.recovery;

import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupHolds;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.RetentionHold.SplitBrain;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Function;

/// Saves the writes of a split brain, and records the operator's decision about them.
public final class SplitBrainService {
    /// How long a backup or another examination may take.
    static final Duration LOCK_TIMEOUT = Duration.ofMinutes(10);

    static final String HOLD_REASON = "the writes of a split brain";

    private final ClusterConnector connector;
    private final StoreOpener stores;
    private final ClusterReconciler.Binaries binaries;
    private final Function<Cluster, InventoryService> inventories;

    public SplitBrainService(
            ClusterConnector connector,
            StoreOpener stores,
            ClusterReconciler.Binaries binaries,
            Function<Cluster, InventoryService> inventories) {
        this.connector = connector;
        this.stores = stores;
        this.binaries = binaries;
        this.inventories = inventories;
    }

    /// Returns what is known now, and changes nothing.
    public ReturnedCopies find(Cluster cluster) throws IOException, InterruptedException {
        if (!(cluster instanceof ManagedCluster managed) || managed.record().inPlace().isEmpty()) {
            return ReturnedCopies.read(cluster.state());
        }
        return ReturnedCopies.read(cluster.state(), cluster.observe(Cluster.PROBE_TIMEOUT));
    }

    /// Runs an [OldDataExamination] if one is due. It does not take the operation lock, so it never
    /// delays a repair or the stop of another old member.
    ///
    /// @return what is known afterward, including the causes of failures
    public ReturnedCopies examine(Cluster cluster, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        if (cluster instanceof ManagedCluster managed && !find(managed).pending().isEmpty()) {
            try (var _ =
                    cluster.lock(
                            Role.VERIFY, "examination of old data", caller.user(), LOCK_TIMEOUT)) {
                new OldDataExamination(
                                this,
                                binaries,
                                inventories.apply(managed),
                                managed,
                                cluster.observe(Cluster.PROBE_TIMEOUT),
                                caller,
                                progress)
                        .run();
            }
        }
        return ReturnedCopies.read(cluster.state());
    }

    /// Ends the reports that the operator has seen. The backups stay held.
    public void accept(Cluster cluster, ReturnedCopies shown, Caller caller)
            throws IOException, InterruptedException {
        for (ReturnedCopies.Saved saved : shown.undecided()) {
            SplitBrain accepted = saved.writes().asAccepted();
            try (BackupScope scope = openStore(cluster)) {
                for (Backup backup : scope.catalog().backups()) {
                    if (backup.complete()
                            && backup.id().toString().equals(saved.backup())
                            && backup.trusted()) {
                        hold(scope, backup, accepted);
                    }
                }
            }
            // The backup may have been deleted outside Quorate.
            ReturnedCopies.update(
                    cluster.state(),
                    known -> known.with(new ReturnedCopies.Saved(saved.backup(), accepted)));
        }
        ReturnedCopies.update(
                cluster.state(),
                known ->
                        known.withSettled(
                                shown.pending().stream()
                                        .map(ReturnedCopies.Pending::copy)
                                        .toList()));
        for (String text : shown.describeOpen()) {
            cluster.state()
                    .append(
                            ClusterEvent.of(
                                    cluster.clock().instant(),
                                    "lineage",
                                    "loss accepted: " + text,
                                    caller.user()));
        }
    }

    /// Records a split brain in the store, and then in the state.
    static void hold(BackupScope scope, Backup backup, SplitBrain writes)
            throws IOException, InterruptedException {
        Cluster cluster = scope.requireOwnership();
        SplitBrain all =
                scope.repository()
                        .holds()
                        .splitBrain(backup.manifest(), scope.requireSigner())
                        .map(earlier -> earlier.and(writes))
                        .orElse(writes);
        // Status reports a secondary store that fails, and the next copy brings the hold.
        var _ =
                new BackupHolds(scope)
                        .recordSplitBrain(
                                backup.manifest(), all, HoldTerms.untilReleased(HOLD_REASON));
        ReturnedCopies.update(
                cluster.state(),
                known -> known.with(new ReturnedCopies.Saved(backup.id().toString(), all)));
    }

    /// Opens the cluster again, because a scope closes its cluster.
    BackupScope openStore(Cluster cluster) throws IOException {
        Cluster own = connector.open(cluster.managerState(), cluster.state());
        try {
            return BackupScope.at(stores, own, StoreChoice.CONFIGURED);
        } catch (IOException | RuntimeException failed) {
            own.close();
            throw failed;
        }
    }
}
