package dev.quorate.app.backup;

import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;

import java.io.IOException;
import java.time.InstantSource;

/// Creates the pruners of a cluster's stores. No other class does, so every prune is in the
/// cluster's history.
///
/// @param user the user that the history names
public record ClusterPruner(Cluster cluster, String user, InstantSource clock) {
    public Pruner of(BackupRepository repository, StoreAddress address, RetentionPolicy policy)
            throws IOException {
        SigningKey key = cluster.pki().signer();
        var pruner =
                new Pruner(repository, repository.log(key.verifyingKey()), key, policy, clock)
                        .reportingTo(removal -> begin(removal, address), address.toString());
        // A removal from another store must not excuse the loss of that backup in this one.
        boolean own = address.id().equals(cluster.backupStore().id());
        return own ? pruner.recordingIn(cluster.state()) : pruner;
    }

    private Pruner.History.Entry begin(String removal, StoreAddress address) throws IOException {
        String text = "remove %s from %s".formatted(removal, address);
        var event = ClusterEvent.of(clock.instant(), ClusterEvent.BACKUP_PRUNE, text, user);
        cluster.state().append(event);
        return () -> cluster.state().append(event.ended(clock.instant()));
    }
}
