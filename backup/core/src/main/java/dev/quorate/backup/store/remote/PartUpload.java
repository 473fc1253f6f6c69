package dev.quorate.backup.store.remote;

import com.google.common.util.concurrent.Uninterruptibles;

import dev.quorate.backup.store.StoreSettings;
import dev.quorate.io.ByteSink;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;

/// Cuts a stream of unknown length into equal parts, and sends several at a time. Content that fits
/// in one part is only buffered, so that the store can write it with a single request.
///
/// The current part and the parts in flight together use at most (`partsInFlight` + 1) parts of the
/// usual size. Fewer are in flight if they are larger.
public final class PartUpload implements ByteSink, AutoCloseable {
    /// Sends the parts of one object to a store.
    public interface Sender {
        /// Runs before the first part, on the writer's thread.
        default void begin() throws IOException {}

        /// Sends the first `length` bytes of a buffer, which is reused after the call. Several
        /// threads call this method at the same time.
        ///
        /// @param number from 1 to 10,000
        void send(int number, byte[] buffer, int length) throws IOException;
    }

    private static final int BUFFER_BYTES_FIRST = 64 << 10;

    private static final byte[] EMPTY = {};

    private final Sender sender;
    private final StoreSettings settings;
    private final int partBytes;
    private final int bytesInFlightMax;
    private final Semaphore bytesInFlight;
    private final ExecutorService senders = Executors.newVirtualThreadPerTaskExecutor();

    /// The buffers of sent parts. Allocating one per part would grow the heap to its limit.
    private final ConcurrentLinkedQueue<byte[]> spare = new ConcurrentLinkedQueue<>();

    private final AtomicReference<Optional<Throwable>> failure =
            new AtomicReference<>(Optional.empty());

    private int partNumber = 1;
    private byte[] buffer;
    private int filled;

    /// @param expectedBytes see [dev.quorate.backup.store.ObjectSource#expectedBytes]
    public PartUpload(Sender sender, StoreSettings settings, long expectedBytes) {
        this.partBytes = PartSizes.of(expectedBytes, settings.partBytes());
        this.sender = sender;
        this.settings = settings;
        this.bytesInFlightMax =
                (int)
                        Math.min(
                                (long) settings.partsInFlight() * settings.partBytes(),
                                Integer.MAX_VALUE);
        this.bytesInFlight = new Semaphore(bytesInFlightMax);
        this.buffer = new byte[BUFFER_BYTES_FIRST];
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        var from = offset;
        var left = length;
        while (left > 0) {
            if (filled == partBytes) {
                sendPart();
            }
            makeRoom(left);
            var taken = Math.min(left, buffer.length - filled);
            System.arraycopy(bytes, from, buffer, filled, taken);
            filled += taken;
            from += taken;
            left -= taken;
        }
    }

    /// Sends the remaining data, and waits for all parts. The object can then be published.
    public void finish() throws IOException {
        if (parts() == 0) {
            return;
        }
        sendPart();
        acquire(bytesInFlightMax);
        throwFailure();
    }

    /// Returns the number of parts that were sent, or 0 if the content is only [#buffered].
    public int parts() {
        return partNumber - 1;
    }

    /// Returns the bytes that were not sent, without copying them.
    public ByteBuffer buffered() {
        return ByteBuffer.wrap(buffer, 0, filled);
    }

    private void makeRoom(int wanted) {
        if (filled == buffer.length) {
            var grown =
                    parts() > 0 ? partBytes : Math.max(2L * buffer.length, (long) filled + wanted);
            buffer = Arrays.copyOf(buffer, (int) Math.min(grown, partBytes));
        }
    }

    private void sendPart() throws IOException {
        throwFailure();
        if (partNumber > PartSizes.PARTS_MAX) {
            throw new IllegalStateException("the object is larger than announced");
        }
        if (parts() == 0) {
            sender.begin();
        }
        var number = partNumber;
        var part = buffer;
        var length = filled;
        var permits = Math.min(length, bytesInFlightMax);
        acquire(permits);
        senders.execute(() -> send(number, part, length, permits));
        partNumber++;
        var reused = spare.poll();
        buffer = reused != null ? reused : EMPTY;
        filled = 0;
    }

    private void send(int number, byte[] part, int length, int permits) {
        try {
            if (failure.get().isEmpty()) {
                sender.send(number, part, length);
                spare.add(part);
            }
        } catch (IOException | RuntimeException | Error e) {
            failure.compareAndSet(Optional.empty(), Optional.of(e));
        } finally {
            bytesInFlight.release(permits);
        }
    }

    private void acquire(int permits) throws IOException {
        try {
            bytesInFlight.acquire(permits);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            var interruption = new InterruptedIOException("interrupted while uploading parts");
            interruption.initCause(e);
            throw interruption;
        }
    }

    private void throwFailure() throws IOException {
        switch (failure.get().orElse(null)) {
            case null -> {}
            case IOException e -> throw e;
            case RuntimeException e -> throw e;
            case Error e -> throw e;
            case Throwable e -> throw new IllegalStateException(e);
        }
    }

    /// Cancels the parts in flight, and waits for their end for the time of one attempt. It waits
    /// even if the thread is interrupted, so that a store can clean up afterward.
    @Override
    public void close() {
        senders.shutdownNow();
        var _ =
                Uninterruptibles.awaitTerminationUninterruptibly(
                        senders, settings.attemptTimeout());
    }
}
