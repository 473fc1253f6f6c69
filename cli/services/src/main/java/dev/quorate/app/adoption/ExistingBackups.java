package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.adoption.AdoptionPlanner.Trust;
import dev.quorate.app.takeover.InheritedBackups;
import dev.quorate.app.takeover.ManagerTakeover;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.FencedStore;
import dev.quorate.backup.repository.StoreClaims;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.repository.Successions;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/// Reads what a store already has under a cluster's name, and decides whether this state may
/// continue those backups.
public final class ExistingBackups {
    private static final String NOT_REGISTERED = "Nothing was registered.";

    private static final Set<ErrorCode> NOT_OWNER =
            Set.of(ErrorCode.STORE_OF_ANOTHER_CLUSTER, ErrorCode.STORE_DOCUMENT_DAMAGED);

    private final Clusters clusters;
    private final StoreOpener stores;
    private final ManagerTakeover takeovers;

    public ExistingBackups(Clusters clusters, StoreOpener stores, ManagerTakeover takeovers) {
        this.clusters = clusters;
        this.stores = stores;
        this.takeovers = takeovers;
    }

    /// Returns the takeover that the repository needs, if any.
    Optional<InheritedBackups> check(ClusterSpec spec, Trust trust, ProgressListener progress)
            throws IOException, InterruptedException {
        if (spec.backup().store().isEmpty()) {
            return Optional.empty();
        }
        return check(spec.name(), spec.backup().store().get(), trust, progress);
    }

    Optional<InheritedBackups> check(
            String name, StoreAddress address, Trust trust, ProgressListener progress)
            throws IOException, InterruptedException {
        Optional<ClusterRecord> before = clusters.registry().adoptedBefore(name);
        SigningKey key = before.isPresent() ? storedSigner(name) : SigningKey.create();
        try (var _ = progress.task("Checking the backup store");
                BackupStore store = openStore(address)) {
            var repository = BackupRepository.open(store, name);
            VerifyingKey trusted =
                    trust.isEmpty()
                            ? null
                            : InheritedBackups.trusted(repository, trust.fingerprints());
            Optional<InheritedBackups> takeover = Optional.empty();
            String uid = before.map(ClusterRecord::uid).orElse("");
            if (isConfigured(name, address)) {
                // The state then learns whether its key was replaced.
                StoredClusterState state = clusters.managerState().clusterDirectory(name);
                var encryption =
                        EncryptionGate.withoutSpec(address, store, name, key.verifyingKey());
                repository =
                        BackupRepository.open(
                                new FencedStore(
                                        store, state, uid, key.verifyingKey(), true, encryption),
                                name);
            }
            if (trusted == null) {
                requireOwner(repository, uid, key.verifyingKey());
            } else if (!owns(repository, uid, key.verifyingKey())) {
                takeover =
                        Optional.of(
                                takeovers.inherit(name, address, store, trusted, trust.request()));
            }

            return takeover;
        } catch (OperatorException problem) {
            if (problem.code() != ErrorCode.STORE_OF_ANOTHER_CLUSTER) {
                throw problem.withUnchanged(NOT_REGISTERED);
            }
            throw problem.code()
                    .error(
                            "%s/%s already has backups that were not made from this state directory"
                                    .formatted(address, name),
                            NOT_REGISTERED + " The existing backups are unchanged.",
                            renameOrTakeOver(name, address),
                            problem)
                    .as(Failure.REFUSED);
        }
    }

    /// Returns the settings that another manager with the key of a forgotten cluster has published.
    Optional<ClusterSpec> newerSignedSpec(
            String name, StoreAddress address, boolean hasOwnSpec, ProgressListener progress)
            throws IOException {
        StoredClusterState state = clusters.managerState().clusterDirectory(name);
        try (var _ = progress.task("Reading the settings in the backup store");
                BackupStore store = openStore(address)) {
            Optional<StoreClaims.Stored> newest =
                    BackupRepository.open(store, name)
                            .claims(storedSigner(name).verifyingKey(), state.record().uid())
                            .newestSpec();
            if (newest.isEmpty()
                    || (hasOwnSpec
                            && new ClaimState(state)
                                    .recorded()
                                    .admits(newest.get().fencingToken()))) {
                return Optional.empty();
            }
            return InheritedBackups.readSigned(
                    newest.get().spec(), new SpecReader(clusters.managerState().store()));
        } catch (OperatorException problem) {
            throw problem.withUnchanged(NOT_REGISTERED);
        }
    }

    private static boolean owns(BackupRepository repository, String uid, VerifyingKey key)
            throws IOException {
        if (repository.successions().replacement(key).isPresent()) {
            return false;
        }
        try {
            requireOwner(repository, uid, key);
            return true;
        } catch (OperatorException foreign) {
            if (NOT_OWNER.contains(foreign.code())) {
                return false;
            }
            throw foreign;
        }
    }

    /// Fails unless the repository belongs to this cluster, and its key has not been replaced. A
    /// manager with an unknown successor may add backups, but must not adopt the cluster again
    /// without a takeover.
    private static void requireOwner(BackupRepository repository, String uid, VerifyingKey key)
            throws IOException {
        Optional<Successions.Replacement> replaced = repository.successions().replacement(key);
        if (replaced.isPresent()) {
            throw FencedStore.unknownSuccessor(
                    repository.cluster(), /* adopted= */ true, replaced.get().record().text());
        }
        repository.requireOwner(uid, key);
    }

    private boolean isConfigured(String name, StoreAddress address) throws IOException {
        return clusters.registry().adoptedBefore(name).isPresent()
                && clusters.registry()
                        .readableSpec(name)
                        .flatMap(spec -> spec.backup().store())
                        .equals(Optional.of(address));
    }

    SigningKey storedSigner(String name) throws IOException {
        StoredClusterState state = clusters.managerState().clusterDirectory(name);
        return ClusterPki.open(state.pki()).signer();
    }

    private static Remedy renameOrTakeOver(String name, StoreAddress store) {
        Remedy list =
                Subcommand.BACKUP_LIST
                        .on(name)
                        .withAll(store.arguments())
                        .comment("the existing backups");
        return Remedy.check(
                        "use another cluster name or store prefix, or continue these backups with"
                            + " cluster adopt and their recovery kit, or the fingerprint of their"
                            + " signing key")
                .then(list);
    }

    private BackupStore openStore(StoreAddress address) throws IOException {
        if (clusters.managerState().isAssignedStore(address)) {
            Stores.createDirectory(address);
        }
        return stores.open(address);
    }
}
