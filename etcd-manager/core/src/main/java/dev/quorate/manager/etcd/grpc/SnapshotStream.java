package dev.quorate.manager.etcd.grpc;

import dev.quorate.Deadline;
import dev.quorate.Text;
import dev.quorate.Waiting;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.SnapshotRequest;
import dev.quorate.manager.etcd.proto.SnapshotResponse;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Reads a snapshot one message at a time on the caller's thread, so that a slow sink applies back
/// pressure to etcd and memory use stays constant.
final class SnapshotStream {
    private static final String CALL = "snapshot";

    private final Endpoint endpoint;
    private final Duration idleDeadline;

    SnapshotStream(Endpoint endpoint, Duration idleDeadline) {
        this.endpoint = endpoint;
        this.idleDeadline = idleDeadline;
    }

    /// @return the number of bytes written, including etcd's 32-byte trailer
    long copy(Connection connection, OutputStream sink)
            throws EtcdException, IOException, InterruptedException {
        try {
            // etcd denies a snapshot before it sends any data, so a second attempt starts clean.
            return connection
                    .login()
                    .<Long, EtcdException>run(
                            GrpcEtcd.within(idleDeadline), () -> copy(connection.channel(), sink));
        } catch (StatusException e) {
            throw GrpcFailures.of(endpoint, CALL, idleDeadline, e);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private long copy(Channel channel, OutputStream sink)
            throws EtcdException, StatusException, InterruptedException {
        var call =
                ClientCalls.blockingV2ServerStreamingCall(
                        channel,
                        MaintenanceGrpc.getSnapshotMethod(),
                        CallOptions.DEFAULT,
                        SnapshotRequest.getDefaultInstance());
        try {
            return copy(call, sink);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            // Stops etcd from sending more. Has no effect on a finished call.
            call.cancel("snapshot canceled by the client", null);
        }
    }

    /// Copies the snapshot to the sink, and returns its size in bytes. Only non-empty messages
    /// reset the idle deadline. Time spent in the sink does not count toward it.
    private long copy(BlockingClientCall<?, SnapshotResponse> call, OutputStream sink)
            throws EtcdException, IOException, InterruptedException, StatusException {
        var written = 0L;
        var remaining = Long.MAX_VALUE;
        var idle = Deadline.after(idleDeadline);
        for (var message = read(call, idle, written);
                message != null;
                message = read(call, idle, written)) {
            remaining = message.getRemainingBytes();
            var blob = message.getBlob();
            if (!blob.isEmpty()) {
                blob.writeTo(sink);
                written += blob.size();
                idle = Deadline.after(idleDeadline);
            }
        }
        if (written == 0 || remaining != 0) {
            throw new EtcdException(
                    EtcdException.Kind.OTHER,
                    "%s: incomplete snapshot: the stream ended after %s"
                            .formatted(endpoint, Text.count(written, "byte")));
        }
        return written;
    }

    private @Nullable SnapshotResponse read(
            BlockingClientCall<?, SnapshotResponse> call, Deadline idle, long written)
            throws EtcdException, InterruptedException, StatusException {
        var left = idle.remainingNanos();
        try (var _ = Waiting.on("a snapshot from etcd at " + endpoint)) {
            if (left > 0) {
                return call.read(left, TimeUnit.NANOSECONDS);
            }
            throw new TimeoutException();
        } catch (TimeoutException e) {
            throw new EtcdException(
                    EtcdException.Kind.DEADLINE,
                    "%s: snapshot stalled: no data for %s after %s"
                            .formatted(
                                    endpoint,
                                    Text.duration(idleDeadline),
                                    Text.count(written, "byte")),
                    e);
        }
    }
}
