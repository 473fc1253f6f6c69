package dev.quorate.tests.servers;

import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.RecordingWriter;

import java.time.Duration;
import java.util.Locale;
import java.util.Random;

/// Measures how long a client is without service during an in-place restore on three test hosts.
final class InPlaceBench {
    private static final int VALUE_BYTES = 256 << 10;
    private static final Duration DEADLINE = Duration.ofHours(1);

    private InPlaceBench() {}

    /// @param arguments the size of the data in MiB
    public static void main(String[] arguments) throws Exception {
        int mebibytes = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1024;
        var quorate = Quorate.forTheClass();
        try {
            var cluster = Fleet.shared().create(quorate, "prod", 3, 3);
            try (var keys = KeyValueClient.of(cluster.endpoints(), cluster.tls(), DEADLINE)) {
                var random = new Random(1);
                var value = new byte[VALUE_BYTES];
                for (long i = 0; i < ((long) mebibytes << 20) / VALUE_BYTES; i++) {
                    random.nextBytes(value);
                    keys.put("fill/" + i, value);
                }
            }
            quorate.succeed("backup", "now", "-c", "prod");
            try (var writer = RecordingWriter.to(cluster)) {
                var began = System.nanoTime();
                quorate.start("restore run -c prod --latest --in-place --confirm prod".split(" "))
                        .await(DEADLINE)
                        .expect(0);
                var took = System.nanoTime() - began;
                writer.awaitProgress();
                System.out.printf(
                        Locale.ROOT,
                        "in-place restore of %d MiB: %.1fs in total, longest write gap %.1fs (goal"
                                + " 60s)%n",
                        mebibytes,
                        took / 1e9,
                        writer.longestGap().toMillis() / 1e3);
            }
        } finally {
            quorate.remove();
        }
    }
}
