package dev.quorate.backup.store;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Optional;

/// Tests clock skew detection from the `Date` response header.
class S3ClockTest {
    @Test
    void reportsClockSkew() throws Exception {
        assertThat(measuredSkew(Duration.ZERO)).contains(Duration.ZERO);
        assertThat(measuredSkew(Duration.ofHours(1)).orElseThrow())
                .isBetween(Duration.ofMinutes(-60), Duration.ofMinutes(-59));
        assertThat(measuredSkew(Duration.ofHours(-1)).orElseThrow())
                .isBetween(Duration.ofMinutes(59), Duration.ofMinutes(61));
    }

    /// @param ahead how far the server's clock is ahead of the local clock
    private static Optional<Duration> measuredSkew(Duration ahead) throws Exception {
        try (var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                var store = LocalS3.open(server.getLocalPort())) {
            Thread.ofVirtual().start(() -> answer(server, ahead));
            assertThat(store.clockAhead()).isEmpty();

            store.delete(new ObjectKey("dev/one"));

            return store.clockAhead();
        }
    }

    /// Uses a raw socket, because the JDK's HTTP server always sends the real time.
    private static void answer(ServerSocket server, Duration ahead) {
        try {
            while (true) {
                try (var socket = server.accept()) {
                    var request =
                            new BufferedReader(
                                    new InputStreamReader(socket.getInputStream(), UTF_8));
                    var line = request.readLine();
                    while (line != null && !line.isEmpty()) {
                        line = request.readLine();
                    }
                    var date =
                            DateTimeFormatter.RFC_1123_DATE_TIME.format(
                                    Instant.now().plus(ahead).atOffset(ZoneOffset.UTC));
                    var answer =
                            String.join(
                                    "\r\n",
                                    "HTTP/1.1 200 OK",
                                    "Date: " + date,
                                    "Content-Type: application/xml",
                                    "Content-Length: " + LocalS3.EMPTY_LISTING.length(),
                                    "Connection: close",
                                    "",
                                    LocalS3.EMPTY_LISTING);
                    socket.getOutputStream().write(answer.getBytes(UTF_8));
                }
            }
        } catch (IOException closed) {
            // The test has finished.
        }
    }
}
