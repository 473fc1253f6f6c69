package dev.quorate.app.backup;

import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/// Creates the pruners of a cluster's stores. No other class does, so every prune is in the
/// cluster's history, and no store loses a backup that is held in the primary one.
///
/// @param user the user that the history names
public record ClusterPruner(StoreOpener stores, Cluster cluster, String user, InstantSource clock) {
    public Pruner of(BackupRepository repository, StoreAddress address, RetentionPolicy policy)
            throws IOException {
        SigningKey key = cluster.pki().signer();
        var pruner =
                new Pruner(repository, repository.log(key.verifyingKey()), key, policy, clock)
                        .reportingTo(removal -> begin(removal, address), address.toString());
        // A removal from another store must not excuse the loss of that backup in this one.
        boolean own = address.id().equals(cluster.backupStore().id());
        return own ? pruner.recordingIn(cluster.state()) : pruner.respecting(this::holdsInPrimary);
    }

    /// A hold may be newer than the last copy.
    private Map<BackupId, RetentionHold> holdsInPrimary(List<Manifest> backups) throws IOException {
        try (var primary = ClusterStore.open(stores, cluster)) {
            return primary.repository().holds().of(backups, cluster.pki().signer().verifyingKey());
        } catch (OperatorException failed) {
            throw failed.withProblem(
                            "cannot prune without the holds in the primary store %s: %s"
                                    .formatted(cluster.backupStore(), failed.problem()))
                    .withUnchanged("Nothing was removed.");
        }
    }

    private Pruner.History.Entry begin(String removal, StoreAddress address) throws IOException {
        String text = "remove %s from %s".formatted(removal, address);
        var event = ClusterEvent.of(clock.instant(), ClusterEvent.BACKUP_PRUNE, text, user);
        cluster.state().append(event);
        return () -> cluster.state().append(event.ended(clock.instant()));
    }
}
