package dev.quorate.manager.etcd.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;

import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.SnapshotRequest;
import dev.quorate.manager.etcd.proto.SnapshotResponse;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Receives the messages of one snapshot ahead of its reader, and hands them over in batches. etcd
/// sends 32 KiB at a time, and waking the reader for each message would cost more than copying it.
///
/// The next message is requested only while the queue is small, so memory is bounded in bytes.
final class SnapshotCall implements AutoCloseable {
    /// No more messages are requested above this queue size. A single message may exceed it.
    static final int QUEUED_BYTES_MAX = 2 << 20;

    private static final int BATCH_BYTES = QUEUED_BYTES_MAX / 2;

    /// What a queued message takes besides its bytes, so that empty ones are bounded too.
    private static final int OVERHEAD_BYTES = 64;

    /// How long the reader waits for a full batch.
    private static final Duration LINGER = Duration.ofMillis(50);

    private static final MethodDescriptor<SnapshotRequest, byte[]> METHOD =
            MaintenanceGrpc.getSnapshotMethod().toBuilder(
                            MaintenanceGrpc.getSnapshotMethod().getRequestMarshaller(),
                            new RawResponse())
                    .build();

    /// The data in one response, which stays in its encoded message to save a copy.
    ///
    /// @param remainingBytes what etcd has still to send, without its checksum
    record Chunk(byte[] message, int offset, int length, long remainingBytes) {
        static Chunk decode(byte[] message) throws IOException {
            CodedInputStream in = CodedInputStream.newInstance(message);
            int offset = 0;
            int length = 0;
            long remaining = 0;
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (WireFormat.getTagFieldNumber(tag)) {
                    case SnapshotResponse.REMAINING_BYTES_FIELD_NUMBER ->
                            remaining = in.readUInt64();
                    case SnapshotResponse.BLOB_FIELD_NUMBER -> {
                        length = in.readRawVarint32();
                        offset = in.getTotalBytesRead();
                        in.skipRawBytes(length);
                    }
                    default -> in.skipField(tag);
                }
            }
            return new Chunk(message, offset, length, remaining);
        }
    }

    private final ClientCall<SnapshotRequest, byte[]> call;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition ready = lock.newCondition();
    private List<byte[]> queue = new ArrayList<>();
    private long queuedBytes;
    private boolean requested = true;
    private @Nullable Status ended;

    private SnapshotCall(Channel channel) {
        // The listener only queues messages, so it can run on the connection's thread.
        this.call = channel.newCall(METHOD, CallOptions.DEFAULT.withExecutor(Runnable::run));
    }

    static SnapshotCall start(Channel channel) {
        var started = new SnapshotCall(channel);
        started.call.start(started.new Listener(), new Metadata());
        started.call.request(1);
        started.call.sendMessage(SnapshotRequest.getDefaultInstance());
        started.call.halfClose();
        return started;
    }

    /// Returns whether etcd has ended the stream, and all of its messages were taken.
    ///
    /// @throws StatusException if it has ended with an error
    boolean finished() throws StatusException {
        lock.lock();
        try {
            if (ended == null || !queue.isEmpty()) {
                return false;
            }
            if (!ended.isOk()) {
                throw ended.asException();
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /// Returns the next messages after a short wait, even if there are none.
    ///
    /// @throws StatusException if a message is invalid
    List<Chunk> take() throws InterruptedException, StatusException {
        var chunks = new ArrayList<Chunk>();
        for (byte[] message : takeMessages()) {
            try {
                chunks.add(Chunk.decode(message));
            } catch (IOException invalid) {
                throw Status.INTERNAL
                        .withDescription("invalid snapshot response")
                        .withCause(invalid)
                        .asException();
            }
        }
        return chunks;
    }

    private List<byte[]> takeMessages() throws InterruptedException {
        lock.lockInterruptibly();
        try {
            long left = LINGER.toNanos();
            while (queuedBytes < BATCH_BYTES && ended == null && left > 0) {
                left = ready.awaitNanos(left);
            }
            List<byte[]> batch = queue;
            queue = new ArrayList<>();
            queuedBytes = 0;
            requestMore();
            return batch;
        } finally {
            lock.unlock();
        }
    }

    private void requestMore() {
        if (!requested && queuedBytes < QUEUED_BYTES_MAX && ended == null) {
            requested = true;
            call.request(1);
        }
    }

    /// Stops etcd from sending more. Has no effect on a finished call.
    @Override
    public void close() {
        call.cancel("snapshot canceled by the client", null);
    }

    private final class Listener extends ClientCall.Listener<byte[]> {
        @Override
        public void onMessage(byte[] message) {
            lock.lock();
            try {
                requested = false;
                queue.add(message);
                queuedBytes += message.length + OVERHEAD_BYTES;
                requestMore();
                if (queuedBytes >= BATCH_BYTES) {
                    ready.signal();
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            lock.lock();
            try {
                ended = status;
                ready.signal();
            } finally {
                lock.unlock();
            }
        }
    }
}
