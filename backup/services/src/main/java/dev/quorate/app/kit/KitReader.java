package dev.quorate.app.kit;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.repository.Stores;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.io.UserText;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Relates a recovery kit to this machine and its state.
public final class KitReader {

    private final Clusters clusters;

    public KitReader(Clusters clusters) {
        this.clusters = clusters;
    }

    /// Returns whether the state has the kit's cluster: its signing key is the kit's, or has
    /// replaced that one. The state's store and key are then at least as new as the kit's.
    ///
    /// @param progress is warned if a shared state is unavailable; the answer is then false
    /// @throws OperatorException (refused) if the state's cluster of that name has another key
    public boolean isInState(RecoveryKit kit, ProgressListener progress) throws IOException {
        Optional<StoredClusterState> state;
        try {
            state = clusters.managerState().cluster(kit.cluster());
        } catch (OperatorException failed) {
            if (failed.code() != ErrorCode.STATE_UNAVAILABLE) {
                throw failed;
            }
            progress.warning(
                    "cannot check whether the recovery kit is outdated: " + failed.problem());
            return false;
        }
        if (state.isEmpty()) {
            return false;
        }

        if (hasKeyOf(kit)) {
            return true;
        }
        throw ErrorCode.CLUSTER_EXISTS.error(
                "cluster \"%s\" in %s never had the signing key of the recovery kit: it is another cluster, or this state is older than the kit"
                        .formatted(kit.cluster(), state.get().store().location("")),
                Remedy.check(
                                "to use the kit's cluster, set QUORATE_HOME to an empty directory,"
                                        + " then run the same command again")
                        .or(
                                Subcommand.DR_RECOVER_MANAGER
                                        .with("--recovery-kit", "FILE")
                                        .comment("if this state is outdated")));
    }

    /// Like [#isInState], but returns false if the state's cluster of that name is another one.
    public boolean hasKeyOf(RecoveryKit kit) throws IOException {
        Optional<StoredClusterState> state = clusters.managerState().cluster(kit.cluster());
        if (state.isEmpty()) {
            return false;
        }
        return state.get().openPki().signer().verifyingKey().andPredecessors().stream()
                .anyMatch(key -> key.fingerprint().equals(kit.fingerprint()));
    }

    /// Returns why the kit does not recover the next backup of its cluster, as a clause, or empty
    /// if it does. Requires [#isInState].
    public Optional<String> whyOutdated(RecoveryKit kit) throws IOException {
        ManagerState manager = clusters.managerState();
        StoredClusterState state = manager.clusterDirectory(kit.cluster());
        var spec = manager.spec(state);
        return KitRecord.of(kit).whyOutdated(state, spec, manager.storeOf(spec));
    }

    /// Returns whether a file is a recovery kit, which is also a valid identity file.
    public static boolean isKit(Path file) throws IOException {
        // The reader of identity files reports any other file.
        return Files.isRegularFile(file)
                && Files.isReadable(file)
                && RecoveryKit.find(file).isPresent();
    }

    /// Returns the record of a cluster's kit: from the state, or else of the kit that a command was
    /// given.
    public Optional<KitRecord> recordOf(String cluster, List<RecoveryKit> given)
            throws IOException {
        Optional<StoredClusterState> state = clusters.managerState().cluster(cluster);
        Optional<KitRecord> known =
                state.isPresent() ? KitRecord.read(state.get()) : Optional.empty();
        return known.or(() -> given.stream().findFirst().map(KitRecord::of));
    }

    /// Records that a recovered cluster has this kit, unless its escrow has said so.
    public void recordIfUnknown(RecoveryKit kit) throws IOException {
        passOn(KitRecord.of(kit), kit.cluster());
    }

    /// Gives a cluster without a record the one of its source, so that an outdated or foreign kit
    /// is reported.
    public void passOn(KitRecord kit, String cluster) throws IOException {
        Optional<StoredClusterState> state = clusters.managerState().cluster(cluster);
        if (state.isPresent() && KitRecord.read(state.get()).isEmpty()) {
            KitRecord.file(state.get()).write(kit.withReported(""));
        }
    }

    /// Returns the address with which this machine reaches the kit's store. If the machine lacks
    /// the store's CA file, the kit's copy is saved in the state directory. It stays there, because
    /// the spec of a recovered or restored cluster names it.
    public StoreAddress store(RecoveryKit kit) throws IOException {
        if (kit.storeCa().isEmpty()) {
            return Stores.complete(kit.store());
        }
        byte[] pem = kit.storeCa().get().getBytes(StandardCharsets.UTF_8);
        Path original = kit.store().caFile().orElseThrow();
        if (hasContent(original, pem)) {
            return Stores.complete(kit.store());
        }
        if (Files.isRegularFile(original) && Files.isReadable(original)) {
            // Either file may be the newer one.
            pem =
                    (kit.storeCa().get() + "\n" + KitRecord.readCa(kit.store()))
                            .getBytes(StandardCharsets.UTF_8);
        }

        String digest = HexFormat.of().formatHex(Sha256.newDigest().digest(pem), 0, 8);
        Path copy =
                DurableFiles.directory(clusters.stateRoot())
                        .resolve("store-ca-%s.pem".formatted(digest));
        if (!hasContent(copy, pem)) {
            DurableFiles.replace(copy, pem);
            DurableFiles.giveToOwner(copy);
        }
        return Stores.complete(kit.store().withCaFile(Optional.of(copy)));
    }

    private static boolean hasContent(Path file, byte[] content) throws IOException {
        return Files.isRegularFile(file)
                && Files.isReadable(file)
                && Arrays.equals(UserText.bytes(file), content);
    }
}
