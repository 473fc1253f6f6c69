package dev.quorate.backup.foreign;

import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/// A directory with mode 0700 in a [ScratchDirectory], for copies of a snapshot, which contain
/// secrets. It is created on first use, and deleted when it is closed.
public final class TemporaryDirectory implements AutoCloseable {
    private final ScratchDirectory parent;

    /// The variable that moves the directory, for a refusal of [DiskReserve].
    private final Optional<String> setting;

    private @Nullable Path directory;

    public TemporaryDirectory(ScratchDirectory parent) {
        this(parent, Optional.empty());
    }

    private TemporaryDirectory(ScratchDirectory parent, Optional<String> setting) {
        this.parent = parent;
        this.setting = setting;
    }

    /// Returns a directory for a command that does not use the state directory.
    public static TemporaryDirectory outsideState(Map<String, String> environment) {
        return new TemporaryDirectory(
                ScratchDirectory.outsideState(environment), Optional.of("TMPDIR"));
    }

    /// Returns a path in the directory, after checking the free space.
    ///
    /// @param bytes the number of bytes that will be written to it
    public Path resolve(String name, long bytes) throws IOException {
        if (directory == null) {
            Path created =
                    Files.createDirectory(parent.newHiddenFile(), DurableFiles.OWNER_DIRECTORY);
            setting.ifPresent(variable -> DiskReserve.register(created, variable));
            directory = created;
        }
        DiskReserve.require(directory, bytes);
        return directory.resolve(name);
    }

    @Override
    public void close() throws IOException {
        if (directory != null) {
            DurableFiles.deleteTree(directory);
        }
    }
}
