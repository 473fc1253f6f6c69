package dev.quorate.tests.local.archive;

import dev.quorate.manager.etcd.Endpoint;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// A TCP proxy for a member that closes each connection after a number of response bytes.
final class CuttingRelay implements AutoCloseable {
    private static final int BUFFER_BYTES = 16 * 1024;

    private final ServerSocket listener;
    private final Endpoint member;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final AtomicInteger cuts = new AtomicInteger();
    private final AtomicLong lastOffset = new AtomicLong();
    private volatile LongSupplier limits = () -> Long.MAX_VALUE;

    private CuttingRelay(ServerSocket listener, Endpoint member) {
        this.listener = listener;
        this.member = member;
    }

    static CuttingRelay to(Endpoint member) throws IOException {
        var listener = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
        var relay = new CuttingRelay(listener, member);
        Thread.startVirtualThread(relay::accept);
        return relay;
    }

    Endpoint endpoint() {
        return new Endpoint("127.0.0.1", listener.getLocalPort());
    }

    /// Closes the open connections, and cuts each new one `bytes` later than the previous one. The
    /// offset wraps around at `limit`.
    void cutAtIncreasingOffsets(long bytes, long limit) throws IOException {
        limits = () -> lastOffset.addAndGet(bytes) % limit;
        closeAll();
    }

    /// Closes the open connections, and cuts each new one after `bytes`.
    void cutAfter(long bytes) throws IOException {
        limits = () -> bytes;
        closeAll();
    }

    void stopCutting() {
        limits = () -> Long.MAX_VALUE;
    }

    int cuts() {
        return cuts.get();
    }

    private void accept() {
        try {
            while (!listener.isClosed()) {
                var client = listener.accept();
                open.add(client);
                var upstream = new Socket(member.address(), member.port());
                open.add(upstream);
                long limit = limits.getAsLong();
                Thread.startVirtualThread(() -> forward(client, upstream, Long.MAX_VALUE));
                Thread.startVirtualThread(() -> forward(upstream, client, limit));
            }
        } catch (IOException e) {
            // The listener was closed.
        }
    }

    private void forward(Socket from, Socket to, long limit) {
        var buffer = new byte[BUFFER_BYTES];
        long left = limit;
        try (from;
                to) {
            var in = from.getInputStream();
            for (var read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                to.getOutputStream().write(buffer, 0, (int) Math.min(read, left));
                left -= read;
                if (left <= 0) {
                    cuts.incrementAndGet();
                    return;
                }
            }
        } catch (IOException e) {
            // One side disconnected. Closing both sockets notifies the other.
        } finally {
            open.remove(from);
            open.remove(to);
        }
    }

    private void closeAll() throws IOException {
        for (var socket : open) {
            socket.close();
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        closeAll();
    }
}
