package dev.quorate.manager.state.file;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.FileLock;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.observe.KnownMembers;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.ReconcileStatus;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Stores one cluster's spec, certificates, journal and records in a directory.
public final class FileClusterState implements ClusterState {
    /// The name of the file that holds the manager's identity in an escrow.
    public static final String MANAGER = "manager.json";

    private static final Logger LOG = LoggerFactory.getLogger(FileClusterState.class);

    private final Path directory;
    private final JournalFiles journal;

    public FileClusterState(Path directory) {
        this.directory = directory;
        this.journal = new JournalFiles(directory.resolve("journal"));
    }

    public Path directory() {
        return directory;
    }

    @Override
    public String name() {
        return directory.getFileName().toString();
    }

    public Path specFile() {
        return directory.resolve("cluster.yaml");
    }

    private Path recordFile() {
        return directory.resolve("record.json");
    }

    /// Returns the file with the previous manager's identity. It exists only after recovery from an
    /// escrow.
    Path formerManager() {
        return directory.resolve(MANAGER);
    }

    /// Returns the content of [#MANAGER] for an escrow.
    public byte[] manager() throws IOException {
        var former = formerManager();
        return Files.readAllBytes(
                Files.exists(former)
                        ? former
                        : directory.resolve("../..").normalize().resolve(StateDirectory.IDENTITY));
    }

    /// Records that the cluster was destroyed before its restore was verified.
    public void markRestoreAbandoned() throws IOException {
        DurableFiles.replace(restoreAbandonedFile(), new byte[0]);
    }

    public boolean restoreAbandoned() {
        return Files.exists(restoreAbandonedFile());
    }

    private Path restoreAbandonedFile() {
        return directory.resolve("restore-abandoned");
    }

    /// Returns a stamp that changes with the record.
    public FileStamp recordStamp() throws IOException {
        return FileStamp.of(recordFile());
    }

    /// Returns stamps that change with the spec or the record.
    public List<FileStamp> stamp() throws IOException {
        return List.of(FileStamp.of(specFile()), recordStamp());
    }

    /// Returns whether this process may write here. It may not if the state directory belongs to a
    /// newer version or to another user, who could not read the new files.
    public boolean writable() {
        try {
            StateDirectory.requireWritable(directory);
            return true;
        } catch (OperatorException | IOException refused) {
            return false;
        }
    }

    public Path pki() {
        return directory.resolve("pki");
    }

    /// Returns the file for an etcd password that was given in the environment. It is not part of
    /// the escrow.
    public Path passwordFile() {
        return directory.resolve("password");
    }

    /// Returns the file for the CA certificate that was copied from a node of an external cluster.
    public Path copiedCaFile() {
        return directory.resolve("etcd-ca.crt");
    }

    /// Returns the file for the client certificate and key that were copied from a node.
    public Path copiedClientFile() {
        return directory.resolve(ExternalSpec.COPIED_CLIENT_FILE);
    }

    /// Returns the members of an external cluster as last observed. A corrupt file counts as
    /// missing.
    public KnownMembers knownMembers() throws IOException {
        return knownMembersFile().readIfValid().orElse(KnownMembers.NONE);
    }

    public void write(KnownMembers members) throws IOException {
        knownMembersFile().createDirectory().write(members);
    }

    private RecordFile<KnownMembers> knownMembersFile() {
        return new RecordFile<>(
                directory.resolve("records").resolve("members.json"), KnownMembers.class);
    }

    public Path scratch() throws IOException {
        return DurableFiles.directoryOfOwner(directory.resolve("scratch"));
    }

    @Override
    public ClusterRecord record() throws IOException {
        return StateDirectory.read(recordFile(), ClusterRecord.class);
    }

    @Override
    public void write(ClusterRecord record) throws IOException {
        new RecordFile<>(recordFile(), ClusterRecord.class).write(record);
    }

    @Override
    public Journal journal() throws IOException {
        DurableFiles.directory(directory.resolve("journal"));
        return new Journal(journal);
    }

    @Override
    public LockManager locks() throws IOException {
        return new FileLockManager(
                DurableFiles.directory(directory.resolve("records")),
                () ->
                        journal().operations().stream()
                                .flatMap(operation -> operation.entries().stream())
                                .mapToLong(JournalEntry::epoch)
                                .max()
                                .orElse(0));
    }

    @Override
    public Map<MemberId, Long> appliedIndexes() throws IOException {
        var file = directory.resolve("records").resolve("indexes.json");
        if (!Files.exists(file)) {
            return Map.of();
        }
        var byId = new TreeMap<MemberId, Long>();
        try {
            StateDirectory.read(file, Indexes.class)
                    .applied()
                    .forEach((id, index) -> byId.put(MemberId.parse(id), index));
        } catch (OperatorException | IllegalArgumentException damaged) {
            throw indexesDamaged(file, damaged);
        }
        return byId;
    }

    /// Returns the error for a corrupt index file. Without the file, a rolled-back member could
    /// start and contradict its earlier acknowledgments. Only an operator can rule that out.
    private static OperatorException indexesDamaged(Path file, RuntimeException cause) {
        return new OperatorException(
                Failure.FAILED,
                ErrorCode.RECORD_DAMAGED,
                "cannot check for rolled-back member data: %s is corrupt".formatted(file),
                "Nothing was changed.",
                "restore the file from a copy\nrm %s  # only if no member's data was rolled back, for example to a disk snapshot"
                        .formatted(file),
                cause);
    }

    @Override
    public void writeAppliedIndexes(Map<MemberId, Long> indexes) throws IOException {
        var applied = new TreeMap<String, Long>();
        indexes.forEach((id, index) -> applied.put(id.toString(), index));
        new RecordFile<>(records().resolve("indexes.json"), Indexes.class)
                .write(new Indexes(1, applied));
    }

    @Override
    public Suspensions suspensions() throws IOException {
        var file = directory.resolve("records").resolve("suspensions.json");
        return Files.exists(file) ? StateDirectory.read(file, Suspensions.class) : Suspensions.NONE;
    }

    public void writeOrders(Suspensions suspensions) throws IOException {
        new RecordFile<>(records().resolve("suspensions.json"), Suspensions.class)
                .write(suspensions);
    }

    @Override
    public Map<MemberId, MemberCondition> conditions() throws IOException {
        var file = directory.resolve("records").resolve("conditions.json");
        if (!Files.exists(file)) {
            return Map.of();
        }
        var byId = new TreeMap<MemberId, MemberCondition>();
        StateDirectory.read(file, Conditions.class)
                .conditions()
                .forEach((id, condition) -> byId.put(MemberId.parse(id), condition));
        return byId;
    }

    @Override
    public void writeConditions(Map<MemberId, MemberCondition> conditions) throws IOException {
        var byText = new TreeMap<String, MemberCondition>();
        conditions.forEach((id, condition) -> byText.put(id.toString(), condition));
        new RecordFile<>(records().resolve("conditions.json"), Conditions.class)
                .write(new Conditions(1, byText));
    }

    /// Treats a corrupt file as missing. The next decision overwrites it.
    @Override
    public Optional<ReconcileStatus> reconcileStatus() throws IOException {
        var file = directory.resolve("records").resolve("reconcile-status.json");
        try {
            return Files.exists(file)
                    ? Optional.of(StateDirectory.read(file, ReconcileStatus.class))
                    : Optional.empty();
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
        new RecordFile<>(records().resolve("reconcile-status.json"), ReconcileStatus.class)
                .write(status);
    }

    public EventLog eventLog() throws IOException {
        return new EventLog(records().resolve("events.jsonl"));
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
    public FileLock appendLock() throws IOException {
        return FileLock.of(records().resolve("append.lock"));
    }

    private Path records() throws IOException {
        return DurableFiles.directory(directory.resolve("records"));
    }

    record Conditions(int format, Map<String, MemberCondition> conditions) {}

    record Indexes(int format, Map<String, Long> applied) {}
}
