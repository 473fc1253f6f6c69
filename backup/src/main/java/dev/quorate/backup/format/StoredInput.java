package dev.quorate.backup.format;

import dev.quorate.OperatorException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/// Reads an object and distinguishes a corrupt object from a store outage. If the store responds
/// but a read fails twice at the same offset, only that object is reported as unreadable.
public final class StoredInput extends InputStream {
    private static final int RETRY_BYTES = 64 << 10;

    private final BackupStore store;
    private final ObjectKey key;
    private final InputStream in;
    private long position;

    private StoredInput(BackupStore store, ObjectKey key, InputStream in, long position) {
        this.store = store;
        this.key = key;
        this.in = in;
        this.position = position;
    }

    /// @throws UnreadableException if the object exists but cannot be read; later reads throw it
    ///   too
    /// @throws NoSuchFileException if the object does not exist
    public static StoredInput open(BackupStore store, ObjectKey key, long offset)
            throws IOException {
        try {
            return new StoredInput(store, key, store.open(key, offset), offset);
        } catch (NoSuchFileException gone) {
            throw gone;
        } catch (IOException | OperatorException failed) {
            var corruption = corruption(store, key, offset, failed);
            if (corruption.isPresent()) {
                throw corruption.get();
            }
            throw failed;
        }
    }

    @Override
    public int read() throws IOException {
        var one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        try {
            int read = in.read(buffer, offset, length);
            position += Math.max(read, 0);
            return read;
        } catch (IOException | OperatorException failed) {
            var corruption = corruption(store, key, position, failed);
            if (corruption.isPresent()) {
                throw corruption.get();
            }
            throw failed;
        }
    }

    /// Retries the read. A second failure at the same offset from a reachable store is not
    /// transient.
    private static Optional<UnreadableException> corruption(
            BackupStore store, ObjectKey key, long at, Exception failure) throws IOException {
        if (failure instanceof ClosedByInterruptException
                || Thread.currentThread().isInterrupted()
                || store.find(key).isEmpty()) {
            return Optional.empty();
        }
        try (var again = store.open(key, at)) {
            var _ = again.readNBytes(RETRY_BYTES);
            return Optional.empty();
        } catch (IOException | OperatorException still) {
            return Optional.of(new UnreadableException(at, failure));
        }
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
