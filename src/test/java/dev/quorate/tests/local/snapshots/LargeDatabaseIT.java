package dev.quorate.tests.local.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.S3Server;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/// Backs up and restores a database that is larger than the heap: four times as a regression test,
/// and 2 GiB in the tier `explore`.
@Tag("sampled")
class LargeDatabaseIT {
    private static final int VALUES = TestTier.sampleOr(384, 2_048);
    private static final String HEAP = TestTier.sampleOr("96M", "256M");
    private static final int VALUE_BYTES = 1 << 20;
    private static final long DATABASE_BYTES = (long) VALUES * VALUE_BYTES;
    private static final int WRITERS = 4;
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Duration COMMAND_DEADLINE = Duration.ofMinutes(30);

    /// The GC log shows the maximum heap size at startup.
    @RegisterExtension
    private static final Quorate QUORATE =
            Quorate.forTheClass(
                    Map.of(
                            "QUORATE_JAVA_OPTS", "-Xlog:gc+init:stderr -Xmx" + HEAP,
                            "AWS_ACCESS_KEY_ID", S3Server.ACCESS_KEY_ID,
                            "AWS_SECRET_ACCESS_KEY", S3Server.SECRET_ACCESS_KEY));

    @BeforeAll
    static void fill() throws Exception {
        var file = Files.writeString(QUORATE.stateRoot().resolve("large.yaml"), spec());
        QUORATE.succeed("cluster", "create", "large", "-f", file.toString());
        var cluster = QUORATE.cluster("large", "3.6.18");
        write(cluster);
    }

    private static String spec() {
        return """
        apiVersion: quorate.dev/v1
        kind: EtcdCluster
        metadata: {name: large}
        spec:
          version: 3.6.18
          members: 1
          hosts:
            - {name: local-1, local: true, address: 127.0.0.1, clientPort: %d, peerPort: %d, dataDir: %s}
          etcd: {quota: 8GiB}
        """
                .formatted(
                        TestPorts.free(),
                        TestPorts.free(),
                        QUORATE.stateRoot().resolve("data").resolve("large").resolve("local-1"));
    }

    /// Writes incompressible values.
    private static void write(CreatedCluster cluster) throws Exception {
        try (var keys = KeyValueClient.of(cluster.endpoints(), cluster.tls(), DEADLINE);
                var writers = Executors.newFixedThreadPool(WRITERS)) {
            var writes =
                    IntStream.range(0, VALUES)
                            .<Callable<Long>>mapToObj(number ->
                                    () -> {
                                        var value = new byte[VALUE_BYTES];
                                        new Random(number).nextBytes(value);
                                        return keys.put("large/%05d".formatted(number), value);
                                    })
                            .toList();
            for (var written : writers.invokeAll(writes)) {
                assertThat(written.get()).isPositive();
            }
        }
    }

    @Test
    void backsUpToDirectoryWithSmallHeap() throws Exception {
        var store = Files.createDirectory(QUORATE.stateRoot().resolve("large-store"));
        backUp(List.of("--store", store.toUri().toString()));
    }

    @Test
    void backsUpToS3WithSmallHeap() throws Exception {
        try (var server =
                S3Server.start(Files.createDirectory(QUORATE.stateRoot().resolve("s3")))) {
            server.createBucket("large");
            QUORATE.succeed("cluster", "apply", "-c", "large", "--no-encryption", "--yes");
            backUp(
                    List.of(
                            "--store",
                            "s3://large/backups",
                            "--s3-endpoint",
                            server.endpoint().toString(),
                            "--s3-region",
                            "us-east-1",
                            "--s3-path-style"));
        }
    }

    @Test
    void reportsThePhasesOfALargeBackup() throws Exception {
        var run = timed("configured", new String[] {"backup", "now", "-c", "large"});

        assertThat(run.out())
                .contains("verified against the cluster")
                .containsPattern(
                        "Total time: .+ \\(prepare .+, download .+, check and upload .+, read back"
                                + " .+, record .+\\)");
    }

    /// The restore rebuilds the file. At 2 GiB, its offsets do not fit in a 32-bit integer.
    @Test
    void restoresToFileThatEtcdutlAccepts() throws Exception {
        var stateRoot = QUORATE.stateRoot();
        var store = List.of("--store", stateRoot.resolve("returning").toUri().toString());
        Files.createDirectory(stateRoot.resolve("returning"));
        timed("file", with(store, "backup", "now", "-c", "large"));
        var file = stateRoot.resolve("returned.db");

        var restored =
                timed(
                        "to a file",
                        with(
                                store,
                                "restore",
                                "run",
                                "-c",
                                "large",
                                "--latest",
                                "--to-file",
                                file.toString(),
                                "--yes",
                                "-o",
                                "json"));

        assertThat(restored.err()).contains("Heap Max Capacity: " + HEAP);
        assertThat(Files.size(file)).isGreaterThan(DATABASE_BYTES);
        assertThat(restored.json().path("verification").path("keys").asLong()).isEqualTo(VALUES);
        var data = stateRoot.resolve("returned");
        var etcdutl = EtcdTestBinaries.of("3.6.18").directory().resolve("etcdutl");
        var tool =
                new ProcessBuilder(
                                etcdutl.toString(),
                                "snapshot",
                                "restore",
                                file.toString(),
                                "--data-dir",
                                data.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(stateRoot.resolve("etcdutl.log").toFile())
                        .start();
        assertThat(tool.waitFor()).as(stateRoot.resolve("etcdutl.log").toString()).isZero();
        try (var served = SnapshotFile.open(data.resolve("member/snap/db"))) {
            assertThat(served.verify(TrailerRule.OPTIONAL))
                    .isInstanceOfSatisfying(
                            SnapshotVerdict.Intact.class,
                            intact -> assertThat(intact.report().keys()).isEqualTo(VALUES));
        }
    }

    private static void backUp(List<String> store) throws Exception {
        var where = store.get(1).replaceFirst(":.*", "");
        var taken = timed(where, with(store, "backup", "now", "-c", "large", "-o", "json"));
        var verified =
                timed(where, with(store, "backup", "verify", "--all", "-c", "large", "-o", "json"));

        assertThat(taken.err()).contains("Heap Max Capacity: " + HEAP);
        assertThat(verified.err()).contains("Heap Max Capacity: " + HEAP);
        var backup = taken.json();
        assertThat(backup.path("keys").asLong()).isEqualTo(VALUES);
        assertThat(backup.path("rawBytes").asLong()).isGreaterThan(DATABASE_BYTES);
        assertThat(backup.path("storedBytes").asLong()).isGreaterThan(DATABASE_BYTES);
        var item = verified.json().path("items").path(0);
        assertThat(item.path("id")).isEqualTo(backup.path("id"));
        assertThat(item.path("passed").asBoolean()).isTrue();
        assertThat(item.path("level").asString()).isEqualTo("structure");
    }

    private static String[] with(List<String> store, String... arguments) {
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(store);
        return all.toArray(String[]::new);
    }

    private static CommandRun timed(String where, String[] command) throws Exception {
        var began = System.nanoTime();
        var run = QUORATE.start(command).await(COMMAND_DEADLINE).expect(0);
        System.out.printf(
                "%s %s, %s: %.1f s%n",
                command[0], command[1], where, (System.nanoTime() - began) / 1e9);
        return run;
    }
}
