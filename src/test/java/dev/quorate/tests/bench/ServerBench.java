package dev.quorate.tests.bench;

import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.Quorate;

import org.awaitility.Awaitility;

import java.time.Duration;
import java.util.Locale;
import java.util.stream.LongStream;

/// Measures creation, status with a dead host, and the replacement of that host, on test hosts.
final class ServerBench {
    private static final int GRACE_SECONDS = 5;
    private static final int STATUS_RUNS = 5;

    private ServerBench() {}

    public static void main(String[] arguments) throws Exception {
        var fleet = Fleet.shared();
        var quorate = Quorate.forTheClass();
        try {
            var spec =
                    Fleet.file(
                            quorate,
                            fleet.spec(
                                    "prod",
                                    3,
                                    4,
                                    "replacement: {grace: {hostLost: %ds}}"
                                            .formatted(GRACE_SECONDS)));
            var began = System.nanoTime();
            quorate.succeedInSubprocess("cluster", "create", "-f", spec);
            print("three bare hosts to three healthy voters", System.nanoTime() - began, 20);

            fleet.host(3).kill();
            var times = new long[STATUS_RUNS];
            for (var i = 0; i < STATUS_RUNS; i++) {
                began = System.nanoTime();
                quorate.start("cluster", "status", "prod").await().expect(3);
                times[i] = System.nanoTime() - began;
            }
            print(
                    "cluster status with one host dead (median)",
                    LongStream.of(times).sorted().toArray()[STATUS_RUNS / 2],
                    3);

            fleet.host(3).start();
            var daemon = quorate.start("daemon", "run", "--listen", "off");
            var cluster = quorate.cluster("prod", Fleet.VERSION);
            daemon.awaitCondition(() -> daemon.errors().contains("3/3 members healthy"));
            fleet.host(3).kill();
            began = System.nanoTime();
            Awaitility.await()
                    .atMost(Duration.ofMinutes(5))
                    .until(() -> cluster.hasCompletedStep("PromoteLearner", "prod-4"));
            print(
                    "lost host to three voters, minus the grace period",
                    System.nanoTime() - began - Duration.ofSeconds(GRACE_SECONDS).toNanos(),
                    20);
        } finally {
            quorate.remove();
        }
    }

    private static void print(String what, long nanos, int goalSeconds) {
        System.out.printf(Locale.ROOT, "%-52s %5.1fs (goal %ds)%n", what, nanos / 1e9, goalSeconds);
    }
}
