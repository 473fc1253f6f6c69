package dev.quorate.manager.etcd.grpc;

import dev.quorate.Deadline;
import dev.quorate.Text;
import dev.quorate.Waiting;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;

import io.grpc.Channel;
import io.grpc.StatusException;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;

/// Copies a snapshot to a sink on the caller's thread. [SnapshotCall] reads only a little ahead, so
/// a slow sink applies back pressure to etcd and memory use stays constant.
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
        try (var call = SnapshotCall.start(channel)) {
            return copy(call, sink);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Copies the snapshot to the sink, and returns its size in bytes. Only non-empty messages
    /// reset the idle deadline. Time spent in the sink does not count toward it.
    private long copy(SnapshotCall call, OutputStream sink)
            throws EtcdException, IOException, InterruptedException, StatusException {
        long written = 0;
        long remaining = Long.MAX_VALUE;
        Deadline idle = Deadline.after(idleDeadline);
        while (!call.finished()) {
            if (idle.expired()) {
                throw stalled(written);
            }
            long before = written;
            for (SnapshotCall.Chunk chunk : take(call)) {
                sink.write(chunk.message(), chunk.offset(), chunk.length());
                written += chunk.length();
                remaining = chunk.remainingBytes();
            }
            if (written > before) {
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

    private List<SnapshotCall.Chunk> take(SnapshotCall call)
            throws InterruptedException, StatusException {
        try (var _ = Waiting.on("a snapshot from etcd at " + endpoint)) {
            return call.take();
        }
    }

    private EtcdException stalled(long written) {
        return new EtcdException(
                EtcdException.Kind.DEADLINE,
                "%s: snapshot stalled: no data for %s after %s"
                        .formatted(
                                endpoint,
                                Text.duration(idleDeadline),
                                Text.count(written, "byte")));
    }
}
