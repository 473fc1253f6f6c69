package dev.quorate.tests.local.alerts;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// An HTTP proxy that records every request, also one that it refuses. With the right password, it
/// opens a tunnel to one port of loopback.
final class RecordingProxy implements AutoCloseable {
    private static final String LOGIN =
            "Basic " + Base64.getEncoder().encodeToString("ops:p@ss".getBytes(ISO_8859_1));

    private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final int targetPort;

    RecordingProxy(int targetPort) throws IOException {
        this.targetPort = targetPort;
        Thread.ofVirtual().start(this::accept);
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    String url() {
        return "http://ops:p%40ss@" + address();
    }

    /// Returns the first line of each request.
    List<String> requests() {
        return List.copyOf(requests);
    }

    private void accept() {
        try {
            while (true) {
                Socket client = server.accept();
                Thread.ofVirtual().start(() -> serve(client));
            }
        } catch (IOException _) {
            // The proxy was closed.
        }
    }

    private void serve(Socket client) {
        try (client) {
            // The client sends nothing more before the answer, so the buffer takes only the head.
            var in = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
            List<String> head = in.lines().takeWhile(line -> !line.isEmpty()).toList();
            requests.add(head.getFirst());
            if (head.stream().noneMatch(("Proxy-Authorization: " + LOGIN)::equalsIgnoreCase)) {
                answer(
                        client,
                        "407 Login\r\n"
                                + "Proxy-Authenticate: Basic realm=\"test\"\r\n"
                                + "Connection: close");
                return;
            }
            try (var target = new Socket(InetAddress.getLoopbackAddress(), targetPort)) {
                answer(client, "200 OK");
                Thread.ofVirtual().start(() -> copy(target, client));
                copy(client, target);
            }
        } catch (IOException _) {
            // The client sees a closed connection.
        }
    }

    private static void answer(Socket client, String head) throws IOException {
        client.getOutputStream().write(("HTTP/1.1 " + head + "\r\n\r\n").getBytes(ISO_8859_1));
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
