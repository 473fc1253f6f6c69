package dev.quorate.backup.archiver;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Deletes segments whose changes are also in a merged segment. A reader may still be using an
/// older listing, so a segment is deleted only if it was already redundant in the previous pass.
public final class MergedSegmentCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(MergedSegmentCleaner.class);
    public static final Duration EVERY = Duration.ofHours(1);

    private final ChangeLog log;
    private final Gate gate;
    private final Path directory;
    private Set<Entry> before = Set.of();

    /// The number of uploads before the last pass that succeeded.
    private long uploadsSeen = -1;

    /// @param directory the scratch directory for downloaded segments
    public MergedSegmentCleaner(ChangeLog log, Gate gate, Path directory) {
        this.log = log;
        this.gate = gate;
        this.directory = directory;
    }

    /// Runs a pass, unless the last one left nothing to delete and no segment was uploaded since.
    ///
    /// @param uploads the number of segments that the archiver has uploaded
    void cleanUpIfUseful(long uploads) throws InterruptedException {
        if (uploads == uploadsSeen && before.isEmpty()) {
            return;
        }
        try {
            cleanUp();
            uploadsSeen = uploads;
        } catch (OperatorException | IOException refused) {
            LOG.atDebug().setCause(refused).log("cannot delete the parts of merged segments");
        }
    }

    void cleanUp() throws IOException, InterruptedException {
        before = cleanUp(before);
    }

    /// @param earlier the result of the previous pass
    /// @return the segments that are redundant now
    public Set<Entry> cleanUp(Set<Entry> earlier) throws IOException, InterruptedException {
        var now = log.catalog().replaced();
        for (var merged : now.entrySet()) {
            if (earlier.containsAll(merged.getValue()) && intact(merged.getKey())) {
                for (var part : merged.getValue()) {
                    gate.passExclusive();
                    log.delete(part);
                }
            }
        }
        return now.values().stream().flatMap(List::stream).collect(Collectors.toSet());
    }

    /// Verifies the merged segment, because its parts are the only other copy.
    private boolean intact(Entry merged) throws IOException {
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
