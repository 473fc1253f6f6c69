package dev.quorate.manager.etcd.grpc;

import com.google.protobuf.ByteString;

import dev.quorate.Problem;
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

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Implements [WatchStream] over gRPC. Messages are decoded on the connection's thread and queued.
/// The next message is requested only while the queue is small, so memory is bounded in bytes
/// rather than in messages.
///
/// etcd needs time quadratic in the number of events to split a response into fragments
/// (`server/etcdserver/api/v3rpc/watch.go`, sendFragments, 3.6). A watch therefore asks for them
/// only after a response was too large, and only until a small one follows.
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
    private final AtomicBoolean fragmentsNeeded;
    private final boolean fragmented;
    private final int bytesMax;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final ArrayDeque<WatchResponseDecoder> queue = new ArrayDeque<>();
    private long queuedBytes;
    private boolean requested;
    private @Nullable Status ended;
    private Duration openTimeout = Duration.ZERO;

    /// Whether etcd is still sending the fragments of a response.
    private boolean inFragments;

    /// Whether a later revision has arrived in one piece, so that a new watch needs no fragments.
    private boolean passedOversized;

    private long startRevision;

    /// @param fragmentsNeeded whether to ask for fragments; this watch sets it for the next one
    WatchCall(
            Endpoint endpoint,
            Channel channel,
            int wholeBytesMax,
            int fragmentBytesMax,
            AtomicBoolean fragmentsNeeded) {
        this.fragmentsNeeded = fragmentsNeeded;
        this.fragmented = fragmentsNeeded.get();
        this.bytesMax = fragmented ? fragmentBytesMax : wholeBytesMax;
        this.endpoint = endpoint;
        // The listener only queues messages, so it can run on the connection's thread.
        var options = CallOptions.DEFAULT.withExecutor(Runnable::run);
        this.call =
                channel.newCall(
                        WatchResponseDecoder.METHOD, options.withMaxInboundMessageSize(bytesMax));
    }

    /// Sends the request and waits until etcd confirms the watch.
    ///
    /// @return etcd's reason if it refused the watch, which is also the first message
    Optional<Problem> open(long startRevision, Duration deadline)
            throws EtcdException, InterruptedException {
        var headers = new Metadata();
        headers.put(REQUIRE_LEADER, "true");
        openTimeout = deadline;
        this.startRevision = startRevision;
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
                                        .setFragment(fragmented))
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
            if (canceled.compactRevision() != 0) {
                return Optional.empty();
            }
            return Optional.of(new Problem(canceled.reason()));
        }
        return Optional.empty();
    }

    @Override
    public Optional<Message> next(Duration wait) throws EtcdException, InterruptedException {
        if (fragmented && passedOversized) {
            fragmentsNeeded.set(false);
            return Optional.of(new Message.Reopen());
        }
        var message = take(wait).map(WatchResponseDecoder::message);
        if (message.isPresent() && message.get() instanceof Message.Changed changed) {
            trackFragments(changed);
        }
        return message;
    }

    /// Notes when a whole response has arrived for a later revision than the first. The first
    /// revision may be the one before the oversized response, which the reader only compares.
    private void trackFragments(Message.Changed changed) {
        if (!inFragments
                && !changed.fragment()
                && changed.changes().getLast().revision() > startRevision) {
            passedOversized = true;
        }
        inFragments = changed.fragment();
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
                if (response.remainder().isPresent()) {
                    queue.addFirst(decodeNext(response.remainder().get()));
                }
                requestMore();
                return Optional.of(response);
            }
            if (ended != null
                    && !fragmented
                    && GrpcFailures.kind(ended) == EtcdException.Kind.TOO_LARGE) {
                fragmentsNeeded.set(true);
                return Optional.of(
                        new WatchResponseDecoder(false, new Message.Reopen(), 0, Optional.empty()));
            }
            if (ended != null) {
                throw ResponseLimit.explain(failed(ended), bytesMax);
            }
            return Optional.empty();
        } finally {
            lock.unlock();
        }
    }

    private WatchResponseDecoder decodeNext(WatchResponseDecoder.Remainder remainder)
            throws EtcdException {
        try {
            return remainder.decodeNext();
        } catch (IOException invalid) {
            throw failed(
                    Status.INTERNAL.withDescription("invalid watch response").withCause(invalid));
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
                queuedBytes += response.responseBytes();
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
