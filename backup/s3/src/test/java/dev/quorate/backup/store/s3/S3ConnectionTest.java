package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.store.LocalS3;

import org.junit.jupiter.api.Test;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;

class S3ConnectionTest {
    /// Responds to all requests on one connection until it is closed.
    private static void serve(ServerSocket server) {
        var answer =
                "HTTP/1.1 200 OK\r\nContent-Type: application/xml\r\nContent-Length: %d\r\n\r\n%s"
                        .formatted(LocalS3.EMPTY_LISTING.length(), LocalS3.EMPTY_LISTING);
        try (var socket = server.accept()) {
            var asked = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            for (var line = asked.readLine(); line != null; line = asked.readLine()) {
                if (line.isEmpty()) {
                    socket.getOutputStream().write(answer.getBytes(UTF_8));
                }
            }
        } catch (IOException reset) {
            // A reset also closes the connection.
        }
    }

    /// By default, the client keeps idle connections open for a minute.
    @Test
    void closesConnectionsOnClose() throws Exception {
        try (var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            var serving = Thread.ofVirtual().start(() -> serve(server));

            try (var store = LocalS3.open(server.getLocalPort());
                    var all = store.list("dev/")) {
                assertThat(all).isEmpty();
            }

            assertThat(serving.join(Duration.ofSeconds(30))).isTrue();
        }
    }
}
