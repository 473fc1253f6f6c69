package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.fs.DirectoryCalls;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.Restorer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Makes sure that a restored cluster can take backups of its own.
record RestoredBackups(
        Clusters clusters, StoreOpener stores, RestorePlan plan, ProgressListener progress) {
    /// Refuses a store that has another cluster's backups under this name. In the state directory,
    /// it chooses another store.
    ManagedSpec withUsableStore(ManagedSpec spec) throws IOException {
        var state = clusters.managerState();
        var address = spec.backup().store().orElse(new StoreAddress.Directory(state.store()));
        if (!belongsToAnotherCluster(address, spec.name())) {
            return spec;
        }
        if (state.isOwnStore(address)) {
            return spec.withStore(new StoreAddress.Directory(state.storeFor(spec.name())));
        }
        throw ErrorCode.STORE_OF_ANOTHER_CLUSTER.error(
                "the new cluster could not take backups: %s/%s has the backups of another cluster, or its signing key is not in the state directory"
                        .formatted(address, spec.name()),
                Remedy.check(
                                "choose another name with --as, or set another backup.store in the"
                                        + " spec for -f")
                        .then(
                                Remedy.check(
                                        "to keep the name after losing the state directory, first"
                                                + " recover it from the escrow"
                                                + " (docs/guide/encryption.md)")));
    }

    /// Returns false for a store that hangs. Opening it then produces the warning.
    private static boolean isMissing(Path store, Path directory) throws IOException {
        try {
            return !DirectoryCalls.in(store).get(() -> Files.isDirectory(directory));
        } catch (OperatorException _) {
            return false;
        }
    }

    private boolean belongsToAnotherCluster(StoreAddress address, String name) throws IOException {
        Optional<Path> directory = address.directory();
        if (directory.isPresent() && isMissing(directory.get(), directory.get().resolve(name))) {
            Path path = directory.get();
            var state = clusters.managerState();
            if (isMissing(path, path)
                    && !path.equals(state.store())
                    && !state.isAssignedStore(path)) {
                progress.warning(
                        "backups of the new cluster will fail until the directory %s exists"
                                .formatted(path));
            }
            return false;
        }
        var key =
                clusters.registry()
                        .inheritedSigner(name, Restorer.origin(plan))
                        .orElseGet(SigningKey::create);
        return ClusterStore.belongsToAnother(stores, address, name, key, progress);
    }

    /// Refuses a spec file that starts a remote repository without a choice of encryption. The
    /// restore of a repository that itself has made no choice is never refused; only the new
    /// cluster's uploads are.
    void checkEncryptionChoice(ManagedSpec spec, boolean sourceIsUndecided, BackupScope scope) {
        List<StoreAddress> undecided = spec.backup().storesWithoutEncryptionChoice();
        if (undecided.isEmpty()) {
            return;
        }
        boolean readsUnencrypted = scope.address().isRemote() && plan.base().encryption().isEmpty();
        if (!sourceIsUndecided && !readsUnencrypted) {
            throw EncryptionGate.refusal(
                    undecided.getFirst(), spec.name(), EncryptionGate.CHOOSE_IN_FILE);
        }
        if (!spec.name().equals(scope.name())) {
            progress.warning(
                    "cluster \"%s\" will upload no backups to %s until its spec says whether to encrypt them"
                            .formatted(spec.name(), undecided.getFirst()));
        }
    }
}
