package dev.quorate.backup.foreign;

import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;

/// A directory with mode 0700 for copies of a snapshot, which contain secrets. It is created on
/// first use, and deleted when it is closed or a signal terminates the process.
public final class TemporaryDirectory implements AutoCloseable {

    private final Path directory;
    private final Thread atExit = new Thread(this::deleteAtExit, "delete-temporary-directory");
    private boolean created;

    /// @param directory an unpredictable name in an existing directory
    public TemporaryDirectory(Path directory) {
        this.directory = directory;
    }

    /// Returns a directory for a command that does not use the state directory. Prefers `/var/tmp`,
    /// because `/tmp` is often in memory and a snapshot can have several GiB.
    public static TemporaryDirectory outsideState(Map<String, String> environment) {
        var configured = environment.getOrDefault("TMPDIR", "");
        var disk = Path.of("/var/tmp");
        Path parent;
        if (!configured.isEmpty()) {
            parent = Path.of(configured);
        } else if (Files.isWritable(disk)) {
            parent = disk;
        } else {
            parent = Path.of("/tmp");
        }
        var directory = parent.resolve("quorate-" + UUID.randomUUID());
        DiskReserve.register(directory, "TMPDIR");
        return new TemporaryDirectory(directory);
    }

    /// Returns a path in the directory, after checking the free space.
    ///
    /// @param bytes the number of bytes that will be written to it
    public Path resolve(String name, long bytes) throws IOException {
        if (!created) {
            Files.createDirectory(directory, DurableFiles.OWNER_DIRECTORY);
            created = true;
            Runtime.getRuntime().addShutdownHook(atExit);
        }
        DiskReserve.require(directory, bytes);
        return directory.resolve(name);
    }

    private void deleteAtExit() {
        try {
            DurableFiles.deleteTree(directory);
        } catch (IOException _) {
            // The process is exiting, and only the owner can read the remaining files.
        }
    }

    @Override
    public void close() throws IOException {
        if (created) {
            DurableFiles.deleteTree(directory);
            try {
                Runtime.getRuntime().removeShutdownHook(atExit);
            } catch (IllegalStateException _) {
                // The hook is already running.
            }
        }
    }
}
