package dev.quorate.backup.repository;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;

import java.io.IOException;
import java.io.InputStream;

/// A store that misbehaves when one object is read past a given offset.
public final class FaultyObjectStore extends ForwardingStore {
    private final String object;
    private final long atByte;
    private final Rest rest;

    /// @param object the suffix of the object key
    /// @param rest replaces the content from that offset
    private FaultyObjectStore(BackupStore store, String object, long atByte, Rest rest) {
        super(store);
        this.object = object;
        this.atByte = atByte;
        this.rest = rest;
    }

    interface Rest {
        /// @return the number of bytes read
        int read(byte[] buffer, int offset, int length) throws IOException;
    }

    /// Fails with an I/O error, like a disk with a bad block.
    public static FaultyObjectStore unreadable(BackupStore store, String object, long atByte) {
        return new FaultyObjectStore(
                store,
                object,
                atByte,
                (_, _, _) -> {
                    throw new IOException("Input/output error");
                });
    }

    /// Returns an endless stream of zeros.
    public static FaultyObjectStore endless(BackupStore store, String object, long atByte) {
        return new FaultyObjectStore(store, object, atByte, (_, _, length) -> length);
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        var in = super.open(key, offset);
        return key.text().endsWith(object) ? new Given(in, Math.max(0, atByte - offset), rest) : in;
    }

    @Override
    public String toString() {
        return "%s from byte %d".formatted(object, atByte);
    }

    private static final class Given extends InputStream {
        private final InputStream in;
        private final Rest rest;
        private long left;

        Given(InputStream in, long left, Rest rest) {
            this.in = in;
            this.left = left;
            this.rest = rest;
        }

        @Override
        public int read() {
            throw new UnsupportedOperationException("single-byte reads are not expected");
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            if (left == 0) {
                return rest.read(buffer, offset, length);
            }
            int read = in.read(buffer, offset, (int) Math.min(length, left));
            left -= read;
            return read;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
