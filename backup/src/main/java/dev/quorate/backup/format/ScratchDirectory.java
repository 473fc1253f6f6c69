package dev.quorate.backup.format;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.ProcessStart;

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

/// A directory for large files that live as long as one command. Each carries the process that made
/// it in its name, so that what a killed one left behind is told from what is in use.
///
/// @param directory mode 0700, since the files hold a cluster's data
public record ScratchDirectory(Path directory) {
    private static final Pattern NAME =
            Pattern.compile(
                    "\\.?snapshot-(\\d+)-(\\d+)(?:-(\\d+))?-[0-9a-f-]{36}\\.db"
                            + "(\\.\\d+)?(\\.partial)?");

    /// Nobody here sees who lives in another container, so the time of a file decides: it is read
    /// soon after it was written, and whoever has it open can do without its name.
    private static final Duration UNSEEN_MAX = Duration.ofHours(1);

    /// Makes the directory where it is missing, and removes what dead processes left in it.
    public static ScratchDirectory at(Path directory) throws IOException {
        var scratch = new ScratchDirectory(DurableFiles.directory(directory));
        scratch.sweep();
        return scratch;
    }

    /// A new name; the file is the caller's to make and to delete. What is made under another name
    /// first, which ends in `.partial`, is swept like it.
    public Path file() {
        var pid = ProcessHandle.current().pid();
        var start = ProcessStart.of(pid).orElseThrow();
        return directory.resolve(
                "snapshot-%d-%d-%s-%s.db"
                        .formatted(pid, start.ticks(), namespace(), UUID.randomUUID()));
    }

    /// Removes the directory when nobody has a file in it.
    public void removeWhenEmpty() throws IOException {
        try {
            Files.deleteIfExists(directory);
        } catch (DirectoryNotEmptyException inUse) {
            // It is the last one's to remove.
        }
    }

    /// @throws OperatorException when fewer bytes are free
    public void require(long bytes) throws IOException {
        long free = Files.getFileStore(directory).getUsableSpace();
        if (free < bytes) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.SCRATCH_SPACE,
                    "%s has %d bytes free, and %d are needed".formatted(directory, free, bytes),
                    "Nothing was changed.",
                    "free some space there");
        }
    }

    private void sweep() throws IOException {
        try (var files = Files.list(directory)) {
            for (var file : files.toList()) {
                var name = NAME.matcher(file.getFileName().toString());
                if (name.matches() && abandoned(file, name)) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    private static boolean abandoned(Path file, Matcher name) throws IOException {
        if (namespace().equals(name.group(3))) {
            return !alive(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)));
        }
        try {
            var written = Files.getLastModifiedTime(file).toInstant();
            return written.plus(UNSEEN_MAX).isBefore(Instant.now());
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    /// The number in `pid:[4026531836]`.
    private static String namespace() {
        return ProcessStart.namespace().replaceAll("\\D", "");
    }

    private static boolean alive(long pid, long startTicks) {
        return ProcessStart.of(pid).filter(start -> start.ticks() == startTicks).isPresent();
    }
}
