package dev.quorate.manager.host.local;

import dev.quorate.OperatorException;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A directory for large temporary files. Each file name identifies the process that created it, so
/// that files left by a killed process can be told from files in use.
///
/// @param directory has mode 0700, because the files contain cluster data
public record ScratchDirectory(Path directory) {
    private static final Pattern NAME =
            Pattern.compile(
                    "\\.?snapshot-(\\d+)-(\\d+)(?:-(\\d+))?-[0-9a-f-]{36}\\.db(\\.\\d+)?(\\.partial)?");

    /// Processes in other PID namespaces are not visible, so their files are deleted by age. A file
    /// is read soon after it is written, and deleting it does not affect a process that has it
    /// open.
    private static final Duration FOREIGN_FILE_MAX_AGE = Duration.ofHours(1);

    /// Creates the directory if necessary and deletes the files of processes that have exited.
    public static ScratchDirectory at(Path directory) throws IOException {
        var scratch = new ScratchDirectory(DurableFiles.directory(directory));
        scratch.deleteAbandoned();
        return scratch;
    }

    /// Returns an unused path. The caller creates and deletes the file. Cleanup also covers the
    /// same name with the suffix `.partial`.
    public Path newFile() {
        var pid = ProcessHandle.current().pid();
        var start = ProcessStart.of(pid).orElseThrow();
        return directory.resolve(
                "snapshot-%d-%d-%s-%s.db"
                        .formatted(pid, start.ticks(), namespace(), UUID.randomUUID()));
    }

    /// Deletes the directory if it is empty.
    public void removeWhenEmpty() throws IOException {
        try {
            Files.deleteIfExists(directory);
        } catch (DirectoryNotEmptyException inUse) {
            // The last process that uses the directory deletes it.
        }
    }

    /// @throws OperatorException unless `bytes` fit outside the [DiskReserve]
    public void requireSpace(long bytes) {
        DiskReserve.require(directory, bytes);
    }

    private void deleteAbandoned() throws IOException {
        try (var files = Files.list(directory)) {
            for (var newFile : files.toList()) {
                var name = NAME.matcher(newFile.getFileName().toString());
                if (name.matches() && abandoned(newFile, name)) {
                    deleteIfExists(newFile);
                }
            }
        }
    }

    private static void deleteIfExists(Path path) throws IOException {
        try {
            DurableFiles.deleteTree(path);
        } catch (NoSuchFileException _) {
            // Another process is deleting it too.
        }
    }

    private static boolean abandoned(Path newFile, Matcher name) throws IOException {
        if (namespace().equals(name.group(3))) {
            return !alive(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)));
        }
        try {
            var written = Files.getLastModifiedTime(newFile).toInstant();
            return written.plus(FOREIGN_FILE_MAX_AGE).isBefore(Instant.now());
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    /// Returns the number in `pid:[4026531836]`.
    private static String namespace() {
        return ProcessStart.namespace().replaceAll("\\D", "");
    }

    private static boolean alive(long pid, long startTicks) {
        return ProcessStart.of(pid).filter(start -> start.ticks() == startTicks).isPresent();
    }
}
