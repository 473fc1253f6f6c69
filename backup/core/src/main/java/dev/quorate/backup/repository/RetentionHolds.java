package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/// Writes, reads and removes the holds in a repository. A hold is a signed object beside a backup's
/// manifest, and exempts that backup from retention.
public final class RetentionHolds {
    private final BackupRepository repository;
    private final BackupStore store;
    private final RepositoryLayout layout;

    RetentionHolds(BackupRepository repository, BackupStore store, RepositoryLayout layout) {
        this.repository = repository;
        this.store = store;
        this.layout = layout;
    }

    /// Exempts a backup from retention until it is released, and keeps its name. This is
    /// idempotent.
    ///
    /// @param reason a note for other operators; empty to keep the earlier one
    /// @throws OperatorException [Failure#NOT_FOUND] if the backup was deleted after it was listed
    public void hold(Manifest manifest, String reason, SigningKey key)
            throws IOException, InterruptedException {
        RetentionHold earlier = read(manifest, key.verifyingKey());
        String kept = reason.isEmpty() ? earlier.terms().map(HoldTerms::reason).orElse("") : reason;
        hold(manifest, new HoldTerms(earlier.name(), kept, Optional.empty()), key);
    }

    /// Holds a backup on these terms, in place of any earlier ones.
    public void hold(Manifest manifest, HoldTerms terms, SigningKey key)
            throws IOException, InterruptedException {
        writeHold(
                manifest,
                new RetentionHold.Stored(
                        manifest.id().toString(),
                        terms.reason(),
                        splitBrain(manifest, key.verifyingKey()),
                        terms.name(),
                        terms.expiresAt()),
                key);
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

    /// Holds a backup, and records the split brain whose writes it has.
    public void hold(
            Manifest manifest, String reason, RetentionHold.SplitBrain splitBrain, SigningKey key)
            throws IOException, InterruptedException {
        writeHold(
                manifest,
                new RetentionHold.Stored(
                        manifest.id().toString(),
                        reason,
                        Optional.of(splitBrain),
                        Optional.empty(),
                        Optional.empty()),
                key);
    }

    /// Writes the hold before it checks the backup, because a prune may run at the same time.
    private void writeHold(Manifest manifest, RetentionHold.Stored hold, SigningKey key)
            throws IOException, InterruptedException {
        var content = SignedJson.write(hold, key);
        store.put(holdKey(manifest), ObjectSource.of(content), PutCondition.ALWAYS);
        if (!repository.complete(manifest)) {
            store.delete(holdKey(manifest));
            throw ErrorCode.NO_SUCH_BACKUP.error(
                    "cannot hold backup %s: it was deleted in the meantime"
                            .formatted(manifest.id()),
                    "No other backup was changed.",
                    Subcommand.BACKUP_LIST.on(layout.cluster()).comment("choose another backup"));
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
