package dev.quorate.tests.bench;

import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.awaitility.Awaitility;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/// Measures how long a client is without service during an in-place restore on three test hosts,
/// and how long it takes to recover after the hosts and the manager are lost.
final class InPlaceBench {
    private static final int VALUE_BYTES = 256 << 10;
    private static final Duration DEADLINE = Duration.ofHours(1);

    private InPlaceBench() {}

    /// @param arguments the size of the data in MiB, and `total-loss` to skip the in-place restore
    public static void main(String[] arguments) throws Exception {
        int mebibytes = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1024;
        var quorate = Quorate.forTheClass();
        var next = Quorate.forTheClass();
        var directory = Files.createTempDirectory("quorate-bench");
        try {
            var identity = directory.resolve("identity");
            var store = "file://" + Files.createDirectory(directory.resolve("store"));
            new ProcessBuilder("age-keygen", "-o", identity.toString()).start().waitFor();
            var key = Files.readString(identity).replaceFirst("(?s).*(age1\\w+).*", "$1");
            var backup =
                    "backup: {store: '%s', encryption: {recipients: [%s]}, escrow: {recipients: [%2$s]}}"
                            .formatted(store, key);
            var cluster = Fleet.shared().create(quorate, "prod", 3, 3, backup);
            try (var keys = KeyValueClient.of(cluster.endpoints(), cluster.tls(), DEADLINE)) {
                var random = new Random(1);
                var value = new byte[VALUE_BYTES];
                for (long i = 0; i < ((long) mebibytes << 20) / VALUE_BYTES; i++) {
                    random.nextBytes(value);
                    keys.put("fill/" + i, value);
                }
            }
            String id =
                    quorate.succeed("backup", "now", "-c", "prod", "-o", "json")
                            .json()
                            .path("id")
                            .asString();
            if (arguments.length < 2) {
                run(quorate, "dr drill -c prod --identity " + identity);
                String baseline = System.getenv("BENCH_BASELINE");
                if (baseline != null) {
                    restore(cluster, baseline, id, identity);
                }

                restore(
                        cluster,
                        Quorate.binDirectory().resolve("quorate").toString(),
                        id,
                        identity);
            }
            var fingerprint =
                    ClusterPki.open(cluster.directory().resolve("pki"))
                            .signer()
                            .verifyingKey()
                            .fingerprint();
            Fleet.shared().reset();
            var began = System.nanoTime();
            run(
                    next,
                    "dr recover-manager --yes --store %s --identity %s --trust %s"
                            .formatted(store, identity, fingerprint));
            var recovery =
                    next.start(
                            ("dr recover-quorum -c prod --confirm prod --identity " + identity)
                                    .split(" "));
            var recovered = next.cluster("prod", Fleet.VERSION);
            Awaitility.await()
                    .atMost(DEADLINE)
                    .until(() -> recovered.hasCompletedStep("RecordMemberId", ""));
            var serving = System.nanoTime() - began;
            recovery.await(DEADLINE).expect(0);
            System.out.printf(
                    Locale.ROOT,
                    "total loss with %d MiB: serving after %.1fs (goal 180s), verified and backed"
                            + " up after %.1fs%n",
                    mebibytes,
                    serving / 1e9,
                    (System.nanoTime() - began) / 1e9);
        } finally {
            quorate.remove();
            next.remove();
            Directories.delete(directory);
        }
    }

    private static void restore(
            CreatedCluster cluster, String launcher, String backup, Path identity)
            throws Exception {
        try (var writer = RecordingWriter.to(cluster)) {
            var began = System.nanoTime();
            String command =
                    "restore run -c prod --to-backup %s --in-place --confirm prod --identity %s"
                            .formatted(backup, identity);
            CommandRun run =
                    cluster.quorate()
                            .start(List.of(launcher), command.split(" "))
                            .await(DEADLINE)
                            .expect(0);
            var took = System.nanoTime() - began;
            writer.awaitProgress();
            System.out.printf(
                    Locale.ROOT,
                    "in-place restore with %s: %.1fs in total, longest write gap %.1fs (goal"
                            + " 60s)%n",
                    launcher,
                    took / 1e9,
                    writer.longestGap().toMillis() / 1e3);
            (run.err() + run.out())
                    .lines()
                    .filter(line -> line.matches("(Estimate|Time|Restored) .*"))
                    .forEach(System.out::println);
        }
    }

    private static void run(Quorate quorate, String command) throws Exception {
        quorate.start(command.split(" ")).await(DEADLINE).expect(0);
    }
}
