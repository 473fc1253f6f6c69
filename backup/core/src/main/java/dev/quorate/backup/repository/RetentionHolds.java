package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Writes, reads and removes the holds in a repository. A hold is a signed object beside a backup's
/// manifest, and exempts that backup from retention.
///
/// An existing hold is the operator's. Only [#hold] and [#release] change its name, its reason or
/// its end, and `ArchitectureTest` reserves them for the two commands of those names.
public final class RetentionHolds {
    private final BackupRepository repository;
    private final BackupStore store;
    private final RepositoryLayout layout;

    RetentionHolds(BackupRepository repository, BackupStore store, RepositoryLayout layout) {
        this.repository = repository;
        this.store = store;
        this.layout = layout;
    }

    /// Holds a backup that has no hold.
    ///
    /// @return false if it has one, even a damaged or expired one, which then stays as it is
    /// @throws OperatorException [Failure#NOT_FOUND] if the backup was deleted after it was listed
    public boolean place(Manifest manifest, HoldTerms terms, SigningKey key)
            throws IOException, InterruptedException {
        RetentionHold earlier = read(manifest, key.verifyingKey());
        if (earlier.effective()) {
            return false;
        }
        return write(manifest, earlier, RetentionHold.Stored.of(manifest.id(), terms), key);
    }

    /// Holds a backup until it is released, and keeps its name. This is idempotent.
    ///
    /// @param reason a note for other operators; empty to keep the earlier one
    /// @return the terms that now apply
    /// @throws OperatorException [Failure#NOT_FOUND] if the backup was deleted after it was listed
    public HoldTerms hold(Manifest manifest, String reason, SigningKey key)
            throws IOException, InterruptedException {
        return hold(manifest, HoldTerms.untilReleased(reason), key);
    }

    /// Repeats a hold of another store. A name that the backup has here stays.
    public HoldTerms hold(Manifest manifest, HoldTerms wanted, SigningKey key)
            throws IOException, InterruptedException {
        RetentionHold earlier = readToReplace(manifest, key);
        String reason = wanted.reason();
        if (reason.isEmpty()) {
            reason = earlier.terms().map(HoldTerms::reason).orElse("");
        }
        var terms = new HoldTerms(earlier.name().or(wanted::name), reason, Optional.empty());
        var hold = RetentionHold.Stored.of(manifest.id(), terms);
        Optional<RetentionHold.SplitBrain> writes = splitBrain(manifest, key.verifyingKey());
        replace(manifest, earlier, writes.map(hold::with).orElse(hold), key);
        return terms;
    }

    /// Returns the split brain whose writes a backup has, according to a hold that this key has
    /// signed.
    public Optional<RetentionHold.SplitBrain> splitBrain(Manifest manifest, VerifyingKey owner)
            throws IOException {
        if (!manifest.lineage().imported()) {
            return Optional.empty();
        }
        try {
            SignedJson json = SignedJson.read(store, holdKey(manifest));
            RetentionHold.Stored hold = json.as(RetentionHold.Stored.class);
            boolean authentic =
                    json.signatureStatus().isSignedBy(owner)
                            && hold.id().equals(manifest.id().toString());
            return authentic ? hold.splitBrain() : Optional.empty();
        } catch (NoSuchFileException | DocumentException | UnreadableException unusable) {
            // The catalog reports a defective hold, and the hosts still show the split brain.
            return Optional.empty();
        }
    }

    /// Records in a backup's hold that it has the writes of a split brain.
    ///
    /// @param ifUnheld the terms for a backup that has no intact hold
    public void recordSplitBrain(
            Manifest manifest, RetentionHold.SplitBrain writes, HoldTerms ifUnheld, SigningKey key)
            throws IOException, InterruptedException {
        RetentionHold earlier = readToReplace(manifest, key);
        var hold = RetentionHold.Stored.of(manifest.id(), earlier.terms().orElse(ifUnheld));
        replace(manifest, earlier, hold.with(writes), key);
    }

    /// Fails if the store does not return the hold, because its terms would be lost.
    private RetentionHold readToReplace(Manifest manifest, SigningKey key) throws IOException {
        return RetentionHold.readOrFail(
                store, holdKey(manifest), manifest.id(), key.verifyingKey());
    }

    private void replace(
            Manifest manifest, RetentionHold earlier, RetentionHold.Stored hold, SigningKey key)
            throws IOException, InterruptedException {
        if (!write(manifest, earlier, hold, key)) {
            throw ErrorCode.CONFLICT.error(
                    "another command has held backup %s in the meantime".formatted(manifest.id()),
                    "That hold is unchanged.",
                    Remedy.repeat());
        }
    }

    /// Writes the hold before it checks the backup, because a prune may run at the same time.
    ///
    /// @return false if there was no hold, and another command has just placed one
    private boolean write(
            Manifest manifest, RetentionHold earlier, RetentionHold.Stored hold, SigningKey key)
            throws IOException, InterruptedException {
        PutCondition condition =
                earlier.equals(RetentionHold.NONE) ? PutCondition.IF_ABSENT : PutCondition.ALWAYS;
        PutResult result =
                store.put(
                        holdKey(manifest), ObjectSource.of(SignedJson.write(hold, key)), condition);
        if (result instanceof PutResult.AlreadyExists) {
            return false;
        }
        if (repository.complete(manifest)) {
            return true;
        }
        if (earlier.effective()) {
            // The missing object may be put back.
            removeIfBackupIsGone(manifest);
        } else {
            store.delete(holdKey(manifest));
        }
        throw ErrorCode.NO_SUCH_BACKUP.error(
                "cannot hold backup %s: it was deleted in the meantime".formatted(manifest.id()),
                "No other backup was changed.",
                Subcommand.BACKUP_LIST.on(layout.cluster()).comment("choose another backup"));
    }

    /// Removes the hold that a deleted backup has left behind.
    public void removeIfBackupIsGone(Manifest manifest) throws IOException {
        if (!repository.published(manifest)) {
            store.delete(holdKey(manifest));
        }
    }

    /// Removes the hold, so that retention applies to the backup again.
    ///
    /// @return whether a hold existed, trusted or not
    public boolean release(Manifest manifest) throws IOException {
        var held = store.find(holdKey(manifest)).isPresent();
        store.delete(holdKey(manifest));
        return held;
    }

    /// Checks directly whether the backup is held, because listings can be stale.
    ///
    /// @param owner the key that signed the backup
    public boolean held(Manifest manifest, VerifyingKey owner) throws IOException {
        return read(manifest, owner).effective();
    }

    /// Returns the holds that these backups have in this repository, from one listing.
    ///
    /// @param owner the key that signed the backups
    public Map<BackupId, RetentionHold> of(List<Manifest> backups, VerifyingKey owner)
            throws IOException {
        var wanted = new HashMap<ObjectKey, BackupId>();
        backups.forEach(manifest -> wanted.put(holdKey(manifest), manifest.id()));
        var holds = new HashMap<BackupId, RetentionHold>();
        try (var objects = layout.list(store, layout.snapshots())) {
            for (var object : (Iterable<StoredObject>) objects::iterator) {
                BackupId id = wanted.get(object.key());
                if (id != null) {
                    holds.put(id, RetentionHold.read(store, object.key(), id, owner));
                }
            }
        }
        return holds;
    }

    RetentionHold read(Manifest manifest, VerifyingKey owner) throws IOException {
        var key = holdKey(manifest);
        return store.find(key).isPresent()
                ? RetentionHold.read(store, key, manifest.id(), owner)
                : RetentionHold.NONE;
    }

    private ObjectKey holdKey(Manifest manifest) {
        return layout.part(manifest.lineage(), manifest.id(), RepositoryLayout.HOLD);
    }
}
