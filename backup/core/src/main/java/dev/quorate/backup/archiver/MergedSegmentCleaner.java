package dev.quorate.backup.archiver;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.backup.status.CleanupRefusal;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Deletes segments whose changes are also in a merged segment. A reader may still be using an
/// older listing, so a segment is deleted only if it was already redundant in the previous pass.
public final class MergedSegmentCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(MergedSegmentCleaner.class);
    public static final Duration EVERY = Duration.ofHours(1);
    public static final Duration RETRY = Duration.ofMinutes(1);

    private final String store;
    private final Gate gate;
    private final Path directory;
    private final StateRecord<CleanupRefusal> refusal;
    private Set<Entry> before = Set.of();

    /// The merged segments whose parts the last pass could not delete. A retry needs no listing.
    private final Map<Entry, List<Entry>> due = new LinkedHashMap<>();

    /// The segment that this pass has verified last. A retry does not download it again.
    private Optional<Entry> verified = Optional.empty();

    /// The number of uploads before the last pass that succeeded.
    private long uploadsSeen = -1;

    /// @param store the ID of the store whose log the methods get
    /// @param directory the scratch directory for downloaded segments
    /// @param refusal where status finds the store's refusal
    public MergedSegmentCleaner(
            String store, Gate gate, Path directory, StateRecord<CleanupRefusal> refusal) {
        this.store = store;
        this.gate = gate;
        this.directory = directory;
        this.refusal = refusal;
    }

    public String store() {
        return store;
    }

    /// Runs a pass, unless the last one left nothing to delete and no segment was uploaded since.
    ///
    /// @param uploads the number of segments that the archiver has uploaded
    void cleanUpIfUseful(ChangeLog log, long uploads) throws IOException, InterruptedException {
        if (uploads != uploadsSeen || !before.isEmpty()) {
            cleanUp(log);
            uploadsSeen = uploads;
        }
    }

    /// Lists the log, and deletes the parts that the previous pass has also found.
    public void cleanUp(ChangeLog log) throws IOException, InterruptedException {
        var replaced = log.catalog().replaced();
        due.clear();
        verified = Optional.empty();
        replaced.forEach((merged, parts) -> {
            if (before.containsAll(parts)) {
                due.put(merged, parts);
            }
        });
        before = replaced.values().stream().flatMap(List::stream).collect(Collectors.toSet());
        if (before.isEmpty()) {
            endRefusal();
        }
        deleteDue(log);
    }

    /// Returns whether a pass has failed before it had deleted everything.
    public boolean unfinished() {
        return !due.isEmpty();
    }

    /// Deletes what is left of the last pass.
    public void deleteDue(ChangeLog log) throws IOException, InterruptedException {
        if (due.isEmpty()) {
            return;
        }
        for (Entry merged : List.copyOf(due.keySet())) {
            if (verified.equals(Optional.of(merged)) || intact(log, merged)) {
                verified = Optional.of(merged);
                for (Entry part : due.getOrDefault(merged, List.of())) {
                    gate.passExclusive();
                    delete(log, part);
                }
            }
            due.remove(merged);
        }
        endRefusal();
    }

    private void delete(ChangeLog log, Entry part) throws IOException {
        try {
            log.delete(part);
        } catch (OperatorException failed) {
            // An outage of the store has its own condition.
            if (failed.code() == ErrorCode.STORE_DENIED) {
                refusal.write(
                        new CleanupRefusal(1, store, failed.problem()), StateStore.Durability.NONE);
            }
            throw failed;
        }
    }

    private void endRefusal() throws IOException {
        if (refusal.bytes().isPresent()) {
            refusal.delete();
        }
    }

    /// Verifies the merged segment, because its parts are the only other copy.
    private boolean intact(ChangeLog log, Entry merged) throws IOException {
        Optional<Problem> problem;
        try {
            problem = log.inspect(merged, ScratchDirectory.at(directory));
        } catch (UnreadableException _) {
            return false;
        }
        problem.ifPresent(text ->
                LOG.atWarn().addKeyValue("segment", merged.key()).log("merged segment {}", text));
        return problem.isEmpty();
    }
}
