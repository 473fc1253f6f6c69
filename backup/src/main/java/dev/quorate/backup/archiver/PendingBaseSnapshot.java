package dev.quorate.backup.archiver;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/// Records that a chain started without its base snapshot, so that the snapshot is still taken
/// after a crash.
public final class PendingBaseSnapshot {
    private final Path file;

    /// @param spool the spool directory
    PendingBaseSnapshot(Path spool) {
        this.file = spool.resolve("pending-snapshot");
    }

    /// @param kept the last restorable revision before the chain
    /// @param start the start revision of the chain
    /// @param reason why the revisions in between are missing
    public record Due(LineageId lineage, long kept, long start, String reason) {}

    /// Returns the pending base snapshot of a cluster, if any.
    public static Optional<Due> due(StoredClusterState state) throws IOException {
        return new PendingBaseSnapshot(SpoolState.directory(state)).due();
    }

    Optional<Due> due() throws IOException {
        try {
            var lines = Files.readAllLines(file);
            return Optional.of(
                    new Due(
                            new LineageId(lines.get(0)),
                            Long.parseLong(lines.get(1)),
                            Long.parseLong(lines.get(2)),
                            lines.get(3)));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        }
    }

    synchronized void needed(Due due) throws IOException {
        DurableFiles.directory(
                Objects.requireNonNull(file.getParent(), "the file is in the spool directory"));
        DurableFiles.replace(
                file,
                "%s\n%d\n%d\n%s\n"
                        .formatted(due.lineage(), due.kept(), due.start(), due.reason())
                        .getBytes(StandardCharsets.UTF_8));
    }

    /// Deletes the record unless a newer chain has replaced it in the meantime.
    synchronized void taken(Due served) throws IOException {
        if (due().equals(Optional.of(served))) {
            clear();
        }
    }

    synchronized void clear() throws IOException {
        Files.deleteIfExists(file);
    }
}
