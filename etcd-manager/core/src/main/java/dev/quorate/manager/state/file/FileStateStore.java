package dev.quorate.manager.state.file;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.FileLock;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.StateHeader;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.StateStore;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Optional;

/// Stores each key as a file below a directory.
public record FileStateStore(Path root) implements StateStore {
    /// @throws OperatorException if this user may not read the directory
    public static FileStateStore open(Path root) throws IOException {
        var store = new FileStateStore(root);
        try {
            var _ = store.read(StateHeader.KEY);
        } catch (AccessDeniedException closed) {
            throw wrongOwner(root, owner(root.resolve(StateHeader.KEY)), "read", closed);
        }
        return store;
    }

    @Override
    public boolean shared() {
        return false;
    }

    @Override
    public String location(String key) {
        return root.resolve(key).toString();
    }

    @Override
    public Optional<byte[]> read(String key) throws IOException {
        try {
            return Optional.of(Files.readAllBytes(root.resolve(key)));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    @Override
    public void write(String key, byte[] value, Durability durability) throws IOException {
        if (durability == Durability.NONE) {
            DurableFiles.replaceWithoutSync(creatable(key), value);
        } else {
            DurableFiles.replace(creatable(key), value);
        }
    }

    @Override
    public void append(String key, String line) throws IOException {
        var file = creatable(key);
        var fresh = !Files.exists(file);
        DurableFiles.appendLine(file, line);
        if (fresh) {
            DurableFiles.syncParent(file);
        }
    }

    @Override
    public void delete(String key) throws IOException {
        DurableFiles.deleteTree(root.resolve(key));
    }

    @Override
    public List<String> list(String directory) throws IOException {
        if (!Files.isDirectory(root.resolve(directory))) {
            return List.of();
        }
        try (var entries = Files.list(root.resolve(directory))) {
            return entries.map(entry -> entry.getFileName().toString())
                    .filter(name -> !name.endsWith(".partial"))
                    .sorted()
                    .toList();
        }
    }

    @Override
    public StateStamp stamp(String key) throws IOException {
        return StateStamp.of(root.resolve(key));
    }

    @Override
    public boolean exists(String key) {
        return Files.exists(root.resolve(key));
    }

    @Override
    public void move(String from, String to) throws IOException {
        DurableFiles.rename(root.resolve(from), creatable(to));
    }

    @Override
    public Path files(String key) {
        return root.resolve(key);
    }

    @Override
    public void changeFiles(String key, FileChange change) throws IOException {
        var _ = creatable(key);
        change.run();
    }

    @Override
    public LockManager locks(String directory, EpochSource past) throws IOException {
        return new FileLockManager(DurableFiles.directory(root.resolve(directory)), past);
    }

    @Override
    public Closeable mutex(String key) throws IOException {
        return FileLock.of(creatable(key))::close;
    }

    @Override
    public void requireWritable() throws IOException {
        requireWritable(root);
    }

    /// Refuses to write to the state directory of a newer version or of another user. Another user
    /// could not read the new files, which would stop that user's daemon from repairing clusters.
    ///
    /// @param inside a directory within the state directory
    static void requireWritable(Path inside) throws IOException {
        var root = inside.toAbsolutePath();
        while (!Files.exists(root.resolve(StateHeader.KEY))) {
            if (root.getParent() == null) {
                return;
            }
            root = root.getParent();
        }
        StateHeader.requireWritable(new FileStateStore(root));
        var owner = Files.getOwner(root.resolve(StateHeader.KEY));
        // Create a file to find out, because some file systems map the owner to another user.
        var written = Files.createTempFile(inside, ".", ".partial");
        try {
            if (!Files.getOwner(written).equals(owner)) {
                throw wrongOwner(root, owner, "write to", null);
            }
        } finally {
            Files.delete(written);
        }
    }

    /// Returns the owner of a file, or of its nearest visible ancestor.
    private static UserPrincipal owner(Path file) throws IOException {
        var place = file.toAbsolutePath();
        while (!Files.exists(place) && place.getParent() != null) {
            place = place.getParent();
        }
        return Files.getOwner(place);
    }

    private static OperatorException wrongOwner(
            Path root, UserPrincipal owner, String verb, @Nullable Throwable cause) {
        return ErrorCode.IO_ERROR.error(
                "cannot %s state directory %s as %s: it belongs to %s"
                        .formatted(verb, root, System.getProperty("user.name"), owner.getName()),
                Remedy.shell(
                        "sudo -u %s QUORATE_HOME=%s quorate ...".formatted(owner.getName(), root)),
                cause);
    }

    private Path creatable(String key) throws IOException {
        var file = root.resolve(key);
        DurableFiles.directory(file.toAbsolutePath().resolveSibling(""));
        return file;
    }

    @Override
    public void close() {}
}
