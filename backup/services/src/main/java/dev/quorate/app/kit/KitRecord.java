package dev.quorate.app.kit;

import dev.quorate.Remedy;
import dev.quorate.backup.repository.Stores;
import dev.quorate.io.Sha256;
import dev.quorate.io.UserText;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Optional;

/// The public facts of the last recovery kit that was written for a cluster. It has neither the
/// kit's path nor a secret. The escrow includes it, so a recovered manager has it too.
///
/// @param store see [StoreAddress#id]
/// @param access a digest of the store's other settings, and of its CA
/// @param reported why the kit is outdated, if a command has said so already; otherwise empty
public record KitRecord(
        int format,
        String fingerprint,
        String store,
        String access,
        String backupRecipient,
        String escrowRecipient,
        String reported) {

    static KitRecord of(RecoveryKit kit) {
        return new KitRecord(
                1,
                kit.fingerprint(),
                kit.store().id(),
                access(kit.store(), kit.storeCa().orElse("")),
                kit.keys().backupRecipient(),
                kit.keys().escrowRecipient(),
                "");
    }

    /// Leaves out the path of the CA file and the profile, which differ between machines.
    private static String access(StoreAddress store, String ca) {
        String text = store.accessSettings() + " " + ca.strip();
        return HexFormat.of()
                .formatHex(Sha256.newDigest().digest(text.getBytes(StandardCharsets.UTF_8)));
    }

    /// Returns the content of a store's CA file, or an empty string if it has none.
    static String readCa(StoreAddress store) throws IOException {
        Optional<Path> file = store.caFile();
        if (file.isEmpty()) {
            return "";
        }
        return new String(UserText.bytes(file.get()), StandardCharsets.ISO_8859_1);
    }

    /// Returns true for an unreadable CA file too, because every use of the store reports that.
    ///
    /// Only the spec can require the path style. Otherwise it comes from an AWS profile, and the
    /// kit's writer may have had another profile than this process.
    ///
    /// @param current the spec's address, with or without the settings of this environment
    boolean reaches(StoreAddress current, StoreAddress ofSpec) {
        boolean needsPathStyle = ofSpec.equals(ofSpec.withPathStyle(true));
        try {
            String ca = readCa(current);
            return access.equals(access(current.withPathStyle(true), ca))
                    || access.equals(access(current.withPathStyle(needsPathStyle), ca));
        } catch (IOException _) {
            return true;
        }
    }

    /// Returns false for the record that a restored cluster with a new key has inherited.
    boolean isOf(StoredClusterState state) throws IOException {
        return state.openPki().signer().verifyingKey().andPredecessors().stream()
                .anyMatch(key -> key.fingerprint().equals(fingerprint));
    }

    /// Returns the command that gives the cluster a current kit.
    public Remedy remedy(StoredClusterState state) throws IOException {
        return isOf(state) ? RecoveryKits.refresh(state.name()) : RecoveryKits.issue(state.name());
    }

    /// Why a kit is outdated, as a clause, and the command that gives the cluster a current one.
    public record Outdated(String reason, Remedy remedy) {}

    /// Returns empty if the cluster's kit is current, or if it has none. Does not contact the
    /// store.
    public static Optional<Outdated> findOutdated(StoredClusterState state, ClusterSpec spec)
            throws IOException {
        Optional<KitRecord> kit = read(state);
        if (kit.isEmpty()) {
            return Optional.empty();
        }
        Optional<String> reason = kit.get().whyOutdated(state, spec, state.backupStore(spec));
        if (reason.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Outdated(reason.get(), kit.get().remedy(state)));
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
        if (!isOf(state)) {
            return Optional.of("it recovers only the cluster that this one was restored from");
        }
        var reasons = new ArrayList<String>();
        String signer = state.openPki().signer().verifyingKey().fingerprint();
        if (!signer.equals(fingerprint)) {
            reasons.add("the signing key is now " + signer);
        }
        if (!current.id().equals(store) && !Stores.complete(current).id().equals(store)) {
            reasons.add("the backup store is now " + current.id());
        } else if (!reaches(current, current) && !reaches(Stores.complete(current), current)) {
            reasons.add("the CA or the settings of the backup store have changed");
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
        return new KitRecord(
                format, fingerprint, store, access, backupRecipient, escrowRecipient, reason);
    }
}
