package dev.quorate.backup.format;

import dev.quorate.BackgroundTask;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;

/// A stage of a pipeline: reads a stream on another thread, at most 1 MiB ahead of the caller.
/// Closing leaves the source open, and the caller may then read the rest of it.
public final class ReadAhead extends InputStream {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final int CHUNKS = 4;

    /// In both queues, a chunk without capacity marks the end.
    private final LinkedBlockingDeque<ByteBuffer> empty = new LinkedBlockingDeque<>();

    private final BlockingQueue<ByteBuffer> filled = new LinkedBlockingQueue<>();
    private final BackgroundTask<Boolean> reader;
    private ByteBuffer current = ByteBuffer.allocate(CHUNK_BYTES).flip();

    public ReadAhead(InputStream source) {
        for (int i = 1; i < CHUNKS; i++) {
            empty.add(ByteBuffer.allocate(CHUNK_BYTES));
        }
        reader = new BackgroundTask<>("read-ahead", () -> fill(source));
    }

    private boolean fill(InputStream source) throws IOException, InterruptedException {
        try {
            for (var chunk = empty.take(); chunk.capacity() > 0; chunk = empty.take()) {
                int read = source.readNBytes(chunk.array(), 0, CHUNK_BYTES);
                filled.add(chunk.clear().limit(read));
                if (read < CHUNK_BYTES) {
                    break;
                }
            }
            return true;
        } finally {
            filled.add(ByteBuffer.allocate(0));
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
            while (length > 0 && !current.hasRemaining()) {
                if (current.capacity() == 0) {
                    var _ = reader.get();
                    return -1;
                }
                var next = filled.take();
                empty.add(current);
                current = next;
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while reading");
        }
        int read = Math.min(length, current.remaining());
        current.get(buffer, offset, read);
        return read;
    }

    /// Lets the current read of the source finish, because an interrupt would close a file channel.
    @Override
    public void close() {
        empty.addFirst(ByteBuffer.allocate(0));
        try (reader) {
            while (current.capacity() > 0) {
                current = filled.take();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
