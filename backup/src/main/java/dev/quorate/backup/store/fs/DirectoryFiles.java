package dev.quorate.backup.store.fs;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.backup.store.ObjectKey;
import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;

/// The files and directories below a store's root: private to their user, durable once made, and
/// never outside of the root.
public final class DirectoryFiles {

    private final Path root;

    /// Which directory it was when it was opened; empty where there was none.
    private final Optional<Object> identity;

    DirectoryFiles(Path root) {
        this.root = root;
        this.identity = identity(root);
    }

    private static Optional<Object> identity(Path root) {
        try {
            return Optional.ofNullable(
                    Files.readAttributes(root, BasicFileAttributes.class).fileKey());
        } catch (IOException missing) {
            return Optional.empty();
        }
    }

    /// Makes the root, but nothing above it: what lies above may be a disk that is not mounted.
    public static void createRoot(Path root) throws IOException {
        var parent = root.toAbsolutePath().getParent();
        if (Files.isDirectory(root)) {
            return;
        }
        if (parent == null || !Files.isDirectory(parent)) {
            throw DirectoryFailures.parentMissing(root);
        }
        try {
            createDirectory(root);
            DurableFiles.giveToOwner(root);
        } catch (IOException e) {
            throw DirectoryFailures.of(e, root);
        }
    }

    void requireRoot() {
        if (!Files.isDirectory(root)) {
            throw DirectoryFailures.missing(root);
        }
    }

    /// Where an object lies, whether or not it is there.
    ///
    /// A link on the way is refused: it could lead out of the store, and a delete would follow it.
    Path locate(ObjectKey key) {
        requireRoot();
        var path = root;
        for (var segment : key.text().split("/", -1)) {
            path = path.resolve(segment);
            if (Files.isSymbolicLink(path)) {
                throw DirectoryFailures.inTheWay(path, "a symbolic link, which is not followed");
            }
        }
        return path;
    }

    /// Makes the directories that lead to a file, each durable before the next. The first of them
    /// is not made where the root is another directory by now.
    void createParents(Path file) throws IOException {
        var relative = root.relativize(file);
        if (!Files.exists(root.resolve(relative.getName(0))) && !identity.equals(identity(root))) {
            throw DirectoryFailures.unmounted(root);
        }
        var directory = root;
        for (var i = 0; i < relative.getNameCount() - 1; i++) {
            directory = directory.resolve(relative.getName(i));
            createDirectory(directory);
        }
    }

    /// Deletes the directories that a deleted file leaves empty.
    void deleteEmptyParents(Path file) throws IOException {
        try {
            for (var directory = file.getParent();
                    directory != null && !directory.equals(root);
                    directory = directory.getParent()) {
                Files.delete(directory);
                DurableFiles.syncParent(directory);
            }
        } catch (DirectoryNotEmptyException | NoSuchFileException _) {
            // Another object lies in it, or somebody else tidied up as well.
        }
    }

    static void createDirectory(Path directory) throws IOException {
        try {
            Files.createDirectory(directory, DurableFiles.OWNER_DIRECTORY);
            DurableFiles.syncParent(directory);
        } catch (FileAlreadyExistsException _) {
            if (!Files.isDirectory(directory, NOFOLLOW_LINKS)) {
                throw DirectoryFailures.inTheWay(directory, "not a directory");
            }
        }
    }
}
