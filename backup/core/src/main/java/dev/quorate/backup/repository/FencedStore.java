package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.repository.StoreClaims.Documents;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ClusterData;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.Shutdown;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A store in which only the current manager deletes and overwrites. Any other manager keeps adding
/// objects, unless its recipients were retired. Each change is also subject to the cluster's
/// [SettingsGate], and unencrypted data to the [EncryptionGate]. The checks usually cost one read
/// of `claim.json`.
public final class FencedStore implements BackupStore {
    /// The problem of [#unknownSuccessor].
    public static final String UNKNOWN_SUCCESSOR =
            "an unknown key says that it has replaced the signing key, so this manager adds"
                    + " backups, but deletes and overwrites nothing in the store";

    private final BackupStore store;
    private final StoredClusterState state;
    private final String uid;
    private final VerifyingKey key;
    private final boolean configured;
    private final EncryptionGate encryption;
    private volatile Runnable afterUpload = () -> {};
    private volatile Optional<Documents> lastRead = Optional.empty();
    private volatile Optional<Compared> lastCompared = Optional.empty();

    /// The spec from which the running prune has its retention.
    private volatile Optional<StateStamp> prunedBy = Optional.empty();

    /// A comparison holds until either side changes.
    private record Compared(
            Documents documents, List<StateStamp> own, SettingsGate.Comparison result) {}

    /// @param uid the UID of the cluster
    /// @param configured whether this is the store in the spec
    public FencedStore(
            BackupStore store,
            StoredClusterState state,
            String uid,
            VerifyingKey key,
            boolean configured,
            EncryptionGate encryption) {
        this.store = store;
        this.state = state;
        this.uid = uid;
        this.key = key;
        this.configured = configured;
        this.encryption = encryption;
    }

    public void afterEachUpload(Runnable action) {
        afterUpload = action;
    }

    boolean configured() {
        return configured;
    }

    EncryptionGate encryption() {
        return encryption;
    }

    Optional<FencingToken> backupToken() throws IOException {
        return new SettingsGate(state).backupToken();
    }

    /// Returns false if the store would refuse to overwrite an object.
    static boolean mayOverwrite(BackupStore store) throws IOException {
        return !(store instanceof FencedStore fenced)
                || fenced.refusal(fenced.readClaim()).isEmpty();
    }

    private Optional<OperatorException> refusal(List<ObservedToken> stored) throws IOException {
        Optional<ClaimConflict> conflict = conflict(stored);
        if (conflict.isPresent()) {
            return conflict.map(ClaimConflict::error);
        }
        // A real successor replaces claim.json. A forged succession record is left to the next
        // comparison.
        if (!stored.isEmpty() && new ClaimState(state).unknownSuccessor().isEmpty()) {
            return Optional.empty();
        }
        return unknownSuccessorError();
    }

    Optional<OperatorException> unknownSuccessorError() throws IOException {
        Optional<String> object = findUnknownSuccessor();
        if (object.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(unknownSuccessor(state.name(), state.record().external(), object.get()));
    }

    private List<ObservedToken> readClaim() throws IOException {
        Optional<StoreClaims.Stored> claim = claims(key).readBeforeChange();
        lastRead = lastRead.filter(known -> known.claim().equals(claim));
        return claim.map(stored -> ObservedToken.inStore(stored.fencingToken())).stream().toList();
    }

    /// Reads the signed settings. They count as current until `claim.json` is seen to change.
    Documents readDocuments() throws IOException {
        Documents read = claims(currentKey()).documents();
        lastRead = Optional.of(read);
        return read;
    }

    Documents documents() throws IOException {
        Optional<Documents> known = lastRead;
        return known.isPresent() ? known.get() : readDocuments();
    }

    private StoreClaims claims(VerifyingKey trusted) {
        return BackupRepository.open(store, state.name()).claims(trusted, uid);
    }

    private SettingsGate.Comparison compareSettings(List<ObservedToken> stored) throws IOException {
        // A new pod inherits its fencing token here.
        var _ = conflict(stored);
        Documents documents = documents();
        List<StateStamp> own = new SettingsGate(state).stamp();
        Optional<Compared> last =
                lastCompared.filter(
                        known -> known.documents().equals(documents) && known.own().equals(own));
        if (last.isPresent()) {
            return last.get().result();
        }

        SettingsGate.Comparison result =
                new SettingsGate(state).compare(documents.signed(), configured);
        lastCompared = Optional.of(new Compared(documents, own, result));
        return result;
    }

    /// Reads the signing key from the state again. The key may have been rotated since this store
    /// was opened.
    private VerifyingKey currentKey() throws IOException {
        return state.openPki().signer().verifyingKey();
    }

    private Optional<ClaimConflict> conflict(List<ObservedToken> stored) throws IOException {
        return new ClaimState(state).compare(stored);
    }

    private Optional<String> findUnknownSuccessor() throws IOException {
        Optional<String> found =
                new Successions(this, new RepositoryLayout(state.name()))
                        .replacement(currentKey())
                        .map(replacement -> replacement.record().text());
        return configured || found.isPresent() ? found : new ClaimState(state).unknownSuccessor();
    }

    /// Returns whether this is the configured store of the manager that signs with a key.
    boolean isConfiguredFor(VerifyingKey signer) throws IOException {
        return configured && signer.andPredecessors().equals(currentKey().andPredecessors());
    }

    ClaimState claimState() {
        return new ClaimState(state);
    }

    /// Explains a succession record that no trusted key has signed. A takeover without the old key
    /// cannot be told from a forgery. The remedies that keep all backups come first.
    ///
    /// @param adopted whether the cluster was adopted
    public static OperatorException unknownSuccessor(
            String cluster, boolean adopted, String object) {
        Remedy continueHere =
                adopted
                        ? adoptAgain(cluster)
                        : ClaimConflict.recovery(cluster)
                                .comment(
                                        "continue here with the other manager's escrow and"
                                                + " fingerprint");
        Remedy retire =
                Subcommand.CLUSTER_FORGET
                        .on(cluster)
                        .comment("retire this manager, if another has taken over");
        Remedy delete =
                Remedy.check(
                        "if no other manager has taken over, delete %s from the store, and check who can write there"
                                .formatted(object));
        Remedy override =
                Subcommand.CLUSTER_TAKE_OVER
                        .on(cluster)
                        .overriding(SafetyCheck.NEWER_SETTINGS)
                        .comment("if nothing else helps; excludes the newer backups");
        return ErrorCode.UNKNOWN_SUCCESSOR.error(
                UNKNOWN_SUCCESSOR,
                "The backups are unchanged.",
                continueHere.or(retire).or(delete).or(override));
    }

    /// Returns the command that takes an adopted cluster back from a legitimate successor.
    public static Remedy adoptAgain(String cluster) {
        return Subcommand.CLUSTER_ADOPT
                .on(cluster)
                .with("--trust", "FINGERPRINT")
                .comment(
                        "continue here with the other manager's backups; get the fingerprint from"
                                + " that manager, not from the store");
    }

    /// Returns the store behind the fence, which only reading may use.
    BackupStore unfenced() {
        return store;
    }

    private static void refuse(OperatorException refusal) {
        throw refusal;
    }

    private void requireCurrentRecipients(ObjectSource source, List<ObservedToken> stored)
            throws IOException {
        SettingsGate.Comparison compared = compareSettings(stored);
        Optional<ClaimConflict> conflict = conflict(stored).filter(ClaimConflict::stopsBackups);
        if (conflict.isPresent()) {
            throw conflict.get()
                    .error()
                    .withProblem(
                            "cannot back up with outdated recipients: " + conflict.get().problem());
        }

        if (source instanceof ClusterData data && !compared.admitsRecipients(data.recipients())) {
            throw ErrorCode.SETTINGS_UNCONFIRMED.error(
                    "cannot upload data that is not encrypted for the repository's recipients, "
                            + String.join(", ", compared.keptRecipients()),
                    "The backups are unchanged.",
                    Subcommand.BACKUP_NOW.on(state.name()).comment("uses these recipients"));
        }
        if (source instanceof ClusterData data && data.recipients().isEmpty()) {
            encryption.requireAdmitted();
        }
    }

    @Override
    public PutResult put(ObjectKey object, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        Shutdown.blockIfExiting();
        var layout = new RepositoryLayout(state.name());
        // The results of verifications and drills have no data.
        boolean isResult = object.text().startsWith(layout.verifications());
        if (isResult && condition == PutCondition.IF_ABSENT) {
            return upload(object, source, condition);
        }

        List<ObservedToken> stored = readClaim();
        Optional<OperatorException> deposed = Optional.empty();
        if (condition == PutCondition.ALWAYS) {
            deposed = refusal(stored);
        }
        if (deposed.isPresent()
                && (layout.speaksForManager(object) || store.find(object).isPresent())) {
            throw deposed.get();
        }

        if (layout.hasSettings(object)) {
            compareSettings(stored).settingsRefusal().ifPresent(FencedStore::refuse);
        } else if (layout.speaksForManager(object)) {
            compareSettings(stored).deletionRefusal().ifPresent(FencedStore::refuse);
        }
        if (!isResult) {
            requireCurrentRecipients(source, stored);
        }

        PutResult result =
                upload(object, source, deposed.isEmpty() ? condition : PutCondition.IF_ABSENT);
        if (layout.hasSettings(object)) {
            lastRead = Optional.empty();
        }
        return result;
    }

    private PutResult upload(ObjectKey object, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        PutResult result = store.put(object, source, condition);
        afterUpload.run();
        return result;
    }

    @Override
    public void delete(ObjectKey object) throws IOException {
        deletionRefusal().ifPresent(FencedStore::refuse);
        store.delete(object);
    }

    Optional<OperatorException> deletionRefusal() throws IOException {
        List<ObservedToken> stored = readClaim();
        Optional<OperatorException> refusal = refusal(stored);
        if (refusal.isEmpty()) {
            refusal = compareSettings(stored).deletionRefusal();
        }
        if (refusal.isEmpty()
                && prunedBy.isPresent()
                && !state.specStamp().equals(prunedBy.get())) {
            refusal =
                    Optional.of(
                            ErrorCode.CONFLICT.error(
                                    "pruning stopped: the spec of cluster \"%s\" changed after the plan was made"
                                            .formatted(state.name()),
                                    "Nothing has been removed since that change.",
                                    Subcommand.BACKUP_PRUNE.on(state.name()).with("--dry-run")));
        }
        return refusal;
    }

    /// Stops deletions as soon as the spec changes, because it may then retain more.
    void beginPruning() throws IOException {
        prunedBy = Optional.of(state.specStamp());
    }

    @Override
    public InputStream open(ObjectKey object, long offset) throws IOException {
        return store.open(object, offset);
    }

    @Override
    public DatedBytes readDated(ObjectKey object, long offset, int length) throws IOException {
        return store.readDated(object, offset, length);
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return store.list(folder);
    }

    @Override
    public Stream<StoredObject> listAfter(String folder, ObjectKey start) throws IOException {
        return store.listAfter(folder, start);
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
