package dev.quorate.web;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/// Accepts HTTPS and plain HTTP on one port, which the JDK's server cannot do, and relays both as
/// plain HTTP to that server on a loopback port. A connection ends when that server closes its
/// side, so its timeouts also limit the handshake.
final class TlsRelay implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TlsRelay.class);

    /// The first byte of a TLS handshake. No HTTP method begins with it.
    private static final int HANDSHAKE = 0x16;

    private static final int FIRST_BYTE_MILLIS = 5_000;
    private static final int IDLE_MILLIS = WebServer.RESPONSE_SECONDS * 1000;

    private final ServerSocket listener;
    private final InetSocketAddress backend;
    private final ServerCertificate certificate;
    private final Semaphore slots = new Semaphore(WebServer.MAX_CONNECTIONS);
    private final Map<SocketAddress, Transport> transports = new ConcurrentHashMap<>();

    TlsRelay(InetSocketAddress address, InetSocketAddress backend, ServerCertificate certificate)
            throws IOException {
        this.listener = new ServerSocket(address.getPort(), 0, address.getAddress());
        this.backend = backend;
        this.certificate = certificate;
        Thread.ofVirtual().name("tls-relay").start(this::accept);
    }

    int port() {
        return listener.getLocalPort();
    }

    /// Returns how the client behind a connection to the backend is connected.
    Transport transport(SocketAddress relayed) {
        return transports.getOrDefault(relayed, Transport.NETWORK);
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                var client = listener.accept();
                if (slots.tryAcquire()) {
                    Thread.startVirtualThread(() -> relay(client));
                } else {
                    client.close();
                }
            } catch (IOException failed) {
                // The listener was closed, or the process has run out of file descriptors for now.
                LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
            }
        }
    }

    private void relay(Socket client) {
        try (client;
                var server = new Socket(backend.getAddress(), backend.getPort())) {
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            client.setSoTimeout(FIRST_BYTE_MILLIS);
            var first = client.getInputStream().readNBytes(1);
            client.setSoTimeout(IDLE_MILLIS);
            var tls = first.length == 1 && first[0] == HANDSHAKE;
            var relayed = server.getLocalSocketAddress();
            transports.put(relayed, tls ? Transport.TLS : Transport.plain(client.getInetAddress()));
            try {
                var plain = client;
                if (tls) {
                    plain =
                            certificate
                                    .sockets()
                                    .createSocket(client, new ByteArrayInputStream(first), true);
                } else {
                    server.getOutputStream().write(first);
                }
                copy(client, plain, server);
            } finally {
                transports.remove(relayed);
            }
        } catch (IOException | InterruptedException ended) {
            LOG.atDebug().log("connection ended: {}", ended.toString());
        } finally {
            slots.release();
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
        } catch (IOException failed) {
            LOG.atDebug().log("cannot close the listener", failed);
        }
    }
}
