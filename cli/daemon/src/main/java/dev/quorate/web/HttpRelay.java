package dev.quorate.web;

import dev.quorate.Deadline;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Accepts connections, and relays them as plain HTTP to the JDK's server on a loopback port. That
/// server cannot accept HTTPS and plain HTTP on one port, and refuses new connections while idle
/// ones fill its limit. A connection ends when that server closes its side, so its timeouts also
/// limit the handshake.
final class HttpRelay implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpRelay.class);

    /// The first byte of a TLS handshake. No HTTP method begins with it.
    private static final int HANDSHAKE = 0x16;

    private static final int FIRST_BYTE_MILLIS = 5_000;
    private static final int IDLE_MILLIS = WebServer.RESPONSE_SECONDS * 1000;

    private final ServerSocket listener;
    private final Thread acceptor;
    private final InetSocketAddress backend;
    private final Optional<ServerCertificate> certificate;

    /// In the order of their last request, or else their arrival.
    private final Set<Connection> connections = new LinkedHashSet<>();

    private static final class Connection {
        private final Socket client;
        private final Socket server = new Socket();
        private volatile Transport transport = Transport.NETWORK;
        private boolean busy;

        Connection(Socket client) {
            this.client = client;
        }
    }

    HttpRelay(
            InetSocketAddress address,
            InetSocketAddress backend,
            Optional<ServerCertificate> certificate)
            throws IOException {
        this.listener =
                new ServerSocket(
                        address.getPort(), WebServer.MAX_CONNECTIONS, address.getAddress());
        this.backend = backend;
        this.certificate = certificate;
        this.acceptor = Thread.ofVirtual().name("http-relay").start(this::accept);
    }

    int port() {
        return listener.getLocalPort();
    }

    /// Computes a response. Its connection is not closed for a new one meanwhile.
    ///
    /// @param relayed the address from which the backend has received the request
    /// @param handler receives how the client is connected
    Response serve(SocketAddress relayed, Function<Transport, Response> handler) {
        var transport = mark(relayed, true);
        try {
            return handler.apply(transport);
        } finally {
            var _ = mark(relayed, false);
        }
    }

    private synchronized Transport mark(SocketAddress relayed, boolean busy) {
        var found =
                connections.stream()
                        .filter(each -> relayed.equals(each.server.getLocalSocketAddress()))
                        .findAny();
        found.ifPresent(connection -> {
            connection.busy = busy;
            connections.remove(connection);
            connections.add(connection);
        });
        return found.map(connection -> connection.transport).orElse(Transport.NETWORK);
    }

    /// Above the limit, closes the connection that has been idle longest, which may be the new one.
    private synchronized void admit(Connection connection) {
        connections.add(connection);
        if (connections.size() > WebServer.MAX_CONNECTIONS) {
            end(connections.stream().filter(each -> !each.busy).findFirst().orElseThrow());
        }
    }

    private synchronized void end(Connection connection) {
        connections.remove(connection);
        try (var _ = connection.server) {
            connection.client.close();
        } catch (IOException failed) {
            LOG.atDebug().log("cannot close a connection", failed);
        }
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                var connection = new Connection(listener.accept());
                admit(connection);
                Thread.startVirtualThread(() -> relay(connection));
            } catch (IOException failed) {
                // The listener was closed, or the process has run out of file descriptors for now.
                Deadline.park(Duration.ofMillis(100));
            }
        }
    }

    private void relay(Connection connection) {
        var client = connection.client;
        var server = connection.server;
        try {
            client.setTcpNoDelay(true);
            client.setSoTimeout(FIRST_BYTE_MILLIS);
            var first = client.getInputStream().readNBytes(1);
            client.setSoTimeout(IDLE_MILLIS);
            server.setTcpNoDelay(true);
            server.connect(backend);
            var tls = certificate.filter(_ -> first.length == 1 && first[0] == HANDSHAKE);
            connection.transport =
                    tls.isPresent() ? Transport.TLS : Transport.plain(client.getInetAddress());
            var plain = client;
            if (tls.isPresent()) {
                plain =
                        tls.get()
                                .sockets()
                                .createSocket(client, new ByteArrayInputStream(first), true);
            } else {
                server.getOutputStream().write(first);
            }
            copy(client, plain, server);
        } catch (IOException | InterruptedException ended) {
            LOG.atDebug().log("connection ended: {}", ended.toString());
        } finally {
            end(connection);
        }
    }

    /// @param plain the client's socket, or the TLS socket on top of it
    private static void copy(Socket client, Socket plain, Socket server)
            throws IOException, InterruptedException {
        var responses =
                Thread.startVirtualThread(() -> {
                    try (client;
                            plain) {
                        server.getInputStream().transferTo(plain.getOutputStream());
                    } catch (IOException ended) {
                        // The copying of requests fails too, and logs the reason.
                    }
                });
        plain.getInputStream().transferTo(server.getOutputStream());
        server.shutdownOutput();
        responses.join(IDLE_MILLIS);
    }

    @Override
    public void close() {
        try {
            listener.close();
            // The JDK releases the port only when the thread in accept() has woken up.
            acceptor.interrupt();
            acceptor.join();
        } catch (IOException failed) {
            LOG.atDebug().log("cannot close the listener", failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
