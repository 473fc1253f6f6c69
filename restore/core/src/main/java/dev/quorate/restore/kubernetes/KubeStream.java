package dev.quorate.restore.kubernetes;

import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.Text;

import io.fabric8.kubernetes.client.http.WebSocket;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The connection of `kubectl exec` or `kubectl port-forward`: a WebSocket on which each message
/// starts with the number of a channel (`k8s.io/apimachinery/pkg/util/httpstream/wsstream`).
///
/// fabric8's own listeners for these streams can lose data without an error (ADR 5).
public final class KubeStream implements WebSocket.Listener, AutoCloseable {
    static final String PROTOCOL = "v4.channel.k8s.io";

    private static final Duration SEND_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration SEND_POLL_INTERVAL = Duration.ofMillis(1);
    private static final int NORMAL_CLOSURE = 1000;

    private final Receiver receiver;
    private final CompletableFuture<WebSocket> opened = new CompletableFuture<>();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    /// Receives the bytes of each channel in order. The server waits while it runs.
    public interface Receiver {
        void accept(int channel, byte[] bytes) throws IOException;
    }

    KubeStream(Receiver receiver) {
        this.receiver = receiver;
    }

    @Override
    public void onOpen(WebSocket socket) {
        opened.complete(socket);
    }

    @Override
    public void onMessage(WebSocket socket, ByteBuffer message) {
        if (!ended.isDone() && message.hasRemaining()) {
            int channel = message.get();
            var bytes = new byte[message.remaining()];
            message.get(bytes);
            try {
                receiver.accept(channel, bytes);
            } catch (IOException | OperatorException failed) {
                ended.completeExceptionally(failed);
            }
        }
        socket.request();
    }

    @Override
    public void onClose(WebSocket socket, int status, String reason) {
        ended.complete(true);
    }

    @Override
    public void onError(WebSocket socket, Throwable failure) {
        ended.completeExceptionally(failure);
    }

    /// Sends a stream on channel 0, until either side ends.
    public void send(InputStream in) throws IOException, InterruptedException {
        // Servers may reject messages that are larger than those of kubectl.
        var message = new byte[32 * 1024];
        for (int read; !ended.isDone() && (read = in.read(message, 1, message.length - 1)) >= 0; ) {
            sendMessage(ByteBuffer.wrap(message, 0, read + 1));
        }
    }

    /// Sends a message, and polls until it has left the queue. The socket rejects a message while
    /// another is pending, and fabric8 has no callback for that.
    private void sendMessage(ByteBuffer message) throws IOException, InterruptedException {
        WebSocket socket = opened.join();
        if (!socket.send(message)) {
            throw new IOException("the connection was closed");
        }
        var deadline = Deadline.after(SEND_TIMEOUT);
        while (socket.queueSize() > 0 && !ended.isDone()) {
            if (deadline.expired()) {
                throw new IOException("the connection has stalled");
            }
            Deadline.pause(SEND_POLL_INTERVAL);
        }
    }

    /// Waits until the server has closed the connection.
    public void awaitEnd(Duration timeout) throws IOException, InterruptedException {
        try {
            ended.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            throw new IOException("timed out after " + Text.duration(timeout));
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException cause
                    ? cause
                    : new IOException(failed.getCause());
        }
    }

    @Override
    public void close() {
        ended.complete(true);
        opened.join().sendClose(NORMAL_CLOSURE, "");
    }
}
