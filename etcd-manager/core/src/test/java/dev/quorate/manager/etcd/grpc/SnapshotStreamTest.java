package dev.quorate.manager.etcd.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import dev.quorate.Deadline;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.SnapshotRequest;
import dev.quorate.manager.etcd.proto.SnapshotResponse;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Uses a fake server to produce failures that a real etcd cannot produce on demand.
class SnapshotStreamTest {
    private static final Duration IDLE = Duration.ofSeconds(2);
    private static final int WAIT_SECONDS = 20;

    private volatile Consumer<ServerCallStreamObserver<SnapshotResponse>> behavior = _ -> {};
    private final CountDownLatch cancelled = new CountDownLatch(1);
    private Server server;
    private ManagedChannel channel;

    SnapshotStreamTest() throws IOException {
        server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(new Snapshots())
                        .build();
        channel = NettyChannelBuilder.forAddress("unset", 1).usePlaintext().build();
    }

    private final class Snapshots extends MaintenanceGrpc.MaintenanceImplBase {
        @Override
        public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
            var responses = (ServerCallStreamObserver<SnapshotResponse>) observer;
            responses.setOnCancelHandler(cancelled::countDown);
            behavior.accept(responses);
        }
    }

    /// Also makes a first call, so that connection setup does not count as server idle time.
    @BeforeEach
    void start() throws Exception {
        server.start();
        channel.shutdownNow();
        channel =
                NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                        .usePlaintext()
                        .build();
        behavior =
                responses -> {
                    responses.onNext(message("abc", 0));
                    responses.onCompleted();
                };
        copy(OutputStream.nullOutputStream(), Duration.ofSeconds(WAIT_SECONDS));
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    @Test
    void copiesCompleteStream() throws Exception {
        behavior =
                responses -> {
                    responses.onNext(message("abc", 2));
                    responses.onNext(message("de", 0));
                    responses.onNext(message("sum", 0));
                    responses.onCompleted();
                };
        var sink = new ByteArrayOutputStream();

        assertThat(copy(sink)).isEqualTo(8);
        assertThat(sink).hasToString("abcdesum");
    }

    @Test
    void rejectsTruncatedStream() {
        behavior =
                responses -> {
                    responses.onNext(message("abc", 2));
                    responses.onCompleted();
                };

        assertThatThrownBy(() -> copy(OutputStream.nullOutputStream()))
                .isInstanceOf(EtcdException.class)
                .hasMessageContaining("incomplete snapshot: the stream ended after 3 bytes");
    }

    @Test
    void rejectsEmptyStream() {
        behavior = StreamObserver::onCompleted;

        assertThatThrownBy(() -> copy(OutputStream.nullOutputStream()))
                .isInstanceOf(EtcdException.class)
                .hasMessageContaining("ended after 0 bytes");
    }

    @Test
    void doesNotCountEmptyMessagesAsProgress() {
        behavior =
                responses -> {
                    responses.onNext(message("abc", 2));
                    // Keeps sending whenever the client is ready.
                    responses.setOnReadyHandler(() -> sendEmptyWhileReady(responses));
                    sendEmptyWhileReady(responses);
                };

        assertThatThrownBy(() -> copy(OutputStream.nullOutputStream()))
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        e -> assertThat(e.kind()).isEqualTo(EtcdException.Kind.DEADLINE))
                .hasMessageContaining("no data for 2s after 3 bytes");
    }

    @Test
    void cancelsCallAfterIdleDeadline() throws Exception {
        behavior = responses -> responses.onNext(message("abc", 2));

        assertThatThrownBy(() -> copy(OutputStream.nullOutputStream()))
                .isInstanceOf(EtcdException.class)
                .hasMessageContaining("after 3");
        assertThat(cancelled.await(WAIT_SECONDS, TimeUnit.SECONDS)).isTrue();
    }

    /// The server sends whenever flow control allows it, and has no end.
    @Test
    void readsAheadOfABlockedSinkOnlyWithinItsBound() throws Exception {
        SnapshotResponse chunk = message("x".repeat(32 << 10), 1);
        var sent = new AtomicLong();
        behavior =
                responses ->
                        responses.setOnReadyHandler(() -> {
                            while (responses.isReady() && !responses.isCancelled()) {
                                responses.onNext(chunk);
                                sent.addAndGet(chunk.getBlob().size());
                            }
                        });
        var blocked =
                new OutputStream() {
                    @Override
                    public void write(int b) throws IOException {
                        awaitStandstill(sent);
                        throw new IOException("blocked");
                    }
                };

        assertThatThrownBy(() -> copy(blocked)).hasMessage("blocked");

        // One batch is with the sink and one is queued. HTTP/2's window has up to 8 MiB more.
        assertThat(sent.get()).isBetween((long) SnapshotCall.QUEUED_BYTES_MAX, 16L << 20);
    }

    private static void awaitStandstill(AtomicLong sent) {
        Deadline limit = Deadline.after(Duration.ofSeconds(WAIT_SECONDS));
        long last = -1;
        while (!limit.expired()
                && (sent.get() < SnapshotCall.QUEUED_BYTES_MAX || sent.get() != last)) {
            last = sent.get();
            Deadline.park(Duration.ofMillis(300));
        }
    }

    @Test
    void writesTheDataThatPrecedesAnError() {
        behavior =
                responses -> {
                    responses.onNext(message("abc", 2));
                    responses.onError(Status.UNAVAILABLE.withDescription("stopping").asException());
                };
        var sink = new ByteArrayOutputStream();

        assertThatThrownBy(() -> copy(sink))
                .isInstanceOf(EtcdException.class)
                .hasMessageContaining("stopping");
        assertThat(sink).hasToString("abc");
    }

    @Test
    void cancelsCallWhenSinkFails() throws Exception {
        behavior = responses -> responses.onNext(message("abc", 2));
        var full =
                new OutputStream() {
                    @Override
                    public void write(int b) throws IOException {
                        throw new IOException("No space left on device");
                    }
                };

        assertThatThrownBy(() -> copy(full))
                .isInstanceOf(IOException.class)
                .hasMessage("No space left on device");
        assertThat(cancelled.await(WAIT_SECONDS, TimeUnit.SECONDS)).isTrue();
    }

    private long copy(OutputStream sink) throws Exception {
        return copy(sink, IDLE);
    }

    private long copy(OutputStream sink, Duration idle) throws Exception {
        var endpoint = new Endpoint("127.0.0.1", server.getPort());
        return new SnapshotStream(endpoint, idle)
                .copy(new Connection(channel, new PasswordLogin(Optional.empty())), sink);
    }

    private static void sendEmptyWhileReady(ServerCallStreamObserver<SnapshotResponse> responses) {
        while (responses.isReady() && !responses.isCancelled()) {
            responses.onNext(message("", 2));
        }
    }

    private static SnapshotResponse message(String blob, long remaining) {
        return SnapshotResponse.newBuilder()
                .setBlob(ByteString.copyFromUtf8(blob))
                .setRemainingBytes(remaining)
                .build();
    }
}
