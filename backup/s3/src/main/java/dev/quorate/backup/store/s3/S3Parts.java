package dev.quorate.backup.store.s3;

import dev.quorate.ThreadFailure;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;

/// Downloads consecutive ranges of an object over several connections, ahead of the reader.
final class S3Parts implements AutoCloseable {
    static final int PART_BYTES = 8 << 20;
    private static final int PARTS_IN_FLIGHT = 4;

    /// Each download holds 40 MiB, so a process runs one for every 128 MiB of its heap limit.
    private static final Semaphore DOWNLOADS =
            new Semaphore(Math.clamp(Runtime.getRuntime().maxMemory() >> 27, 1, 4));

    /// Reads one range of the object.
    interface RangeReader {
        void read(long offset, byte[] buffer, int length) throws IOException;
    }

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final ArrayDeque<Future<ByteBuffer>> pending = new ArrayDeque<>();
    private final RangeReader ranges;
    private final long end;
    private long requested;
    private ByteBuffer current = ByteBuffer.allocate(0);

    private S3Parts(RangeReader ranges, long offset, long end) {
        this.ranges = ranges;
        this.requested = offset;
        this.end = end;
    }

    /// Returns null if other downloads use the available memory.
    static @Nullable S3Parts tryOpen(RangeReader ranges, long offset, long end) {
        return DOWNLOADS.tryAcquire() ? new S3Parts(ranges, offset, end) : null;
    }

    /// Reads at least one byte. Must not be called at the end of the object.
    int read(byte[] buffer, int offset, int length) throws IOException {
        if (!current.hasRemaining()) {
            while (pending.size() <= PARTS_IN_FLIGHT && requested < end) {
                request(current.capacity() > 0 ? current.array() : new byte[PART_BYTES]);
                current = ByteBuffer.allocate(0);
            }
            try {
                current = pending.element().get();
                pending.remove();
            } catch (ExecutionException failed) {
                throw ThreadFailure.of(failed);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while downloading parts");
            }
        }
        int read = Math.min(length, current.remaining());
        current.get(buffer, offset, read);
        return read;
    }

    private void request(byte[] part) {
        long offset = requested;
        int length = (int) Math.min(PART_BYTES, end - offset);
        requested += length;
        pending.add(
                threads.submit(() -> {
                    ranges.read(offset, part, length);
                    return ByteBuffer.wrap(part, 0, length);
                }));
    }

    @Override
    public void close() {
        threads.shutdownNow();
        DOWNLOADS.release();
    }
}
