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
    /// Answers whatever is asked on one connection, until that is closed.
    private static void serve(ServerSocket server) {
        var answer =
                "HTTP/1.1 200 OK\r\nContent-Type: application/xml\r\nContent-Length: %d\r\n\r\n%s"
                        .formatted(LocalS3.NOTHING.length(), LocalS3.NOTHING);
        try (var socket = server.accept()) {
            var asked = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            for (var line = asked.readLine(); line != null; line = asked.readLine()) {
                if (line.isEmpty()) {
                    socket.getOutputStream().write(answer.getBytes(UTF_8));
                }
            }
        } catch (IOException reset) {
            // That closes it, too.
        }
    }

    /// Left to itself, the client closes them after a minute without use.
    @Test
    void aStoreThatIsClosedLeavesNoConnectionOpen() throws Exception {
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
