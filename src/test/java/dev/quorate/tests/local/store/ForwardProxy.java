package dev.quorate.tests.local.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// An HTTP proxy that requires a password. It tunnels `CONNECT` requests and relays all others,
/// always to loopback, so a host name that only the proxy can reach needs no DNS.
final class ForwardProxy implements AutoCloseable {
    static final String PASSWORD = "hunter+2@x";
    private static final String LOGIN =
            Base64.getEncoder().encodeToString(("ops:" + PASSWORD).getBytes(ISO_8859_1));

    private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final List<Integer> ports = new CopyOnWriteArrayList<>();

    ForwardProxy() throws IOException {
        Thread.ofVirtual().start(this::accept);
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    String url() {
        return "http://ops:" + PASSWORD.replace("@", "%40") + "@" + address();
    }

    /// Returns the ports that the proxy has connected to.
    List<Integer> ports() {
        return List.copyOf(ports);
    }

    private void accept() {
        try {
            while (true) {
                var client = server.accept();
                Thread.ofVirtual().start(() -> serve(client));
            }
        } catch (IOException _) {
            // The proxy was closed.
        }
    }

    private void serve(Socket client) {
        try (client) {
            var head = head(client.getInputStream());
            if (!head.contains("Proxy-Authorization: Basic " + LOGIN)) {
                client.getOutputStream()
                        .write(
                                ("HTTP/1.1 407 Proxy Authentication Required\r\n"
                                                + "Proxy-Authenticate: Basic realm=\"test\"\r\n"
                                                + "Connection: close\r\n"
                                                + "Content-Length: 0\r\n\r\n")
                                        .getBytes(ISO_8859_1));
                return;
            }
            var tunnel = head.startsWith("CONNECT ");
            var port = URI.create((tunnel ? "//" : "") + head.split(" ", 3)[1]).getPort();
            try (var upstream = new Socket(InetAddress.getLoopbackAddress(), port)) {
                ports.add(port);
                if (tunnel) {
                    client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(ISO_8859_1));
                } else {
                    upstream.getOutputStream().write(head.getBytes(ISO_8859_1));
                }
                Thread.ofVirtual().start(() -> copy(client, upstream));
                copy(upstream, client);
            }
        } catch (IOException _) {
            // The client sees a closed connection.
        }
    }

    private static String head(InputStream in) throws IOException {
        var head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            var next = in.read();
            if (next < 0) {
                throw new IOException("incomplete request");
            }
            head.append((char) next);
        }
        return head.toString();
    }

    private static void copy(Socket from, Socket to) {
        try {
            from.getInputStream().transferTo(to.getOutputStream());
            to.shutdownOutput();
        } catch (IOException _) {
            // The other direction has closed both sockets.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
