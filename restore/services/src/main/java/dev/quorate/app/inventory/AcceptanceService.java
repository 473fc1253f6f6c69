package dev.quorate.app.inventory;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.ClusterEvent;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Signs in the configured store that an operator has accepted a loss, so that all machines agree.
public final class AcceptanceService {
    private final StoreOpener stores;
    private final Cluster cluster;
    private final InventoryService inventory;

    public AcceptanceService(StoreOpener stores, Cluster cluster, InventoryService inventory) {
        this.stores = stores;
        this.cluster = cluster;
        this.inventory = inventory;
    }

    /// Returns the gaps and mismatches that `backup status` reports as problems.
    public List<Gap> openGaps() throws IOException {
        return history().openGaps(cluster.clock().instant());
    }

    /// Returns the newest backup if only the lack of an acceptance keeps it from being selected.
    public Optional<Backup> awaitingAcceptance() throws IOException {
        return history().backups().awaitingAcceptance();
    }

    /// A history that the cluster has lost.
    ///
    /// @param end its last point, as an argument for `--to-revision` if the store has it
    /// @param newest the backup whose acceptance gives it up
    public record Lost(String end, Backup newest) {}

    /// Returns the history that the cluster no longer has, if any.
    public Optional<Lost> lostHistory() throws IOException {
        StoredHistory history = history();
        Optional<Backup> newest =
                history.backups().awaitingAcceptance().filter(Backup::lostHistory);
        String end =
                history.window()
                        .latest()
                        .map(range -> range.lineage() + "@" + range.last())
                        .orElse("its last backup, which is not in this store");
        return newest.map(backup -> new Lost(end, backup));
    }

    private StoredHistory history() throws IOException {
        try (var opened = ClusterStore.open(stores, cluster)) {
            return Branches.of(
                            StoredHistory.read(
                                    opened.repository(),
                                    opened.log(cluster),
                                    cluster.pki().signer().verifyingKey()))
                    .main();
        }
    }

    /// Stops reporting the gaps. Restores still refuse their revisions.
    public void acceptGaps(List<Gap> gaps, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        if (gaps.isEmpty()) {
            return;
        }
        try (var opened = ClusterStore.open(stores, cluster)) {
            for (Gap gap : gaps) {
                opened.log(cluster).accept(gap, cluster.clock().instant(), cluster.pki().signer());
                journal(
                        "the loss of revisions %d to %d was accepted"
                                .formatted(gap.first(), gap.last()),
                        caller);
            }
        } catch (OperatorException failed) {
            throw failed.withUnchanged(
                    "Some gaps are not accepted yet. Any other loss is accepted.");
        }
        refreshStatus(progress);
    }

    /// Returns the backup with this ID or ID prefix.
    ///
    /// @throws OperatorException [ErrorCode#UNSAFE] if it would be unusable even once it is
    ///   accepted
    public Backup findAcceptable(String id) throws IOException {
        Backup backup;
        try (var opened = ClusterStore.open(stores, cluster)) {
            backup = opened.repository().catalog().find(id);
        }
        if (!backup.canBeBase()) {
            String cause =
                    backup.suspicions().stream()
                            .filter(Suspicion::disputes)
                            .map(Suspicion::message)
                            .findFirst()
                            .orElse("it is corrupt, imported, or not signed by this cluster's key");
            throw ErrorCode.UNSAFE.error(
                    "cannot accept backup %s, because only a key count or a lost history can be accepted: %s"
                            .formatted(backup.id(), cause),
                    Subcommand.BACKUP_SHOW.on(cluster.name()).with(backup.id()));
        }
        return backup;
    }

    /// Makes a backup selectable, and thereby the one whose key count later backups are compared
    /// with.
    public void accept(Backup backup, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var opened = ClusterStore.open(stores, cluster)) {
            var acceptance =
                    Suspicion.Acceptance.of(
                            backup.manifest(), caller.user(), cluster.clock().instant());
            opened.repository().record(acceptance, cluster.pki().signer());
            LatestBackup.update(cluster.state(), opened.repository().catalog());
        }
        if (backup.lostHistory()) {
            journal(
                    "the loss of the history before backup %s was accepted".formatted(backup.id()),
                    caller);
            // Status reports the loss until the next listing.
            var _ = inventory.scan();
        } else {
            journal("the key count of backup %s was accepted".formatted(backup.id()), caller);
            refreshStatus(progress);
        }
    }

    private void journal(String message, Caller caller) throws IOException {
        cluster.state()
                .append(
                        ClusterEvent.of(
                                cluster.clock().instant(),
                                "accepted-loss",
                                message,
                                caller.user()));
    }

    private void refreshStatus(ProgressListener progress) throws IOException {
        inventory.refresh(cluster.backupStore(), progress);
    }
}
