package dev.quorate.cli.startup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.stream.Collectors;

/// Imitates an empty S3 bucket on a loopback port, so that the startup cache includes the S3
/// client.
final class TrainingBucket implements Closeable {
    private static final String LISTING =
            "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
    private static final String MISSING = "<Error><Code>NoSuchKey</Code></Error>";

    private final ServerSocket server;

    TrainingBucket() throws IOException {
        server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
        Thread.startVirtualThread(this::serve);
    }

    String endpoint() {
        return "http://127.0.0.1:" + server.getLocalPort();
    }

    private void serve() {
        while (!server.isClosed()) {
            try (Socket client = server.accept()) {
                answer(client);
            } catch (IOException | UncheckedIOException _) {
                // The client or the server was closed.
            }
        }
    }

    private static void answer(Socket client) throws IOException {
        var request = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
        String head =
                request.lines().takeWhile(line -> !line.isEmpty()).collect(Collectors.joining());
        boolean listing = head.contains("list-type=");
        String body = listing ? LISTING : MISSING;
        String response =
                "HTTP/1.1 %s\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                        .formatted(listing ? "200 OK" : "404 Not Found", body.length(), body);
        client.getOutputStream().write(response.getBytes(UTF_8));
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
