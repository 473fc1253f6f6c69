package dev.quorate.app.kit;

import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Optional;

/// The public facts of the last recovery kit that was written for a cluster. It has neither the
/// kit's path nor a secret. The escrow includes it, so a recovered manager has it too.
///
/// @param store see [StoreAddress#id]
/// @param reported why the kit is outdated, if a command has said so already; otherwise empty
public record KitRecord(
        int format,
        String fingerprint,
        String store,
        String backupRecipient,
        String escrowRecipient,
        String reported) {

    static KitRecord of(RecoveryKit kit) {
        return new KitRecord(
                1,
                kit.fingerprint(),
                kit.store().id(),
                kit.keys().backupRecipient(),
                kit.keys().escrowRecipient(),
                "");
    }

    /// Returns empty if no kit was written for the cluster.
    public static Optional<KitRecord> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid();
    }

    static StateRecord<KitRecord> file(StoredClusterState state) {
        return new StateRecord<>(
                state.store(), state.key(StoredClusterState.RECOVERY_KIT), KitRecord.class);
    }

    /// Returns why the kit does not recover the cluster's next backup, as a clause, or empty if it
    /// does. Does not contact the store.
    public Optional<String> whyOutdated(Cluster cluster) throws IOException {
        return whyOutdated(cluster.state(), cluster.spec(), cluster.backupStore());
    }

    Optional<String> whyOutdated(StoredClusterState state, ClusterSpec spec, StoreAddress current)
            throws IOException {
        var reasons = new ArrayList<String>();
        String signer = state.openPki().signer().verifyingKey().fingerprint();
        if (!signer.equals(fingerprint)) {
            reasons.add("the signing key is now " + signer);
        }
        if (!current.id().equals(store) && !Stores.complete(current).id().equals(store)) {
            reasons.add("the backup store is now " + current.id());
        }
        if (!spec.backup().recipients().contains(backupRecipient)) {
            reasons.add("new backups are not encrypted for it");
        }
        if (!spec.backup().escrow().contains(escrowRecipient)) {
            reasons.add("the escrow is not encrypted for it");
        }
        return reasons.isEmpty() ? Optional.empty() : Optional.of(String.join(", and ", reasons));
    }

    KitRecord withReported(String reason) {
        return new KitRecord(format, fingerprint, store, backupRecipient, escrowRecipient, reason);
    }
}
