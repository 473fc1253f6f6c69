package dev.quorate.restore.kubernetes;

import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.Text;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The connection of `kubectl exec` or `kubectl port-forward`: a WebSocket on which each message
/// starts with the number of a channel (`k8s.io/apimachinery/pkg/util/httpstream/wsstream`).
public final class KubeStream implements WebSocket.Listener, AutoCloseable {
    static final String PROTOCOL = "v4.channel.k8s.io";

    private static final Duration SEND_TIMEOUT = Duration.ofMinutes(2);

    /// Load balancers close a connection that is idle for a minute.
    private static final Duration PING_INTERVAL = Duration.ofSeconds(20);

    private final Receiver receiver;
    private final CompletableFuture<WebSocket> opened = new CompletableFuture<>();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private int channel = -1;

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
        socket.request(1);
    }

    @Override
    public @Nullable CompletionStage<?> onBinary(WebSocket socket, ByteBuffer part, boolean last) {
        if (channel < 0 && part.hasRemaining()) {
            channel = part.get();
        }
        var bytes = new byte[part.remaining()];
        part.get(bytes);
        try {
            receiver.accept(channel, bytes);
            channel = last ? -1 : channel;
            socket.request(1);
        } catch (IOException | OperatorException failed) {
            ended.completeExceptionally(failed);
        }
        return null;
    }

    @Override
    public @Nullable CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
        ended.complete(true);
        return null;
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
            var sent =
                    opened.join()
                            .sendBinary(ByteBuffer.wrap(Arrays.copyOf(message, read + 1)), true);
            if (!await(sent, SEND_TIMEOUT)) {
                throw new IOException("the connection has stalled");
            }
        }
    }

    /// Waits until the server has closed the connection.
    public void awaitEnd(Duration timeout) throws IOException, InterruptedException {
        var deadline = Deadline.after(timeout);
        while (!await(ended, PING_INTERVAL)) {
            if (deadline.expired()) {
                throw new IOException("timed out after " + Text.duration(timeout));
            }
            var _ = opened.join().sendPing(ByteBuffer.allocate(0));
        }
    }

    private static boolean await(CompletableFuture<?> result, Duration timeout)
            throws IOException, InterruptedException {
        try {
            result.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException _) {
            return false;
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException cause
                    ? cause
                    : new IOException(failed.getCause());
        }
    }

    @Override
    public void close() {
        ended.complete(true);
        opened.join().abort();
    }
}
