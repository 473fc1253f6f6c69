package dev.quorate.backup.store.fs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/// Manages temporary files in a dedicated directory under the root. They are on the same file
/// system as the objects, are never listed, and can be found without scanning the store.
final class PartialFiles {
    static final String DIRECTORY = ".partial";

    private static final Pattern OWN = Pattern.compile("quorate-[0-9a-f-]{36}\\.partial");

    private final Path directory;
    private final Duration abandonedAfter;
    private final AtomicBoolean swept = new AtomicBoolean();

    PartialFiles(Path root, Duration abandonedAfter) {
        this.directory = root.resolve(DIRECTORY);
        this.abandonedAfter = abandonedAfter;
    }

    /// Returns a new temporary path. The first call also deletes old files left by crashed writers.
    Path next(Instant now) throws IOException {
        DirectoryFiles.createDirectory(directory);
        if (swept.compareAndSet(false, true)) {
            sweep(now);
        }
        return directory.resolve("quorate-" + UUID.randomUUID() + ".partial");
    }

    private void sweep(Instant now) throws IOException {
        try (var files = Files.newDirectoryStream(directory)) {
            for (var file : files) {
                if (OWN.matcher(file.getFileName().toString()).matches() && abandoned(file, now)) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    /// Returns whether a partial file has been unmodified for too long. An active writer keeps
    /// updating the modification time.
    private boolean abandoned(Path file, Instant now) throws IOException {
        try {
            return Files.getLastModifiedTime(file).toInstant().plus(abandonedAfter).isBefore(now);
        } catch (NoSuchFileException _) {
            return false;
        }
    }
}
