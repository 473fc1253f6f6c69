package dev.quorate.manager.etcd.grpc;

import com.google.protobuf.ByteString;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.proto.WatchCreateRequest;
import dev.quorate.manager.etcd.proto.WatchRequest;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Implements [WatchStream] over gRPC. Messages are decoded on the connection's thread and queued.
/// The next message is requested only while the queue is small, so memory is bounded in bytes
/// rather than in messages.
final class WatchCall implements WatchStream {
    private static final String CALL = "watch";

    /// No more messages are requested above this queue size. A single message may exceed it.
    private static final int QUEUED_BYTES_MAX = 4 * 1024 * 1024;

    private static final Duration LINGER = Duration.ofMillis(10);

    /// Without this header, a member that has lost its leader keeps the watch open but silent
    /// (`api/v3rpc/rpctypes/metadatafields.go`).
    private static final Metadata.Key<String> REQUIRE_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private final Endpoint endpoint;
    private final ClientCall<WatchRequest, WatchResponseDecoder> call;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final ArrayDeque<WatchResponseDecoder> queue = new ArrayDeque<>();
    private long queuedBytes;
    private boolean requested;
    private @Nullable Status ended;
    private Duration openTimeout = Duration.ZERO;

    WatchCall(Endpoint endpoint, Channel channel) {
        this.endpoint = endpoint;
        // The listener only queues messages, so it can run on the connection's thread.
        this.call =
                channel.newCall(
                        WatchResponseDecoder.METHOD,
                        CallOptions.DEFAULT.withExecutor(Runnable::run));
    }

    /// Sends the request and waits until etcd confirms the watch.
    ///
    /// @return etcd's reason if it refused the watch, which is also the first message
    Optional<String> open(long startRevision, Duration deadline)
            throws EtcdException, InterruptedException {
        var headers = new Metadata();
        headers.put(REQUIRE_LEADER, "true");
        openTimeout = deadline;
        call.start(new Listener(), headers);
        lock.lock();
        try {
            requestMore();
        } finally {
            lock.unlock();
        }
        var everything = ByteString.copyFrom(new byte[1]);
        call.sendMessage(
                WatchRequest.newBuilder()
                        .setCreateRequest(
                                WatchCreateRequest.newBuilder()
                                        .setKey(everything)
                                        .setRangeEnd(everything)
                                        .setStartRevision(startRevision)
                                        .setProgressNotify(true)
                                        .setFragment(true))
                        .build());
        var created = take(deadline);
        if (created.isEmpty()) {
            throw failed(Status.DEADLINE_EXCEEDED);
        }
        if (!created.get().created()) {
            throw new EtcdException(
                    EtcdException.Kind.OTHER,
                    "%s: the first watch response did not confirm the watch".formatted(endpoint));
        }
        if (created.get().message() instanceof Message.Canceled canceled) {
            lock.lock();
            try {
                queue.addFirst(created.get());
            } finally {
                lock.unlock();
            }
            return Optional.of(canceled.reason()).filter(_ -> canceled.compactRevision() == 0);
        }
        return Optional.empty();
    }

    @Override
    public Optional<Message> next(Duration wait) throws EtcdException, InterruptedException {
        return take(wait).map(WatchResponseDecoder::message);
    }

    private Optional<WatchResponseDecoder> take(Duration wait)
            throws EtcdException, InterruptedException {
        var left = wait.toNanos();
        lock.lockInterruptibly();
        try {
            if (queue.isEmpty() && ended == null && left > 0) {
                while (queue.isEmpty() && ended == null && left > 0) {
                    left = changed.awaitNanos(left);
                }
                linger();
            }
            var response = queue.poll();
            if (response != null) {
                queuedBytes -= response.bytes();
                requestMore();
                return Optional.of(response);
            }
            if (ended != null) {
                throw failed(ended);
            }
            return Optional.empty();
        } finally {
            lock.unlock();
        }
    }

    /// Waits briefly for more messages, because waking up for each small message costs more than
    /// reading it.
    private void linger() throws InterruptedException {
        var left = LINGER.toNanos();
        while (!queue.isEmpty() && queuedBytes < QUEUED_BYTES_MAX && ended == null && left > 0) {
            left = changed.awaitNanos(left);
        }
    }

    private void requestMore() {
        if (!requested && queuedBytes < QUEUED_BYTES_MAX && ended == null) {
            requested = true;
            call.request(1);
        }
    }

    private EtcdException failed(Status status) {
        return GrpcFailures.of(
                endpoint.toString(), CALL, openTimeout, status, status.asRuntimeException());
    }

    @Override
    public void close() {
        // Stops etcd from sending more. Has no effect on a finished call.
        call.cancel("watch canceled by the client", null);
    }

    private final class Listener extends ClientCall.Listener<WatchResponseDecoder> {
        @Override
        public void onMessage(WatchResponseDecoder response) {
            lock.lock();
            try {
                requested = false;
                var first = queue.isEmpty();
                queue.add(response);
                queuedBytes += response.bytes();
                requestMore();
                if (first || queuedBytes >= QUEUED_BYTES_MAX) {
                    changed.signal();
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            lock.lock();
            try {
                ended =
                        status.isOk()
                                ? Status.UNAVAILABLE.withDescription("the member closed the watch")
                                : status;
                changed.signal();
            } finally {
                lock.unlock();
            }
        }
    }
}
