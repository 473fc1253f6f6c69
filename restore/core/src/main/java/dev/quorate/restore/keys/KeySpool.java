package dev.quorate.restore.keys;

import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.jspecify.annotations.Nullable;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// A scratch file of keys and values, which may not fit in memory. Closing deletes it.
public final class KeySpool implements Closeable {
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int ABSENT = -1;

    private final Path file;
    private final DataOutputStream out;
    private int size;

    /// Reads one record.
    public interface Reader {
        /// @param number the position of the record, from 0
        void read(int number, DataInputStream in) throws IOException, InterruptedException;
    }

    public KeySpool(ScratchDirectory scratch) throws IOException {
        this.file = scratch.newFile();
        DurableFiles.create(file).close();
        this.out =
                new DataOutputStream(
                        new BufferedOutputStream(DiskReserve.output(file), BUFFER_BYTES));
    }

    /// Returns the number of records.
    public int size() {
        return size;
    }

    /// Starts a record, and returns the stream for its fields.
    public DataOutputStream append() {
        size = Math.incrementExact(size);
        return out;
    }

    public void forEach(Reader reader) throws IOException, InterruptedException {
        out.flush();
        try (var in =
                new DataInputStream(
                        new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES))) {
            for (int number = 0; number < size; number++) {
                reader.read(number, in);
            }
        }
    }

    public static void writeBytes(DataOutputStream out, byte @Nullable [] bytes)
            throws IOException {
        if (bytes == null) {
            out.writeInt(ABSENT);
        } else {
            out.writeInt(bytes.length);
            out.write(bytes);
        }
    }

    public static Optional<byte[]> readBytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length == ABSENT) {
            return Optional.empty();
        }
        var bytes = new byte[length];
        in.readFully(bytes);
        return Optional.of(bytes);
    }

    @Override
    public void close() throws IOException {
        try {
            out.close();
        } finally {
            Files.deleteIfExists(file);
        }
    }
}
