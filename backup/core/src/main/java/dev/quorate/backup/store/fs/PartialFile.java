package dev.quorate.backup.store.fs;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.quorate.OperatorException;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.DigestingOutput;
import dev.quorate.io.DurableFiles;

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
    /// The most that one call writes.
    private static final int BLOCK_BYTES_MAX = 1 << 20;

    /// The most that one call syncs. A single sync of a large file could exceed the time limit.
    private static final int UNSYNCED_BYTES_MAX = 16 << 20;

    private final Path root;
    private final DirectoryCalls calls;
    private final Path path;
    private long unsyncedBytes;

    PartialFile(Path root, DirectoryCalls calls, Path path) {
        this.root = root;
        this.calls = calls;
        this.path = path;
    }

    /// Writes and syncs the content.
    ///
    /// @param useReserve whether the file may use the [DiskReserve]
    ContentDigest write(ObjectSource source, boolean useReserve)
            throws IOException, InterruptedException {
        FileChannel channel = calls.get(() -> create(useReserve));
        try {
            var out =
                    new DigestingOutput(
                            (bytes, offset, length) -> append(channel, bytes, offset, length));
            source.writeTo(out);
            force(channel);
            return out.digest();
        } finally {
            calls.cleanUp(channel::close);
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
        for (int done = 0; done < length; ) {
            var block =
                    ByteBuffer.wrap(bytes, offset + done, Math.min(length - done, BLOCK_BYTES_MAX));
            int written = calls.transfer(() -> writeBlock(channel, block));
            done += written;
            unsyncedBytes += written;
            if (unsyncedBytes >= UNSYNCED_BYTES_MAX) {
                force(channel);
            }
        }
    }

    private int writeBlock(FileChannel channel, ByteBuffer block) throws IOException {
        try {
            return channel.write(block);
        } catch (OperatorException refusal) {
            throw DirectoryFailures.reserveReached(refusal);
        } catch (IOException e) {
            throw DirectoryFailures.of(e, root);
        }
    }

    private void force(FileChannel channel) throws IOException {
        try {
            calls.run(() -> channel.force(true));
            unsyncedBytes = 0;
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
            calls.run(() -> Files.createLink(target, path));
        } catch (FileAlreadyExistsException | NoSuchFileException e) {
            throw e;
        } catch (UnsupportedOperationException e) {
            throw DirectoryFailures.noLinks(target, e);
        } catch (FileSystemException e) {
            if (DirectoryFailures.refusesLinks(e)) {
                throw DirectoryFailures.noLinks(target, e);
            }
            throw e;
        }
    }

    /// Renames the file, replacing any existing object.
    ///
    /// @throws NoSuchFileException if the directory does not exist
    void replace(Path target) throws IOException {
        if (calls.get(() -> Files.isDirectory(target, NOFOLLOW_LINKS))) {
            throw DirectoryFailures.unexpectedFile(target, "a directory, not a file");
        }
        calls.run(() -> Files.move(path, target, StandardCopyOption.ATOMIC_MOVE));
    }

    /// Tries to delete the file. A file that remains is deleted by a later writer.
    @Override
    public void close() {
        calls.cleanUp(() -> Files.deleteIfExists(path));
    }
}
