package dev.quorate.backup.store.fs;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.OperatorException;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.DigestingOutput;
import dev.quorate.io.DurableFiles;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/// The temporary file of an object that is being written. It is not listed until it gets its final
/// name.
final class PartialFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PartialFile.class);

    private final Path root;
    private final Path path;

    PartialFile(Path root, Path path) {
        this.root = root;
        this.path = path;
    }

    /// Writes and syncs the content.
    ///
    /// @param useReserve whether the file may use the [DiskReserve]
    ContentDigest write(ObjectSource source, boolean useReserve)
            throws IOException, InterruptedException {
        try (var channel = create(useReserve)) {
            var out =
                    new DigestingOutput(
                            (bytes, offset, length) -> append(channel, bytes, offset, length));
            source.writeTo(out);
            force(channel);
            return out.digest();
        }
    }

    private FileChannel create(boolean useReserve) throws IOException {
        try {
            if (useReserve) {
                return FileChannel.open(
                        path,
                        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                        DurableFiles.OWNER_FILE);
            }
            return DurableFiles.create(path);
        } catch (IOException e) {
            throw DirectoryFailures.of(e, root);
        }
    }

    private void append(FileChannel channel, byte[] bytes, int offset, int length)
            throws IOException {
        try {
            for (var buffer = ByteBuffer.wrap(bytes, offset, length); buffer.hasRemaining(); ) {
                channel.write(buffer);
            }
        } catch (OperatorException refusal) {
            throw DirectoryFailures.reserveReached(refusal);
        } catch (IOException e) {
            throw DirectoryFailures.of(e, root);
        }
    }

    private void force(FileChannel channel) throws IOException {
        try {
            channel.force(true);
        } catch (IOException e) {
            throw DirectoryFailures.of(e, root);
        }
    }

    /// Links the file to a name that must not exist. Only one of two concurrent calls succeeds.
    ///
    /// @throws FileAlreadyExistsException if the name exists
    /// @throws NoSuchFileException if the directory does not exist
    void link(Path target) throws IOException {
        try {
            Files.createLink(target, path);
        } catch (FileAlreadyExistsException | NoSuchFileException e) {
            throw e;
        } catch (UnsupportedOperationException e) {
            throw DirectoryFailures.noLinks(target, e);
        } catch (FileSystemException e) {
            // link(2) returns EPERM if the file system does not support hard links.
            if (String.valueOf(e.getReason()).contains("Operation not permitted")) {
                throw DirectoryFailures.noLinks(target, e);
            }
            throw e;
        }
    }

    /// Renames the file, replacing any existing object.
    ///
    /// @throws NoSuchFileException if the directory does not exist
    void replace(Path target) throws IOException {
        if (Files.isDirectory(target, NOFOLLOW_LINKS)) {
            throw DirectoryFailures.unexpectedFile(target, "a directory, not a file");
        }
        Files.move(path, target, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void close() {
        try {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            LOG.atDebug()
                    .addKeyValue("file", path)
                    .setCause(e)
                    .log("cannot delete partial file; leaving it for later cleanup");
        }
    }
}
