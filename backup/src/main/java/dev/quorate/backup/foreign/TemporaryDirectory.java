package dev.quorate.backup.foreign;

import dev.quorate.ErrorCode;
import dev.quorate.Text;
import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/// A directory with mode 0700 for copies of a snapshot, which contain secrets. It is created on
/// first use, and deleted when it is closed or a signal terminates the process.
public final class TemporaryDirectory implements AutoCloseable {
    /// The disk may be shared with a running etcd, so it is never filled.
    private static final long RESERVE_BYTES_MIN = 64L << 20;

    private static final long RESERVE_BYTES_MAX = 2L << 30;

    private final Path directory;
    private final Thread atExit = new Thread(this::deleteAtExit, "delete-temporary-directory");
    private boolean created;

    /// @param directory an unpredictable name in an existing directory
    public TemporaryDirectory(Path directory) {
        this.directory = directory;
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
        requireSpace(bytes);
        return directory.resolve(name);
    }

    private void requireSpace(long bytes) throws IOException {
        var disk = Files.getFileStore(directory);
        long reserve = Math.clamp(disk.getTotalSpace() / 10, RESERVE_BYTES_MIN, RESERVE_BYTES_MAX);
        if (disk.getUsableSpace() < bytes + reserve) {
            var parent = Objects.requireNonNull(directory.getParent());
            throw ErrorCode.SCRATCH_SPACE.error(
                    "not enough space in %s: a copy of the snapshot would leave less than %s free"
                            .formatted(parent, Text.size(reserve)),
                    "free up space in " + parent);
        }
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
