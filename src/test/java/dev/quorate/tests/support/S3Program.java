package dev.quorate.tests.support;

import dev.quorate.manager.etcd.Endpoint;

import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Runs an [S3Server] for scripts. `S3Program DIRECTORY BUCKET [MILLIS]` prints the address and
/// credentials on one line and serves until standard input is closed. With MILLIS, the address is
/// that of a relay that delays each response.
final class S3Program {
    private S3Program() {}

    public static void main(String[] arguments) throws Exception {
        var latency = Duration.ofMillis(arguments.length > 2 ? Long.parseLong(arguments[2]) : 0);
        try (var server = S3Server.start(Files.createDirectories(Path.of(arguments[0])));
                var relay =
                        Relay.to(
                                new Endpoint("127.0.0.1", server.endpoint().getPort()),
                                _ -> delayingResponses(latency))) {
            server.createBucket(arguments[1]);
            System.out.printf(
                    "%s %s %s%n",
                    latency.isZero() ? server.endpoint() : "http://" + relay.endpoint(),
                    S3Server.ACCESS_KEY_ID,
                    S3Server.SECRET_ACCESS_KEY);
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }

    /// Delays only the first bytes after a request, because a relay pauses for each buffer.
    private static Relay.Wire delayingResponses(Duration latency) {
        var asked = new AtomicBoolean();
        return answer -> Optional.of(asked.getAndSet(!answer) && answer ? latency : Duration.ZERO);
    }
}
