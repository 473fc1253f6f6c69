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

/// Manages the paths under a store's root. They are private to the owner, created durably, and
/// never outside the root. The methods may block, so they run inside [DirectoryCalls].
public final class DirectoryFiles {

    private final Path root;

    /// The root's file key when the store was opened; empty if it did not exist.
    private final Optional<Object> fileKey;

    DirectoryFiles(Path root, DirectoryCalls calls) {
        this.root = root;
        this.fileKey = calls.getUnchecked(() -> fileKey(root));
    }

    private static Optional<Object> fileKey(Path root) {
        try {
            return Optional.ofNullable(
                    Files.readAttributes(root, BasicFileAttributes.class).fileKey());
        } catch (IOException missing) {
            return Optional.empty();
        }
    }

    /// Creates the root but not its parents, which may be on a disk that is not mounted.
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

    /// Returns the path of an object, whether or not it exists.
    ///
    /// Symbolic links are rejected, because a delete could follow one out of the store.
    Path locate(ObjectKey key) {
        requireRoot();
        var path = root;
        for (var segment : key.text().split("/", -1)) {
            path = path.resolve(segment);
            if (Files.isSymbolicLink(path)) {
                throw DirectoryFailures.unexpectedFile(
                        path, "a symbolic link, which Quorate does not follow");
            }
        }
        return path;
    }

    /// Durably creates a file's parent directories. Refuses to create the top one if the root is no
    /// longer the directory that was opened.
    void createParents(Path file) throws IOException {
        var relative = root.relativize(file);
        if (!Files.exists(root.resolve(relative.getName(0))) && !fileKey.equals(fileKey(root))) {
            throw DirectoryFailures.unmounted(root);
        }
        var directory = root;
        for (var i = 0; i < relative.getNameCount() - 1; i++) {
            directory = directory.resolve(relative.getName(i));
            createDirectory(directory);
        }
    }

    /// Deletes the parent directories that a deletion has left empty.
    void deleteEmptyParents(Path file) throws IOException {
        try {
            for (var directory = file.getParent();
                    directory != null && !directory.equals(root);
                    directory = directory.getParent()) {
                Files.delete(directory);
                DurableFiles.syncParent(directory);
            }
        } catch (DirectoryNotEmptyException | NoSuchFileException _) {
            // The directory contains another object, or another process has already deleted it.
        }
    }

    static void createDirectory(Path directory) throws IOException {
        try {
            Files.createDirectory(directory, DurableFiles.OWNER_DIRECTORY);
            DurableFiles.syncParent(directory);
        } catch (FileAlreadyExistsException _) {
            if (!Files.isDirectory(directory, NOFOLLOW_LINKS)) {
                throw DirectoryFailures.unexpectedFile(directory, "not a directory");
            }
        }
    }
}
