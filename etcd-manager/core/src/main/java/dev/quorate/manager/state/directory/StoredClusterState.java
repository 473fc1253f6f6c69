package dev.quorate.manager.state.directory;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.certs.ClusterPki;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.io.UserText;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.observe.data.DataCheck;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.RecordLog;
import dev.quorate.manager.state.StateHeader;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.file.FileStateStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// One cluster's spec, certificates, journal and records in a [StateStore], and its files on this
/// machine.
public final class StoredClusterState implements ClusterState, DataDiagnosis.Results {
    /// The name of the record with the previous manager's ID. It exists only after recovery from an
    /// escrow.
    public static final String MANAGER = "manager.json";

    /// The name of the manager's claim in the state and in the escrow.
    public static final String CLAIM = "claim.json";

    /// Exists while the store names an unknown key as the successor of the signing key.
    public static final String UNKNOWN_SUCCESSOR = "records/unknown-successor";

    /// The public facts of the cluster's recovery kit.
    public static final String RECOVERY_KIT = "records/recovery-kit.json";

    private static final Logger LOG = LoggerFactory.getLogger(StoredClusterState.class);
    public static final String SPEC = "cluster.yaml";
    private static final String PKI = "pki";
    private static final String SNAPSHOT = "records/snapshot-of-";
    private static final String PASSWORD = "password";
    public static final String COPIED_CA = "etcd-ca.crt";
    static final List<String> CREDENTIALS =
            List.of(PASSWORD, COPIED_CA, AdoptedAccess.COPIED_CLIENT_FILE);
    private static final String RESTORE_ABANDONED = "restore-abandoned";

    private final StateStore store;
    private final String key;
    private final Path directory;
    private final StoredJournal journal;

    /// @param key the cluster's directory in the store
    /// @param directory the cluster's directory on this machine
    StoredClusterState(StateStore store, String key, Path directory) {
        this.store = store;
        this.key = key;
        this.directory = directory;
        this.journal = new StoredJournal(store, key("journal"));
    }

    /// Opens a cluster's directory that is not part of a state directory.
    public StoredClusterState(Path directory) {
        this(
                new FileStateStore(directory.toAbsolutePath().resolveSibling("")),
                directory.getFileName().toString(),
                directory);
    }

    /// Returns the directory for files that stay on this machine, such as the spool.
    public Path directory() {
        return directory;
    }

    public StateStore store() {
        return store;
    }

    /// Returns the store's key for a path within the cluster's state.
    public String key(String path) {
        return key + "/" + path;
    }

    /// Returns one of the cluster's records.
    ///
    /// @param name such as `lineage.json`
    public <T> StateRecord<T> record(String name, Class<T> type) {
        return new StateRecord<>(store, key("records/" + name), type);
    }

    /// Returns one of the cluster's logs.
    public <T> RecordLog<T> log(String name, Class<T> type) {
        return new RecordLog<>(store, key("records/" + name), type);
    }

    @Override
    public String name() {
        return directory.getFileName().toString();
    }

    public boolean exists() {
        return exists(recordFile().key());
    }

    private boolean exists(String stored) {
        try {
            return store.exists(stored);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /// Returns the spec's file. With a shared store, this is a copy.
    public Path specFile() {
        return store.files(key(SPEC));
    }

    private StateRecord<ClusterRecord> recordFile() {
        return new StateRecord<>(store, key("record.json"), ClusterRecord.class);
    }

    /// Returns the content of [#MANAGER] for an escrow.
    public byte[] manager() throws IOException {
        var former = store.read(key(MANAGER));
        return former.isPresent()
                ? former.get()
                : store.read(StateHeader.KEY)
                        .orElseThrow(
                                () -> new NoSuchFileException(store.location(StateHeader.KEY)));
    }

    /// Records that the cluster was destroyed before its restore was verified.
    public void markRestoreAbandoned() throws IOException {
        store.write(key(RESTORE_ABANDONED), new byte[0], StateStore.Durability.SYNC);
    }

    public boolean restoreAbandoned() {
        return exists(key(RESTORE_ABANDONED));
    }

    /// Returns a stamp that changes with the record.
    public StateStamp recordStamp() throws IOException {
        return recordFile().stamp();
    }

    /// Returns a digest of the stored spec, which is the same on every machine.
    public String specDigest() throws IOException {
        return Sha256.ofBytes(Files.readAllBytes(specFile())).hex();
    }

    /// Returns a stamp that changes with the spec.
    public StateStamp specStamp() throws IOException {
        return store.stamp(key(SPEC));
    }

    /// Returns stamps that change with the spec or the record.
    public List<StateStamp> stamp() throws IOException {
        return List.of(specStamp(), recordStamp());
    }

    /// Returns whether this process may write here. It may not if the state directory belongs to a
    /// newer version or to another user, who could not read the new files.
    @Override
    public boolean writable() {
        try {
            store.requireWritable();
            return true;
        } catch (OperatorException | IOException refused) {
            return false;
        }
    }

    public Path pki() {
        return store.files(key(PKI));
    }

    /// Opens the certificates so that every change is stored before its method returns.
    public ClusterPki openPki() {
        return ClusterPki.open(pki(), change -> changePki(change::run));
    }

    public void changePki(StateStore.FileChange change) throws IOException {
        store.changeFiles(key(PKI), change);
    }

    /// Saves credentials of an adopted cluster.
    ///
    /// @param secrets the content by file, such as [#passwordFile]
    public void writeCredentials(Map<Path, String> secrets) throws IOException {
        for (var secret : secrets.entrySet()) {
            var content = secret.getValue().getBytes(StandardCharsets.UTF_8);
            store.changeFiles(
                    key(directory.relativize(secret.getKey()).toString()),
                    () -> DurableFiles.replace(secret.getKey(), content));
        }
    }

    /// Returns the saved credentials, in the form that [#writeCredentials] takes.
    public Map<Path, String> readCredentials() throws IOException {
        var secrets = new TreeMap<Path, String>();
        for (var name : CREDENTIALS) {
            Path file = store.files(key(name));
            if (Files.exists(file)) {
                secrets.put(directory.resolve(name), UserText.read(file));
            }
        }
        return secrets;
    }

    public void deleteCredentials() throws IOException {
        for (var name : CREDENTIALS) {
            store.changeFiles(key(name), () -> Files.deleteIfExists(directory.resolve(name)));
        }
    }

    /// Updates this machine's copies of the files that connections to the cluster read by path.
    public void refreshFiles(ClusterSpec spec) {
        if (!store.shared()) {
            return;
        }

        if (!spec.accessibleHosts().isEmpty()) {
            var _ = store.files(ManagerState.KNOWN_HOSTS);
        }
        switch (spec) {
            case ManagedSpec _ -> {
                var _ = pki();
            }
            case AdoptedSpec adopted -> {
                var _ = onThisMachine(adopted);
            }
        }
    }

    /// Points a spec's saved credentials at this machine's copies. The spec has the paths of the
    /// machine that wrote it.
    public ClusterSpec onThisMachine(ClusterSpec spec) {
        return switch (spec) {
            case ManagedSpec _ -> spec;
            case AdoptedSpec adopted -> onThisMachine(adopted);
        };
    }

    /// See [#onThisMachine(ClusterSpec)].
    public AdoptedSpec onThisMachine(AdoptedSpec spec) {
        return spec.withAccess(spec.access().withFiles(this::onThisMachine));
    }

    private Path onThisMachine(Path file) {
        return CREDENTIALS.stream()
                .filter(name -> file.endsWith(Path.of(ManagerState.CLUSTERS, name(), name)))
                .map(name -> store.files(key(name)))
                .filter(Files::exists)
                .findFirst()
                .orElse(file);
    }

    /// Returns the primary store of a spec, as [ManagerState#storeOf] does.
    public StoreAddress backupStore(ClusterSpec spec) {
        Path root = directory.resolve("../..").normalize();
        return spec.backup()
                .store()
                .orElseGet(() -> new StoreAddress.Directory(ManagerState.storeIn(root)));
    }

    public FormerStores formerStores() {
        return new FormerStores(this);
    }

    /// Returns whether a recovery kit was written for the cluster.
    public boolean hasRecoveryKit() throws IOException {
        return store.exists(key(RECOVERY_KIT));
    }

    /// Returns the file for an etcd password that was given in the environment. It is not part of
    /// the escrow.
    public Path passwordFile() {
        return directory.resolve(PASSWORD);
    }

    /// Returns the file for the CA certificate that was copied from a node of an adopted cluster.
    public Path copiedCaFile() {
        return directory.resolve(COPIED_CA);
    }

    /// Returns the file for the client certificate and key that were copied from a node.
    public Path copiedClientFile() {
        return directory.resolve(AdoptedAccess.COPIED_CLIENT_FILE);
    }

    /// Returns the members of an adopted cluster as last observed. A corrupt file counts as
    /// missing.
    public KnownMembers knownMembers() throws IOException {
        return knownMembersFile().readIfValid().orElse(KnownMembers.NONE);
    }

    public void write(KnownMembers members) throws IOException {
        knownMembersFile().write(members, StateStore.Durability.DEFERRED);
    }

    private StateRecord<KnownMembers> knownMembersFile() {
        return record("members.json", KnownMembers.class);
    }

    @Override
    public Optional<DataComparison> dataComparison() throws IOException {
        Optional<DataComparison> last = comparisonFile().readIfValid();
        if (last.isEmpty() || last.get().differing().isEmpty()) {
            return last;
        }
        // The members of an adopted cluster may keep their IDs when a restore replaces their data.
        ClusterRecord record = record();
        boolean replaced =
                record.state() == ClusterRecord.State.ACTIVE
                        && record.inPlace()
                                .filter(restore -> restore.at().isAfter(last.get().at()))
                                .isPresent();
        return replaced ? Optional.empty() : last;
    }

    @Override
    public void write(DataComparison comparison) throws IOException {
        comparisonFile().write(comparison);
    }

    private StateRecord<DataComparison> comparisonFile() {
        return record("hashkv.json", DataComparison.class);
    }

    @Override
    public Optional<DataCheck> dataCheck(String host) throws IOException {
        return dataCheckFile(host).readIfValid();
    }

    @Override
    public void writeDataCheck(String host, DataCheck check) throws IOException {
        dataCheckFile(host).write(check);
    }

    private StateRecord<DataCheck> dataCheckFile(String host) {
        return record("data-check-%s.json".formatted(host), DataCheck.class);
    }

    public Path scratch() throws IOException {
        return DurableFiles.directoryOfOwner(directory.resolve("scratch"));
    }

    /// Returns the file that an in-place restore installs.
    public Path snapshot(Incarnation incarnation) {
        return directory.resolve("scratch").resolve(incarnation + ".db");
    }

    @Override
    public boolean hasSnapshot(Incarnation incarnation) {
        return Files.exists(snapshot(incarnation));
    }

    /// Tells the machines that share this state whether this one has the snapshot of a restore.
    public void announceSnapshot(Incarnation incarnation, boolean kept) throws IOException {
        if (kept && store.shared()) {
            store.write(key(SNAPSHOT + incarnation), new byte[0], StateStore.Durability.SYNC);
        } else if (store.exists(key(SNAPSHOT + incarnation))) {
            store.delete(key(SNAPSHOT + incarnation));
        }
    }

    @Override
    public boolean awaitsVerification(Incarnation incarnation) {
        return hasSnapshot(incarnation) || exists(key(SNAPSHOT + incarnation));
    }

    @Override
    public ClusterRecord record() throws IOException {
        return recordFile().require();
    }

    @Override
    public void write(ClusterRecord record) throws IOException {
        recordFile().write(record);
    }

    @Override
    public Journal journal() throws IOException {
        return new Journal(journal);
    }

    /// Adds a checkpoint to the journal, and deletes earlier operations. The caller holds the
    /// operation lock.
    public void pruneJournal(Journal.Operation checkpoint, List<Journal.Operation> old)
            throws IOException {
        journal.prune(checkpoint, old);
    }

    /// Starts an empty journal, because the members have changed in ways that the old one lacks.
    /// The old one is kept.
    public void retireJournal(Instant now) throws IOException {
        if (!store.list(key("journal")).isEmpty()) {
            store.move(key("journal"), key("journal-until-" + now.toEpochMilli()));
        }
    }

    @Override
    public LockManager locks() throws IOException {
        return store.locks(
                key("records"),
                () ->
                        journal().operations().stream()
                                .flatMap(operation -> operation.entries().stream())
                                .mapToLong(JournalEntry::epoch)
                                .max()
                                .orElse(0));
    }

    @Override
    public Map<MemberId, Long> appliedIndexes() throws IOException {
        var file = record("indexes.json", Indexes.class);
        if (!store.exists(file.key())) {
            return Map.of();
        }
        var byId = new TreeMap<MemberId, Long>();
        try {
            file.require().applied().forEach((id, index) -> byId.put(MemberId.parse(id), index));
        } catch (OperatorException | IllegalArgumentException damaged) {
            throw indexesDamaged(file.location(), damaged);
        }
        return byId;
    }

    /// Returns the error for a corrupt index file. Without the file, a rolled-back member could
    /// start and contradict its earlier acknowledgments. Only an operator can rule that out.
    private static OperatorException indexesDamaged(String file, RuntimeException cause) {
        return ErrorCode.RECORD_DAMAGED.error(
                "cannot check for rolled-back member data: %s is corrupt".formatted(file),
                Remedy.check("restore the file from a copy")
                        .then(
                                Remedy.shell("rm")
                                        .with(file)
                                        .comment(
                                                "only if no member's data was rolled back, for"
                                                        + " example to a disk snapshot")),
                cause);
    }

    @Override
    public void writeAppliedIndexes(Map<MemberId, Long> indexes) throws IOException {
        var applied = new TreeMap<String, Long>();
        indexes.forEach((id, index) -> applied.put(id.toString(), index));
        record("indexes.json", Indexes.class).write(new Indexes(1, applied));
    }

    @Override
    public Suspensions suspensions() throws IOException {
        var file = record("suspensions.json", Suspensions.class);
        return store.exists(file.key()) ? file.require() : Suspensions.NONE;
    }

    public void writeOrders(Suspensions suspensions) throws IOException {
        record("suspensions.json", Suspensions.class).write(suspensions);
    }

    @Override
    public Map<MemberId, MemberCondition> conditions() throws IOException {
        var file = record("conditions.json", Conditions.class);
        if (!store.exists(file.key())) {
            return Map.of();
        }
        var byId = new TreeMap<MemberId, MemberCondition>();
        file.require()
                .conditions()
                .forEach((id, condition) -> byId.put(MemberId.parse(id), condition));
        return byId;
    }

    @Override
    public void writeConditions(Map<MemberId, MemberCondition> conditions) throws IOException {
        var byText = new TreeMap<String, MemberCondition>();
        conditions.forEach((id, condition) -> byText.put(id.toString(), condition));
        record("conditions.json", Conditions.class).write(new Conditions(1, byText));
    }

    /// Reads what the daemon last decided. A corrupt file counts as missing, and the next decision
    /// overwrites it.
    @Override
    public Optional<ReconcileStatus> reconcileStatus() throws IOException {
        var file = record("reconcile-status.json", ReconcileStatus.class);
        try {
            return store.exists(file.key()) ? Optional.of(file.require()) : Optional.empty();
        } catch (OperatorException damaged) {
            LOG.atWarn()
                    .addKeyValue("cluster", name())
                    .addKeyValue("problem", damaged.problem())
                    .log("cannot read the daemon's last decision");
            return Optional.empty();
        }
    }

    @Override
    public void write(ReconcileStatus status) throws IOException {
        record("reconcile-status.json", ReconcileStatus.class)
                .write(status, StateStore.Durability.DEFERRED);
    }

    public EventLog eventLog() throws IOException {
        return new EventLog(log("events.jsonl", ClusterEvent.class));
    }

    @Override
    public void append(ClusterEvent entry) throws IOException {
        eventLog().append(entry);
    }

    @Override
    public List<ClusterEvent> ongoingEvents() throws IOException {
        return eventLog().ongoing();
    }

    /// Locks the files to which holders of different roles append.
    public Closeable appendLock() throws IOException {
        return store.mutex(key("records/append.lock"));
    }

    record Conditions(int format, Map<String, MemberCondition> conditions) {}

    record Indexes(int format, Map<String, Long> applied) {}
}
