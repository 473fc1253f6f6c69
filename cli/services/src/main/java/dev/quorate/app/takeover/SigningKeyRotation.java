package dev.quorate.app.takeover;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.ClaimService;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.RecoveryCommand;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.cluster.IncompleteLifecycle;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EndorsementScan;
import dev.quorate.backup.repository.Successions;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.CurrentSigner;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.StoreInventory;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Replaces the key that signs a cluster's backups. It changes no member, and deletes nothing from
/// a store.
///
/// 1. Take the backup and verification locks. The archiver keeps new segments in its spool; see
///    [CurrentSigner].
/// 2. Scan both stores, and create a key that endorses their objects; see [SuccessorKey].
/// 3. Store the list of endorsements. It has no effect yet, because no reader trusts the new key.
/// 4. Replace the key in the state. **This is the point of no return.** A daemon restarts its
///    archiver.
/// 5. After a leak, record the excluded revisions as a gap, so that they are not reported as
///    deleted.
/// 6. Record in the stores that the earlier keys are replaced. Each backup adds missing records
///    too.
/// 7. Take a backup, which also signs `cluster.json`, the escrow and the control plane files again.
///
/// A run after an interruption starts over with another key, which is correct after every step.
public final class SigningKeyRotation {
    private static final String UNCHANGED = "The key and the backups are unchanged.";
    private static final String EXCLUDED = "excluded after a leak of the signing key";

    /// A running daemon may take a base snapshot as soon as the key has changed.
    private static final Duration BACKUP_LOCK_TIMEOUT = Duration.ofMinutes(30);

    private final Repositories repositories;
    private final InstantSource clock;
    private final StoreOpener stores;
    private final ClaimService claims;
    private final Function<BackupScope, BackupService> backups;
    private final Function<Cluster, InventoryService> inventories;

    public SigningKeyRotation(
            Repositories repositories,
            InstantSource clock,
            StoreOpener stores,
            ClaimService claims,
            Function<BackupScope, BackupService> backups,
            Function<Cluster, InventoryService> inventories) {
        this.repositories = repositories;
        this.clock = clock;
        this.stores = stores;
        this.claims = claims;
        this.backups = backups;
        this.inventories = inventories;
    }

    /// @param leakedSince objects that a store has received since then are not endorsed
    /// @param omitUnreadable whether to continue without the objects that cannot be read
    public record Request(Optional<Instant> leakedSince, boolean omitUnreadable) {}

    /// The effect that a rotation would have now.
    ///
    /// @param replacedSigner the fingerprint of the current key
    public record Plan(
            String cluster,
            String replacedSigner,
            @JsonUnwrapped EndorsementScan.Summary objects,
            List<String> warnings) {}

    /// A completed rotation.
    ///
    /// @param signer the fingerprint of the new key
    /// @param backup the ID of the first backup under the new key, if one was taken
    public record Rotated(
            @JsonUnwrapped Plan done,
            String signer,
            RecoveryCommand recoveryCommand,
            Optional<BackupId> backup) {}

    /// Scans the stores, and changes nothing.
    public Plan plan(Cluster cluster, Request request, ProgressListener progress)
            throws IOException, InterruptedException {
        return describe(cluster, checkedSuccessor(cluster, request, progress));
    }

    /// Rotates the key. It scans again, because the daemon has kept writing since the plan.
    public Rotated rotate(
            Cluster cluster,
            Request request,
            Duration lockTimeout,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        String command = "certs rotate-signing-key -c " + cluster.name();
        Plan done;
        try (var _ =
                        progress.interruptible(
                                "The key may have changed. Run the same command again.");
                var _ = cluster.lock(Role.OPERATION, command, caller.user(), lockTimeout);
                var _ = cluster.lock(Role.VERIFY, command, caller.user(), lockTimeout);
                HeldLock lock =
                        CurrentSigner.lockForRotation(cluster, caller.user(), lockTimeout)) {
            SuccessorKey successor = checkedSuccessor(cluster, request, progress);
            done = describe(cluster, successor);
            SigningKey key = install(cluster, successor, lock, caller, progress);
            try {
                if (request.leakedSince().isPresent()) {
                    recordExclusion(cluster, key);
                }
                successor.write(repository -> repository.successions().publish(key), progress);
            } catch (IOException | OperatorException failed) {
                throw unfinished(failed);
            }
        }
        return result(cluster, done, backUp(cluster, caller, progress));
    }

    /// Takes the stores back from an unknown successor or a forged record. The new key replaces the
    /// successor's key too, and endorses only what this state trusts.
    ///
    /// The caller holds the operation lock. No member is contacted, and no backup is taken. Stores
    /// that the caller has opened before still have the old key.
    ///
    /// @param request only its time of the leak counts
    public Rotated takeOver(
            Cluster cluster,
            Request request,
            Duration lockTimeout,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        requireKeyInState(cluster);
        try (var _ =
                        cluster.lock(
                                Role.VERIFY,
                                "takeover of the backups",
                                caller.user(),
                                lockTimeout);
                HeldLock lock = CurrentSigner.lockForRotation(cluster, caller.user(), lockTimeout);
                ClusterStore store = ClusterStore.open(stores, cluster)) {
            SuccessorKey successor = scan(cluster, store, request, progress);

            Plan done = describe(cluster, successor);
            done.warnings().forEach(progress::warning);
            // The records come first. Until the key is installed, the old one counts as replaced,
            // so a rerun gets here again.
            SigningKey key = successor.key();
            successor.write(repository -> repository.endorsements().publish(key), progress);
            successor.write(repository -> repository.successions().impose(key), progress);
            install(cluster, successor, lock, caller, progress);
            new ClaimState(cluster.state()).recordUnknownSuccessor(Optional.empty());
            if (done.objects().excludedObjects() > 0) {
                recordExclusion(cluster, key);
            }
            return result(cluster, done, Optional.empty());
        }
    }

    private SuccessorKey checkedSuccessor(
            Cluster cluster, Request request, ProgressListener progress)
            throws IOException, InterruptedException {
        Clusters.requireNotDestroyed(cluster);
        Optional<Refuse> unfinished = IncompleteLifecycle.of(cluster);
        if (unfinished.isPresent()) {
            throw unfinished.get().error();
        }
        requireKeyInState(cluster);
        requireCurrentManager(cluster, request, progress);
        try (ClusterStore store = ClusterStore.open(stores, cluster)) {
            requireOwnStore(cluster, request, store.repository());
            SuccessorKey successor = scan(cluster, store, request, progress);
            if (!successor.omissions().isEmpty() && !request.omitUnreadable()) {
                throw ErrorCode.UNSAFE.error(
                        "cannot endorse all backups: " + String.join("; ", successor.omissions()),
                        UNCHANGED,
                        Remedy.check("make the objects readable, then run the same command again")
                                .or(
                                        Remedy.repeat()
                                                .with("--omit-unreadable")
                                                .comment(
                                                        "restoring them then needs the old"
                                                                + " fingerprint")));
            }
            return successor;
        }
    }

    /// Fails if another manager has taken over. A rotation writes past the store's fence, and would
    /// disable a successor.
    private void requireCurrentManager(Cluster cluster, Request request, ProgressListener progress)
            throws IOException, InterruptedException {
        try {
            claims.requireCurrent(cluster, progress);
            ClaimService.requireAdmittedByHosts(cluster);
            if (request.leakedSince().isEmpty()) {
                requireConfirmedSettings(cluster);
            }
        } catch (OperatorException deposed) {
            throw deposed.withRemedy(deposed.remedy().or(afterForgery(cluster, request)));
        }
    }

    /// Fails while a weakening of the settings is unconfirmed. The store would keep the escrow that
    /// the old key has signed, so the new fingerprint could not recover the manager. Replacing a
    /// leaked key is more urgent.
    private static void requireConfirmedSettings(Cluster cluster) throws IOException {
        Optional<OperatorException> refusal = new SettingsGate(cluster.state()).refusal();
        if (refusal.isPresent()) {
            throw refusal.get()
                    .withProblem("cannot rotate the signing key: " + refusal.get().problem())
                    .withUnchanged(UNCHANGED);
        }
    }

    private static Remedy afterForgery(Cluster cluster, Request request) {
        return Subcommand.CLUSTER_TAKE_OVER
                .on(cluster.name())
                .with("--leaked-since", request.leakedSince().map(Instant::toString).orElse("TIME"))
                .comment("ignore what a leaked key has written, and replace that key");
    }

    private static void requireKeyInState(Cluster cluster) throws IOException {
        if (ClusterRegistry.hasGivenKey(cluster)) {
            throw ErrorCode.NOT_APPLICABLE.error(
                    "cannot rotate the signing key of cluster \"%s\": it comes from --signing-key, so the next daemon would use the old key again"
                            .formatted(cluster.name()),
                    UNCHANGED,
                    Subcommand.CERTS_SIGNING_KEY
                            .with("--to-file", "new-key.pem")
                            .then(
                                    Remedy.check(
                                            "start the daemon with that key, an empty state"
                                                    + " directory and another prefix in"
                                                    + " backup.store")));
        }
    }

    private static void requireOwnStore(
            Cluster cluster, Request request, BackupRepository repository) throws IOException {
        Optional<Successions.Replacement> replaced =
                repository.successions().replacement(currentKey(cluster));
        if (replaced.isPresent()) {
            throw ErrorCode.UNSAFE.error(
                    "cannot rotate the signing key: " + replaced.get().text(),
                    UNCHANGED,
                    replaced.get().undo().or(afterForgery(cluster, request)));
        }
        repository.requireOwner(cluster.record().uid(), currentKey(cluster));
    }

    private SuccessorKey scan(
            Cluster cluster, ClusterStore store, Request request, ProgressListener progress)
            throws IOException {
        var successor =
                new SuccessorKey(
                        stores,
                        cluster.name(),
                        currentKey(cluster),
                        request.leakedSince(),
                        cluster.state().store().shared());
        List<VerifyingKey> rivals = store.repository().successions().rivals(currentKey(cluster));
        successor.depose(rivals);
        // What a retired key has signed since stays untrusted. After a leak, the rival may be the
        // forger, so the time decides instead.
        if (request.leakedSince().isEmpty()) {
            store.repository().successions().withEndorsements(rivals).forEach(successor::respect);
        }
        Optional<StoreAddress> secondary = cluster.spec().backup().secondary();
        try (var _ = progress.task("Reading the signatures in the backup store")) {
            successor.scanPrimary(store.address(), store.store(), store.repository().index());
            if (secondary.isPresent()) {
                scanSecondary(cluster, secondary.get(), successor);
            }
        }
        // A list that is too long is refused before the prompt.
        var _ = successor.key();
        return successor;
    }

    private static void scanSecondary(Cluster cluster, StoreAddress address, SuccessorKey successor)
            throws IOException {
        try {
            LatestBackup.requireFolder(cluster.state(), address);
            successor.scanSecondary(address);
        } catch (OperatorException unmounted) {
            successor.omitSecondary(unmounted);
        }
    }

    private SigningKey install(
            Cluster cluster,
            SuccessorKey successor,
            HeldLock lock,
            Caller caller,
            ProgressListener progress)
            throws IOException, InterruptedException {
        SigningKey key = successor.key();
        String fingerprint = key.verifyingKey().fingerprint();
        successor.write(repository -> repository.endorsements().publish(key), progress);
        // The daemon may upload an escrow under this key even if the command is killed.
        progress.note("Created the signing key " + fingerprint);
        StoredClusterState state = cluster.state();
        lock.check();
        state.changePki(
                () -> ClusterPki.replaceSigner(state.pki(), key)); // The point of no return.
        state.append(
                ClusterEvent.of(
                        clock.instant(),
                        "signing-key",
                        "rotated the signing key to " + fingerprint,
                        caller.user()));
        return key;
    }

    /// Records the archived revisions that the new key does not endorse as a gap, and resets the
    /// inventory. The end of the gap comes from the state, because the excluded segments may be
    /// forged.
    private void recordExclusion(Cluster cluster, SigningKey key)
            throws IOException, InterruptedException {
        StoredClusterState state = cluster.state();
        try (ClusterStore store = ClusterStore.open(stores, cluster)) {
            inventories
                    .apply(cluster)
                    .recordSplitBrains(
                            store.repository(), store.repository().catalog(), key.verifyingKey());
            Optional<ArchiveWatermark> archived =
                    ArchiveWatermark.read(state).filter(mark -> mark.isOf(store.address().id()));
            if (archived.isPresent()) {
                ChangeLog log = store.log(cluster);
                LineageId lineage = archived.get().lineage();
                long endorsed = log.catalog().lastRevision(lineage);
                if (endorsed < archived.get().revision()) {
                    log.record(
                            Gap.ofLoss(
                                    lineage,
                                    endorsed + 1,
                                    archived.get().revision(),
                                    EXCLUDED,
                                    clock.instant()),
                            key);
                    ArchiveWatermark.clear(state);
                }
            }
        }
        Optional<StoreInventory> inventory = StoreInventory.read(state);
        if (inventory.isPresent()) {
            inventory.get().resetBaseline(state);
        }
    }

    /// Takes a backup with the new key, and returns its ID. A failure is only a warning, because a
    /// key must be replaceable while etcd is down.
    private Optional<BackupId> backUp(Cluster cluster, Caller caller, ProgressListener progress)
            throws InterruptedException {
        try {
            return Optional.of(takeFirstBackup(cluster, caller, progress));
        } catch (IOException | OperatorException failed) {
            progress.warning(
                    "the first backup under the new key failed: "
                            + Errors.toOperatorException(failed).problem());
            progress.next(Subcommand.BACKUP_NOW.on(cluster.name()));
            return Optional.empty();
        }
    }

    /// Takes the first backup under a new key. The caller must not hold the backup lock.
    public BackupId takeFirstBackup(Cluster cluster, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        try (BackupScope scope =
                repositories.openForWriting(cluster.name(), StoreChoice.CONFIGURED)) {
            BackupService.Created created =
                    backups.apply(scope).create(caller, BACKUP_LOCK_TIMEOUT, progress);
            created.warnings().forEach(progress::warning);
            inventories.apply(cluster).refresh(scope.address(), progress);
            return created.backup().source().id();
        }
    }

    private static OperatorException unfinished(Exception failed) {
        OperatorException error = Errors.toOperatorException(failed);
        return error.withUnchanged("The new key is in use, but the rotation has not finished.")
                .withRemedy(error.remedy().then(Remedy.repeat()));
    }

    private static Plan describe(Cluster cluster, SuccessorKey successor) throws IOException {
        return new Plan(
                cluster.name(),
                currentKey(cluster).fingerprint(),
                successor.summary(),
                successor.warnings());
    }

    private static Rotated result(Cluster cluster, Plan done, Optional<BackupId> backup)
            throws IOException {
        return new Rotated(
                done, currentKey(cluster).fingerprint(), RecoveryCommand.of(cluster), backup);
    }

    private static VerifyingKey currentKey(Cluster cluster) throws IOException {
        return cluster.pki().signer().verifyingKey();
    }
}
