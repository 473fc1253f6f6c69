package dev.quorate.tests.support;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.local.TestPorts;

import org.awaitility.Awaitility;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/// A TCP proxy that counts response bytes and simulates network faults.
public final class Relay implements AutoCloseable {
    private static final int BUFFER_BYTES = 16 * 1024;
    private static final Duration PORT_DEADLINE = Duration.ofSeconds(10);

    private final Map<String, String> replacements = new ConcurrentHashMap<>();
    private final Supplier<Endpoint> servers;
    private final Function<Socket, Wire> wires;
    private final int port;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final AtomicLong responseBytes = new AtomicLong();
    private volatile ServerSocket listener;
    private volatile boolean mute;

    /// The behavior of one connection, which may change at any time.
    public interface Wire {
        Wire GOOD = _ -> Optional.of(Duration.ZERO);

        /// Returns the delay for data sent now, or empty to drop the data.
        ///
        /// @param answer whether the data comes from the server
        Optional<Duration> delay(boolean answer);
    }

    private Relay(ServerSocket listener, Supplier<Endpoint> servers, Function<Socket, Wire> wires) {
        this.listener = listener;
        this.servers = servers;
        this.wires = wires;
        this.port = listener.getLocalPort();
    }

    public static Relay to(Endpoint server) throws IOException {
        return to(server, _ -> Wire.GOOD);
    }

    /// Starts a relay.
    ///
    /// @param wires selects the behavior for each client connection
    public static Relay to(Endpoint server, Function<Socket, Wire> wires) throws IOException {
        return to(() -> server, wires);
    }

    /// Starts a load balancer that sends each connection to the next server.
    public static Relay roundRobin(List<Endpoint> servers) throws IOException {
        var next = new AtomicLong();
        return to(
                () -> servers.get((int) (next.getAndIncrement() % servers.size())), _ -> Wire.GOOD);
    }

    /// Starts a relay that asks for the server of each connection.
    public static Relay to(Supplier<Endpoint> servers, Function<Socket, Wire> wires)
            throws IOException {
        var relay = new Relay(listen(TestPorts.free()), servers, wires);
        relay.start();
        return relay;
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 16, InetAddress.getLoopbackAddress());
    }

    /// Changes one text in a later response to another of the same length, as faulty memory would.
    /// It needs a connection without TLS.
    public void replaceOnce(String text, String replacement) {
        replacements.put(text, replacement);
    }

    private void replace(byte[] buffer, int length) {
        for (var text : replacements.keySet()) {
            int at = new String(buffer, 0, length, StandardCharsets.ISO_8859_1).indexOf(text);
            var replacement = at < 0 ? null : replacements.remove(text);
            if (replacement != null) {
                System.arraycopy(
                        replacement.getBytes(StandardCharsets.ISO_8859_1),
                        0,
                        buffer,
                        at,
                        text.length());
            }
        }
    }

    private void start() {
        var accepting = listener;
        Thread.startVirtualThread(() -> accept(accepting));
    }

    public Endpoint endpoint() {
        return new Endpoint("127.0.0.1", port);
    }

    /// Returns the number of bytes sent from the server to clients so far.
    public long responseBytes() {
        return responseBytes.get();
    }

    private void accept(ServerSocket accepting) {
        try {
            while (true) {
                connect(accepting.accept());
                if (accepting.isClosed()) {
                    closeAll();
                }
            }
        } catch (IOException e) {
            // The listener was closed.
        }
    }

    private void connect(Socket client) throws IOException {
        open.add(client);
        try {
            var server = servers.get();
            var upstream = new Socket(server.address(), server.port());
            open.add(upstream);
            var wire = wires.apply(client);
            Thread.startVirtualThread(() -> pass(client, upstream, wire, false));
            Thread.startVirtualThread(() -> pass(upstream, client, wire, true));
        } catch (IOException e) {
            // The server is down, so disconnect the client.
            open.remove(client);
            client.close();
        }
    }

    private void pass(Socket from, Socket to, Wire wire, boolean answers) {
        var buffer = new byte[BUFFER_BYTES];
        var lost = false;
        try (from;
                to) {
            var in = from.getInputStream();
            var out = to.getOutputStream();
            for (var read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                var delay = answers && mute ? Optional.<Duration>empty() : wire.delay(answers);
                if (delay.isEmpty()) {
                    lost = true;
                    continue;
                }
                if (lost) {
                    // Dropped bytes are not retransmitted, so the stream cannot continue.
                    return;
                }
                LockSupport.parkNanos(delay.get().toNanos());
                if (answers) {
                    replace(buffer, read);
                }
                out.write(buffer, 0, read);
                if (answers) {
                    responseBytes.addAndGet(read);
                }
            }
        } catch (IOException e) {
            // One side disconnected. Closing both sockets notifies the other.
        } finally {
            open.remove(from);
            open.remove(to);
        }
    }

    @Override
    public void close() {
        cut();
    }

    /// Closes all connections and refuses new ones.
    public void cut() {
        try {
            listener.close();
            closeAll();
        } catch (IOException e) {
            throw new IllegalStateException("cannot close the relay on port " + port, e);
        }
    }

    private void closeAll() throws IOException {
        for (var socket : open) {
            socket.close();
        }
    }

    /// Keeps forwarding requests but drops responses.
    public void mute() {
        mute = true;
    }

    /// Closes existing connections and forwards new ones normally.
    public void reconnect() {
        cut();
        mute = false;
        // A closed listener keeps its port until the accepting thread wakes up.
        Awaitility.await("the relay's port " + port)
                .atMost(PORT_DEADLINE)
                .ignoreExceptionsInstanceOf(BindException.class)
                .until(() -> {
                    listener = listen(port);
                    return true;
                });
        start();
    }
}
