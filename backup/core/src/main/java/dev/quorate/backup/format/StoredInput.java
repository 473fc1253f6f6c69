package dev.quorate.backup.format;

import com.google.common.io.ByteStreams;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.io.ContentDigest;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.NoSuchFileException;
import java.util.Set;

/// The only reader of a store's objects. It limits how much is read, and tells an outage of the
/// store from a failure of one object.
public final class StoredInput extends InputStream {
    private static final int RETRY_BYTES = 64 << 10;

    /// The errors that can concern a single object, such as its encryption key or its disk block.
    /// Throttling and timeouts are not among them.
    private static final Set<ErrorCode> OBJECT_ERRORS =
            Set.of(ErrorCode.STORE_DENIED, ErrorCode.STORE_FAILED);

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

    /// Opens an object whose size is known or limited. The stream ends one byte after `bytesMax`,
    /// so that the caller notices a larger object.
    ///
    /// @throws UnreadableException if the store does not return this object; reads throw it too
    /// @throws NoSuchFileException if the object does not exist
    public static StoredInput open(BackupStore store, ObjectKey key, long bytesMax)
            throws IOException {
        return open(store, key, 0, bytesMax + 1);
    }

    /// Reads at most `length` bytes of an object. It throws as [#open] does.
    public static byte[] read(BackupStore store, ObjectKey key, long offset, int length)
            throws IOException {
        try (var in = open(store, key, offset, length)) {
            return in.readAllBytes();
        }
    }

    /// Like [#read(BackupStore, ObjectKey, long, int)], with the time at which the store received
    /// these bytes.
    public static DatedBytes readDated(BackupStore store, ObjectKey key, long offset, int length)
            throws IOException {
        return begin(store, key, offset, () -> store.readDated(key, offset, length));
    }

    /// Returns the digest of what [#open] returns.
    public static ContentDigest digest(BackupStore store, ObjectKey key, long bytesMax)
            throws IOException {
        try (var in = open(store, key, bytesMax)) {
            return ContentDigest.of(in);
        }
    }

    private static StoredInput open(BackupStore store, ObjectKey key, long offset, long length)
            throws IOException {
        InputStream in = begin(store, key, offset, () -> store.open(key, offset));
        return new StoredInput(store, key, ByteStreams.limit(in, length), offset);
    }

    private interface Request<T> {
        T send() throws IOException;
    }

    private static <T> T begin(BackupStore store, ObjectKey key, long offset, Request<T> request)
            throws IOException {
        try {
            return request.send();
        } catch (NoSuchFileException gone) {
            throw gone;
        } catch (IOException | OperatorException failed) {
            if (concernsObject(store, key, offset, failed)) {
                throw UnreadableException.of(key, offset, failed);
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
            if (concernsObject(store, key, position, failed)) {
                throw UnreadableException.of(key, position, failed);
            }
            throw failed;
        }
    }

    /// Returns whether the store still responds, but fails again at the same offset.
    private static boolean concernsObject(
            BackupStore store, ObjectKey key, long at, Exception failure) throws IOException {
        if (UnreadableException.isCold(failure)) {
            return true;
        }
        if (failure instanceof OperatorException refusal
                && !OBJECT_ERRORS.contains(refusal.code())) {
            return false;
        }
        if (failure instanceof ClosedByInterruptException
                || Thread.currentThread().isInterrupted()
                || store.find(key).isEmpty()) {
            return false;
        }
        try (var again = store.open(key, at)) {
            var _ = again.readNBytes(RETRY_BYTES);
            return false;
        } catch (IOException | OperatorException still) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
