package dev.quorate.io;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/// File operations that are atomic and survive a power failure once they have returned. New files
/// get mode 0600, and new directories 0700.
public final class DurableFiles {
    public static final FileAttribute<?> OWNER_FILE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    public static final FileAttribute<?> OWNER_DIRECTORY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    /// The size up to which a replaced file may use the [DiskReserve].
    private static final int RECORD_BYTES_MAX = 1 << 20;

    private DurableFiles() {}

    /// Replaces a file. Readers see the old or the new content, never a part. Of several concurrent
    /// writers, one wins.
    public static void replace(Path file, byte[] content) throws IOException {
        replace(file, content, true);
    }

    /// Replaces a file atomically but without fsync, for data that may be lost in a power failure.
    public static void replaceWithoutSync(Path file, byte[] content) throws IOException {
        replace(file, content, false);
    }

    private static void replace(Path file, byte[] content, boolean sync) throws IOException {
        Shutdown.blockIfExiting();
        if (content.length > RECORD_BYTES_MAX) {
            DiskReserve.require(parent(file), content.length);
        }
        var partial =
                file.resolveSibling(
                        "." + file.getFileName() + "." + UUID.randomUUID() + ".partial");
        try {
            try (var channel = FileChannel.open(partial, Set.of(CREATE_NEW, WRITE), OWNER_FILE)) {
                writeFully(channel, content);
                if (sync) {
                    channel.force(true);
                }
            }
            Files.move(partial, file, ATOMIC_MOVE, REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(partial);
        }
        if (sync) {
            syncParent(file);
        }
    }

    /// Renames within one file system, replacing the target if it is a file. The caller has already
    /// synced the content.
    public static void rename(Path from, Path to) throws IOException {
        Shutdown.blockIfExiting();
        Files.move(from, to, ATOMIC_MOVE);
        syncParent(to);
        if (!parent(from).equals(parent(to))) {
            syncParent(from);
        }
    }

    /// Flushes the content of a file, or the entries of a directory, to disk.
    public static void sync(Path path) throws IOException {
        try (var channel = FileChannel.open(path, READ)) {
            channel.force(true);
        }
    }

    /// Makes the creation, renaming or deletion of a file durable.
    public static void syncParent(Path path) throws IOException {
        sync(parent(path));
    }

    /// Creates a directory and its missing parents. Existing directories keep their mode.
    public static Path directory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return directory;
        }
        Shutdown.blockIfExiting();
        directory(parent(directory));
        try {
            Files.createDirectory(directory, OWNER_DIRECTORY);
            syncParent(directory);
        } catch (FileAlreadyExistsException raced) {
            if (!Files.isDirectory(directory)) {
                throw raced;
            }
        }
        return directory;
    }

    /// Creates a directory as [#directory] does, and gives it the owner of its parent.
    public static Path directoryOfOwner(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            giveToOwner(directory(directory));
        }
        return directory;
    }

    /// Gives a new directory the owner of its parent. Root creates directories when it reads
    /// another user's state directory, and that user must still be able to write to them.
    public static void giveToOwner(Path created) throws IOException {
        var owner = Files.getOwner(parent(created));
        if (Files.getOwner(created, NOFOLLOW_LINKS).equals(owner)) {
            return;
        }
        try {
            Files.setAttribute(created, "owner:owner", owner, NOFOLLOW_LINKS);
        } catch (FileSystemException denied) {
            // Only root may change an owner, and only root can enter another user's state
            // directory.
        }
    }

    /// Deletes a file or directory tree, if it exists. Symbolic links are deleted, not followed.
    /// Every step is relative to an open directory, so replacing a name with a link cannot redirect
    /// the deletion. Another process may delete the same tree at the same time.
    public static void deleteTree(Path tree) throws IOException {
        if (!Files.exists(tree, NOFOLLOW_LINKS)) {
            return;
        }
        try (var stream = Files.newDirectoryStream(parent(tree))) {
            if (!(stream instanceof SecureDirectoryStream<Path> secure)) {
                throw new IOException("cannot delete %s safely on this platform".formatted(tree));
            }
            deleteIfExists(secure, Objects.requireNonNull(tree.getFileName()));
        }
    }

    private static void deleteIfExists(SecureDirectoryStream<Path> parent, Path name)
            throws IOException {
        try {
            delete(parent, name);
        } catch (NoSuchFileException _) {
            // Another process was faster.
        }
    }

    private static void delete(SecureDirectoryStream<Path> parent, Path name) throws IOException {
        var view = parent.getFileAttributeView(name, BasicFileAttributeView.class, NOFOLLOW_LINKS);
        if (!view.readAttributes().isDirectory()) {
            parent.deleteFile(name);
            return;
        }
        try (var directory = parent.newDirectoryStream(name, NOFOLLOW_LINKS)) {
            for (var entry : directory) {
                deleteIfExists(directory, Objects.requireNonNull(entry.getFileName()));
            }
        }
        parent.deleteDirectory(name);
    }

    /// Creates a file that must not exist yet, and opens it for writing up to the [DiskReserve].
    public static FileChannel create(Path file) throws IOException {
        return DiskReserve.open(file, CREATE_NEW);
    }

    /// Opens a file for appending up to the [DiskReserve], and creates it if needed.
    public static FileChannel append(Path file) throws IOException {
        return DiskReserve.open(file, CREATE, APPEND);
    }

    /// Appends a line. If a crash has truncated the last line, that line is terminated first, so
    /// that the new line is readable.
    public static void appendLine(Path file, String line) throws IOException {
        Shutdown.blockIfExiting();
        var torn = Files.exists(file) && !endsWithLine(file);
        try (var channel = FileChannel.open(file, Set.of(CREATE, APPEND), OWNER_FILE)) {
            writeFully(channel, ((torn ? "\n" : "") + line + "\n").getBytes(UTF_8));
            channel.force(true);
        }
    }

    private static void writeFully(FileChannel channel, byte[] content) throws IOException {
        for (var bytes = ByteBuffer.wrap(content); bytes.hasRemaining(); ) {
            channel.write(bytes);
        }
    }

    private static boolean endsWithLine(Path file) throws IOException {
        try (var channel = FileChannel.open(file, READ)) {
            var last = ByteBuffer.allocate(1);
            return channel.size() == 0
                    || (channel.read(last, channel.size() - 1) == 1 && last.get(0) == '\n');
        }
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.toAbsolutePath().getParent(), "the root has no parent");
    }
}
