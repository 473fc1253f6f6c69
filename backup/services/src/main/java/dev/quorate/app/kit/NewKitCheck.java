package dev.quorate.app.kit;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Decides whether a file that does not exist may become a kit with new keys. Usually, the operator
/// has meant the existing kit, and is in the wrong directory.
///
/// 1. The backups must be outside the state directory, or the kit would recover nothing.
/// 2. Neither the cluster nor its repository may have a kit, unless the operator overrides that.
///
/// @param manager the cluster in this state, if the command continues it
record NewKitCheck(
        RecoveryKits.Request request,
        String cluster,
        Optional<Registered> manager,
        Path stateRoot,
        StoreOpener stores) {

    /// A cluster in this state.
    ///
    /// @param store its store before the command
    record Registered(StoredClusterState state, ClusterSpec spec, StoreAddress store) {
        VerifyingKey key() throws IOException {
            return state.openPki().signer().verifyingKey();
        }
    }

    /// Returns whether the cluster already encrypts for these keys, which are then not new.
    boolean isInUse(RecoveryKit.Keys keys) {
        return manager.isPresent()
                && manager.get().spec().backup().recipients().contains(keys.backupRecipient());
    }

    /// Returns whether the operator has said that the earlier kit is lost.
    boolean isOverridden() {
        return request.lost().isPresent();
    }

    /// Refuses by what the state knows, before the command contacts anything.
    void requireNoKitInState() throws IOException {
        if (isOverridden() || manager.isEmpty()) {
            return;
        }
        StoredClusterState state = manager.get().state();
        Optional<KitRecord> kit = KitRecord.read(state);
        if (kit.isPresent() && kit.get().isOf(state)) {
            throw missing("cluster \"%s\" already has a kit".formatted(cluster), Remedy.NONE);
        }
        if (kit.isEmpty() && inheritedEscrow(manager.get())) {
            throw missing(
                    "the earlier manager of cluster \"%s\" may have written a kit"
                            .formatted(cluster),
                    Remedy.NONE);
        }
    }

    /// A takeover with a new key starts with empty records, so only the escrow hints at a kit.
    private static boolean inheritedEscrow(Registered cluster) throws IOException {
        return !cluster.spec().backup().escrow().isEmpty()
                && !cluster.key().predecessors().isEmpty()
                && new ClaimState(cluster.state()).recorded().claim().replaces(Claim.FIRST);
    }

    /// Refuses by the store that the kit would name. With the override, says which backups the new
    /// kit cannot open.
    void require(StoreAddress store, NoticeListener notices) throws IOException {
        requireOutsideState(store);
        if (isOverridden()) {
            notices.warning(
                    "%s has new keys, and cannot open %s; the earlier kit still opens new backups until you remove its recipients from the spec"
                            .formatted(
                                    request.file(),
                                    encryptedBackups(
                                            manager.map(Registered::store).orElse(store))));
        } else if (hasForeignEscrow(store, notices)) {
            throw missing(
                    "the backups in %s/%s already have a kit or an escrow"
                            .formatted(store, cluster),
                    Remedy.check("for a new cluster, choose another name or store prefix"));
        }
    }

    private void requireOutsideState(StoreAddress store) throws IOException {
        if (store.directory().isEmpty() || !isInState(store.directory().get())) {
            return;
        }
        throw ErrorCode.USAGE.error(
                absence() + ", and a new kit needs a backup store outside the state directory",
                Remedy.check("if the cluster has a kit, copy it to this machine, and pass its path")
                        .or(Remedy.repeat().with("--store", "URL").comment("for a new kit"))
                        .or(
                                Remedy.check(
                                        "for a new kit, set backup.store in the spec, and pass the"
                                                + " spec with -f")));
    }

    private boolean isInState(Path directory) throws IOException {
        if (Files.exists(directory) && Files.exists(stateRoot)) {
            return directory.toRealPath().startsWith(stateRoot.toRealPath());
        }
        return directory.normalize().startsWith(stateRoot.toAbsolutePath().normalize());
    }

    /// Returns whether another state has written an escrow. Only its kit could open it, and tell
    /// whether there is one.
    private boolean hasForeignEscrow(StoreAddress address, NoticeListener notices) {
        try (BackupStore store = stores.open(address)) {
            var repository = BackupRepository.open(store, cluster);
            if (!repository.escrow().exists()) {
                return false;
            }
            Optional<VerifyingKey> signer = repository.namedSigner();
            return manager.isEmpty()
                    || (signer.isPresent()
                            && !manager.get().key().andPredecessors().contains(signer.get()));
        } catch (IOException | OperatorException failed) {
            // A command that needs the store refuses it. The others must work without it.
            if (manager.isEmpty()) {
                notices.warning(
                        "cannot check whether the backups already have a kit: " + problem(failed));
            }
            return false;
        }
    }

    /// Names the backups that only the earlier keys open.
    private String encryptedBackups(StoreAddress address) {
        String all = "any backup or archived change that was encrypted until now";
        Catalog catalog;
        try (BackupStore store = stores.open(address)) {
            catalog = BackupRepository.open(store, cluster).catalog();
        } catch (IOException | OperatorException failed) {
            return "%s; cannot list them: %s".formatted(all, problem(failed));
        }
        List<BackupId> encrypted =
                catalog.backups().stream()
                        .filter(backup -> backup.manifest().encryption().isPresent())
                        .map(Backup::id)
                        .sorted()
                        .toList();
        if (encrypted.isEmpty() || catalog.unread().any()) {
            return all;
        }
        String range = encrypted.getFirst().toString();
        if (encrypted.size() > 1) {
            range += " to " + encrypted.getLast();
        }
        return "%s (%s), or the changes that were archived until now"
                .formatted(Text.count(encrypted.size(), "encrypted backup"), range);
    }

    private static String problem(Exception failed) {
        return failed instanceof OperatorException known ? known.problem() : ErrorText.of(failed);
    }

    /// Says why the file is no kit yet. An interrupted command may have begun it.
    private String absence() {
        Path file = request.file();
        return "the recovery kit %s %s"
                .formatted(file, Files.exists(file) ? "is unfinished" : "does not exist");
    }

    private OperatorException missing(String existing, Remedy alternative) {
        Remedy replace =
                Remedy.repeat()
                        .overriding(SafetyCheck.LOST_KIT)
                        .comment("if the kit is lost; a new kit cannot open the existing backups");
        return ErrorCode.CREDENTIALS_INVALID.error(
                absence() + ", and " + existing,
                RecoveryKit.COPY_THE_KIT.or(alternative).or(replace));
    }
}
