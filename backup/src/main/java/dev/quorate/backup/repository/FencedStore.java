package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.host.fence.ClaimConflict;
import dev.quorate.manager.host.fence.FencingToken;
import dev.quorate.manager.host.fence.ObservedToken;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/// A store in which only the current manager deletes and overwrites. Any other manager keeps adding
/// objects, unless its recipients were retired. The check usually costs one read of `claim.json`.
///
/// @param uid the UID of the cluster
/// @param configured whether this is the store in the spec
public record FencedStore(
        BackupStore store,
        StoredClusterState state,
        String uid,
        VerifyingKey key,
        boolean configured)
        implements BackupStore {
    FencingToken token() throws IOException {
        return state.claims().current().token();
    }

    /// Returns false if the store would refuse to overwrite an object.
    static boolean mayOverwrite(BackupStore store) throws IOException {
        return !(store instanceof FencedStore fenced) || fenced.refusal().isEmpty();
    }

    private Optional<OperatorException> refusal() throws IOException {
        Optional<FencingToken> stored = readClaim();
        Optional<ClaimConflict> conflict = conflict(stored);
        if (conflict.isPresent()) {
            return conflict.map(ClaimConflict::error);
        }
        // A real successor replaces claim.json. A forged succession record is left to the next
        // comparison.
        if (stored.isPresent() && state.claims().unknownSuccessor().isEmpty()) {
            return Optional.empty();
        }
        return unknownSuccessorError();
    }

    Optional<OperatorException> unknownSuccessorError() throws IOException {
        return findUnknownSuccessor().map(object -> unknownSuccessor(state.name(), object));
    }

    private Optional<FencingToken> readClaim() throws IOException {
        return BackupRepository.open(store, state.name())
                .claims(key, uid)
                .read()
                .map(StoreClaims.Stored::token);
    }

    private Optional<ClaimConflict> conflict(Optional<FencingToken> stored) throws IOException {
        return state.claims().compare(stored.map(ObservedToken::inStore).stream().toList());
    }

    private Optional<String> findUnknownSuccessor() throws IOException {
        // The key may have been rotated since this store was opened.
        VerifyingKey current = state.openPki().signer().verifyingKey();
        Optional<String> found =
                new Successions(store, new RepositoryLayout(state.name()))
                        .replacement(current)
                        .map(replacement -> replacement.record().text());
        if (configured) {
            state.claims().recordUnknownSuccessor(found);
            return found;
        }
        return found.isPresent() ? found : state.claims().unknownSuccessor();
    }

    /// Explains a succession record that no trusted key has signed. A takeover without the old key
    /// cannot be told from a forgery.
    public static OperatorException unknownSuccessor(String cluster, String object) {
        return ErrorCode.UNKNOWN_SUCCESSOR.error(
                "an unknown key claims to have replaced the signing key, so this manager adds"
                        + " backups, but deletes and overwrites nothing in the store",
                "The backups are unchanged.",
                Remedy.check(
                                "if no other manager has taken over, delete %s from the store, and check who can write there"
                                        .formatted(object))
                        .or(
                                Subcommand.CLUSTER_FORGET
                                        .on(cluster)
                                        .comment("retire this manager, if another has taken over"))
                        .or(
                                Subcommand.CLUSTER_TAKE_OVER
                                        .on(cluster)
                                        .comment(
                                                "take the backups back, if no other manager should"
                                                        + " have them")));
    }

    private void requireCurrentManager() throws IOException {
        Optional<OperatorException> refusal = refusal();
        if (refusal.isPresent()) {
            throw refusal.get();
        }
    }

    private void requireCurrentRecipients() throws IOException {
        Optional<ClaimConflict> conflict =
                conflict(readClaim()).filter(ClaimConflict::stopsBackups);
        if (conflict.isPresent()) {
            throw conflict.get()
                    .error()
                    .withProblem(
                            "cannot back up with outdated recipients: " + conflict.get().problem());
        }
    }

    @Override
    public PutResult put(ObjectKey object, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        var layout = new RepositoryLayout(state.name());
        if (condition == PutCondition.ALWAYS) {
            Optional<OperatorException> refusal = refusal();
            if (refusal.isEmpty()) {
                return store.put(object, source, condition);
            }
            if (layout.speaksForManager(object) || store.find(object).isPresent()) {
                throw refusal.get();
            }
        }
        // The results of verifications and drills have no data.
        if (!object.text().startsWith(layout.verifications())) {
            requireCurrentRecipients();
        }
        return store.put(object, source, PutCondition.IF_ABSENT);
    }

    @Override
    public void delete(ObjectKey object) throws IOException {
        requireCurrentManager();
        store.delete(object);
    }

    @Override
    public InputStream open(ObjectKey object, long offset) throws IOException {
        return store.open(object, offset);
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return store.list(folder);
    }

    @Override
    public Optional<StoredObject> find(ObjectKey object) throws IOException {
        return store.find(object);
    }

    @Override
    public StoreCapabilities capabilities() {
        return store.capabilities();
    }

    @Override
    public Optional<Duration> clockAhead() {
        return store.clockAhead();
    }

    @Override
    public StoreProtection protection() throws IOException {
        return store.protection();
    }

    @Override
    public void close() {
        store.close();
    }
}
