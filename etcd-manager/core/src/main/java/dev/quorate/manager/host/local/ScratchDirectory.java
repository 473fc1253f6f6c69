package dev.quorate.manager.host.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.OperatorException;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// The only source of paths for temporary files and directories with cluster data. Each name
/// identifies this process, and [ScratchCleanup] deletes whatever still has such a name when the
/// process has ended. That includes names with a leading dot or another suffix. To keep a file,
/// rename it.
///
/// The caller creates each file, with access only for its owner, and deletes it when it is done.
public record ScratchDirectory(Path directory) {
    /// A file without an index is deleted by age if its process is not visible. A file is read soon
    /// after it is written, and deleting it does not affect a process that has it open.
    private static final Duration FOREIGN_FILE_MAX_AGE = Duration.ofHours(1);

    /// Opens a directory that only Quorate uses, and creates it with mode 0700 if necessary. It
    /// also deletes the files of processes that have exited since the sweep, or have no index.
    public static ScratchDirectory at(Path directory) throws IOException {
        var scratch = new ScratchDirectory(DurableFiles.directory(directory));
        ScratchCleanup.awaitSweep();
        scratch.deleteAbandoned();
        return scratch;
    }

    /// Returns the directory for a command that does not use the state directory. Prefers
    /// `/var/tmp`, because `/tmp` is often in memory and a snapshot can have several GiB.
    public static ScratchDirectory outsideState(Map<String, String> environment) {
        String configured = environment.getOrDefault("TMPDIR", "");
        if (!configured.isEmpty()) {
            return new ScratchDirectory(Path.of(configured));
        }
        Path disk = Path.of("/var/tmp");
        return new ScratchDirectory(Files.isWritable(disk) ? disk : Path.of("/tmp"));
    }

    /// Returns the directory of an output file, from which a rename can publish that file.
    public static ScratchDirectory beside(Path file) {
        return new ScratchDirectory(file.toAbsolutePath().resolveSibling(""));
    }

    /// Returns an unused path.
    public Path newFile() {
        return path("snapshot", random() + ".db");
    }

    /// Returns an unused, hidden path, for a directory that other programs read too.
    public Path newHiddenFile() {
        return path(".quorate", random() + ".partial");
    }

    /// Returns the same path whenever this process passes the same name.
    public Path named(String name) {
        return path("quorate", name);
    }

    private Path path(String kind, String suffix) {
        ScratchCleanup.track(directory);
        return directory.resolve(kind + "-" + ScratchOwner.current().id() + "-" + suffix);
    }

    private static String random() {
        return UUID.randomUUID().toString().substring(ScratchOwner.TOKEN_LENGTH + 1);
    }

    /// @throws OperatorException unless `bytes` fit outside the [DiskReserve]
    public void requireSpace(long bytes) {
        DiskReserve.require(directory, bytes);
    }

    private void deleteAbandoned() throws IOException {
        try (var files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Optional<ScratchOwner> owner = ScratchOwner.of(file);
                if (owner.isPresent() && isAbandoned(file, owner.get())) {
                    ScratchCleanup.deleteAbandoned(file);
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while cleaning up " + directory);
        }
    }

    private static boolean isAbandoned(Path file, ScratchOwner owner) throws IOException {
        if (owner.isVisible()) {
            return !owner.isSeenRunning();
        }
        if (ScratchCleanup.isIndexed(owner)) {
            return false;
        }
        try {
            var written = Files.getLastModifiedTime(file, NOFOLLOW_LINKS).toInstant();
            return written.plus(FOREIGN_FILE_MAX_AGE).isBefore(Instant.now());
        } catch (NoSuchFileException _) {
            return false;
        }
    }
}
