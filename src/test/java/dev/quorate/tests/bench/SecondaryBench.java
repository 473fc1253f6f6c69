package dev.quorate.tests.bench;

import dev.quorate.Text;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.tests.local.schedules.SecondaryCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/// Measures how far an S3 secondary store lags while a client writes, and while a snapshot is
/// copied. Exits with 1 if the largest lag misses the goal.
final class SecondaryBench {
    private static final Duration GOAL = Duration.ofMinutes(1);
    private static final Duration PHASE = Duration.ofSeconds(60);

    private SecondaryBench() {}

    /// @param arguments a temporary directory, and the MiB of incompressible data in the snapshot
    public static void main(String[] arguments) throws Exception {
        var root = Path.of(arguments[0]);
        var mebibytes = Integer.parseInt(arguments[1]);
        var quorate = Quorate.forTheClass(SecondaryCluster.credentials(root));
        Duration most;
        try (var server = S3Server.start(Files.createDirectory(root.resolve("s3")))) {
            server.createBucket("bench");
            var cluster =
                    SecondaryCluster.create(
                            quorate, SecondaryCluster.bucket("bench", server.endpoint()));
            cluster.scheduled().startDaemon();
            cluster.scheduled().awaitArchived("first");
            cluster.awaitCopy();
            var steady = largestLag(cluster);
            System.out.printf("one segment per second: %s%n", Text.seconds(steady));
            fill(cluster, mebibytes);
            cluster.scheduled().awaitArchived("filled");
            var burst = largestLag(cluster);
            System.out.printf("after a burst of %d MiB: %s%n", mebibytes, Text.seconds(burst));
            cluster.run("backup now -c prod").expect(0);
            var snapshot = largestLag(cluster);
            System.out.printf(
                    "after a snapshot of that data: %s (goal for all: %s)%n",
                    Text.seconds(snapshot), Text.duration(GOAL));
            most = Collections.max(List.of(steady, burst, snapshot));
        } finally {
            quorate.remove();
        }
        System.exit(most.compareTo(GOAL) <= 0 ? 0 : 1);
    }

    private static void fill(SecondaryCluster cluster, int mebibytes) throws Exception {
        var etcd = cluster.scheduled().cluster();
        var random = new Random(1);
        var value = new byte[1 << 20];
        try (var client = KeyValueClient.of(etcd.endpoints(), etcd.tls(), Duration.ofMinutes(1))) {
            for (var i = 0; i < mebibytes; i++) {
                random.nextBytes(value);
                client.put("/data/" + i, value);
            }
        }
    }

    /// Writes once a second, for one phase and then until everything before the call is copied.
    private static Duration largestLag(SecondaryCluster cluster) throws Exception {
        var etcd = cluster.scheduled().cluster();
        var endpoint = etcd.endpoints().getFirst();
        var begun = Instant.now();
        var most = Duration.ZERO;
        var asOf = begun;
        while (Instant.now().isBefore(begun.plus(PHASE)) || asOf.isBefore(begun)) {
            var _ = etcd.etcdctl(endpoint, "put", "busy", Instant.now().toString());
            asOf = Instant.parse(cluster.secondary().path("currentAsOf").asString());
            var lag = Duration.between(asOf, Instant.now());
            most = lag.compareTo(most) > 0 ? lag : most;
            LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
        }
        return most;
    }
}
