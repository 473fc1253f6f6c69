package dev.quorate.manager.state.file;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.FileLock;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.MemberId;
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

/// The directory of one cluster: its specification, certificates, journal and records.
public final class FileClusterState implements ClusterState {
    /// Who manages the cluster, in what an escrow has of it.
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

    /// Only there when the cluster was brought back from an escrow.
    Path formerManager() {
        return directory.resolve(MANAGER);
    }

    /// What [#MANAGER] is to hold.
    public byte[] manager() throws IOException {
        var former = formerManager();
        return Files.readAllBytes(
                Files.exists(former)
                        ? former
                        : directory.resolve("../..").normalize().resolve(StateDirectory.IDENTITY));
    }

    /// Keeps that it was ended before it was proven to be what it was made from.
    public void giveUp() throws IOException {
        DurableFiles.replace(givenUpFile(), new byte[0]);
    }

    public boolean givenUp() {
        return Files.exists(givenUpFile());
    }

    private Path givenUpFile() {
        return directory.resolve("given-up");
    }

    /// Changes whenever its record does.
    public FileStamp recordStamp() throws IOException {
        return FileStamp.of(recordFile());
    }

    /// Changes whenever its specification or its record does.
    public List<FileStamp> stamp() throws IOException {
        return List.of(FileStamp.of(specFile()), recordStamp());
    }

    /// Whether this program may write here: not where a newer one has, nor in the home of another
    /// user, who could not read it. Whoever only looks leaves nothing behind there.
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

    /// Without it, a member that was set back to older data would be started, and could vote
    /// against what it has acknowledged. Only a person knows that there is none.
    private static OperatorException indexesDamaged(Path file, RuntimeException cause) {
        return new OperatorException(
                Failure.FAILED,
                ErrorCode.RECORD_DAMAGED,
                "%s is damaged: it tells whose data was set back to an older copy".formatted(file),
                "Nothing was changed.",
                "restore it from a copy; or, if no member's data was set back, as to a snapshot of"
                        + " its disk, remove it, and it is made anew: rm "
                        + file,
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
    public Suspensions orders() throws IOException {
        var file = directory.resolve("records").resolve("orders.json");
        return Files.exists(file) ? StateDirectory.read(file, Suspensions.class) : Suspensions.NONE;
    }

    public void writeOrders(Suspensions orders) throws IOException {
        new RecordFile<>(records().resolve("orders.json"), Suspensions.class).write(orders);
    }

    @Override
    public Map<MemberId, MemberCondition> ailments() throws IOException {
        var file = directory.resolve("records").resolve("ailments.json");
        if (!Files.exists(file)) {
            return Map.of();
        }
        var byId = new TreeMap<MemberId, MemberCondition>();
        StateDirectory.read(file, Ailments.class)
                .ailments()
                .forEach((id, ailment) -> byId.put(MemberId.parse(id), ailment));
        return byId;
    }

    @Override
    public void writeAilments(Map<MemberId, MemberCondition> ailments) throws IOException {
        var byText = new TreeMap<String, MemberCondition>();
        ailments.forEach((id, ailment) -> byText.put(id.toString(), ailment));
        new RecordFile<>(records().resolve("ailments.json"), Ailments.class)
                .write(new Ailments(1, byText));
    }

    /// One that is damaged is replaced by the next, and nobody is kept from anything until then.
    @Override
    public Optional<ReconcileStatus> watchNote() throws IOException {
        var file = directory.resolve("records").resolve("watch.json");
        try {
            return Files.exists(file)
                    ? Optional.of(StateDirectory.read(file, ReconcileStatus.class))
                    : Optional.empty();
        } catch (OperatorException damaged) {
            LOG.atWarn()
                    .addKeyValue("cluster", name())
                    .addKeyValue("problem", damaged.problem())
                    .log("what was last decided is not known");
            return Optional.empty();
        }
    }

    @Override
    public void write(ReconcileStatus note) throws IOException {
        new RecordFile<>(records().resolve("watch.json"), ReconcileStatus.class).write(note);
    }

    public EventLog chronicle() throws IOException {
        return new EventLog(records().resolve("decisions.jsonl"));
    }

    @Override
    public void enter(EventLog.Entry entry) throws IOException {
        chronicle().append(entry);
    }

    @Override
    public List<EventLog.Entry> lasting() throws IOException {
        return chronicle().lasting();
    }

    /// For a file that holders of several roles append to: held until closed.
    public FileLock appending() throws IOException {
        return FileLock.of(records().resolve("append.lock"));
    }

    private Path records() throws IOException {
        return DurableFiles.directory(directory.resolve("records"));
    }

    record Ailments(int format, Map<String, MemberCondition> ailments) {}

    record Indexes(int format, Map<String, Long> applied) {}
}
