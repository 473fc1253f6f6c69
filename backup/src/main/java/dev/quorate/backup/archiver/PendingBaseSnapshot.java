package dev.quorate.backup.archiver;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/// A snapshot that is still to be taken for a chain which has begun without one. Whoever goes on
/// with that chain after a crash takes it.
public final class PendingBaseSnapshot {
    private final Path file;

    /// @param spool the archiver's directory
    PendingBaseSnapshot(Path spool) {
        this.file = spool.resolve("late-base");
    }

    /// @param kept the last revision before that can be brought back
    /// @param start of the chain
    /// @param reason why those between are missing
    public record Due(LineageId lineage, long kept, long start, String reason) {}

    /// Empty when the archive of this manager waits for none.
    public static Optional<Due> due(FileClusterState home) throws IOException {
        return new PendingBaseSnapshot(SpoolState.directory(home)).due();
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
                Objects.requireNonNull(file.getParent(), "it lies in the spool's directory"));
        DurableFiles.replace(
                file,
                "%s\n%d\n%d\n%s\n"
                        .formatted(due.lineage(), due.kept(), due.start(), due.reason())
                        .getBytes(StandardCharsets.UTF_8));
    }

    /// Another chain may have begun without one meanwhile.
    synchronized void taken(Due served) throws IOException {
        if (due().equals(Optional.of(served))) {
            forget();
        }
    }

    synchronized void forget() throws IOException {
        Files.deleteIfExists(file);
    }
}
