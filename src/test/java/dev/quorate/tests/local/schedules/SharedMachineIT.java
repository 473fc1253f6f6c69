package dev.quorate.tests.local.schedules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.quorate.OperatorException;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.HourlyHistory;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.fs.DirectoryStore;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.StoredSpec;
import dev.quorate.tests.support.Volume;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;

/// Tests that Quorate leaves the disk and the memory of its machine to etcd.
class SharedMachineIT {
    private static final String NEVER = "0 0 1 1 *";
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final int MIB = 1 << 20;
    private static final long DISK_BYTES = 300 * MIB;
    private static final long RESERVE_BYTES = 100 * MIB;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    @Test
    void spoolStopsBeforeTheReserveAndResumesWithoutAGap() throws Exception {
        var disk = quorate.stateRoot();
        try (var _ = Volume.empty(disk, DISK_BYTES)) {
            var dev = ScheduledCluster.create(quorate, "dev", NEVER);
            var member = dev.cluster().process("local-1");
            var store = Files.createDirectory(directory.resolve("store"));
            var spec = dev.cluster().directory().resolve("cluster.yaml");
            StoredSpec.writeConfirmed(
                    spec,
                    Files.readString(spec)
                            .replace("  backup:", "  backup:\n    store: file://" + store)
                            .replace("rpo: 10s", "rpo: 1h"));
            var daemon = dev.startDaemon();
            try {
                dev.awaitArchived("before");
                leaveFree(disk, RESERVE_BYTES + 20 * MIB);
                // The WAL of a new member does not fit.
                quorate.run("restore run -c dev --latest --as copy --local 1 --dry-run".split(" "))
                        .expectRefusal(6, "must stay free");
                var away = Files.move(store, directory.resolve("away"));

                writeUntilTheSpoolStops(dev.cluster());

                assertThat(dev.status().expect(4).out())
                        .contains("SpoolFull", "dev/spool", "QUORATE_HOME");
                dev.cluster().etcdctl(dev.cluster().endpoints().getFirst(), "put", "during", "v");

                // With a working store, archiving continues even inside the reserve.
                leaveFree(disk, RESERVE_BYTES - 20 * MIB);
                Files.move(away, store);
                dev.awaitArchived("after");
                assertThat(dev.status().out()).doesNotContain("SpoolFull");
                assertThat(store.resolve("dev/log")).exists();
                assertThat(store.resolve("dev/gaps")).doesNotExist();
                assertOnlyARestoreMayUseTheReserve();

                // A new archiver has no room to download the last segment, and does without it.
                daemon.kill();
                daemon = dev.startDaemon();
                dev.awaitArchived("restarted");
                assertThat(store.resolve("dev/gaps")).doesNotExist();
                assertThat(member.handle().isAlive()).isTrue();
            } finally {
                daemon.kill();
                MemberProcess.killAll(disk);
            }
        }
    }

    private void writeUntilTheSpoolStops(CreatedCluster cluster) throws Exception {
        var state = ManagerState.open(quorate.stateRoot()).cluster("dev").orElseThrow();
        var random = new Random(1);
        var value = new byte[MIB];
        try (var client = KeyValueClient.of(cluster.endpoints(), cluster.tls(), DEADLINE)) {
            ArchiverHeartbeat last;
            do {
                random.nextBytes(value);
                long revision = client.put("large", value);
                last =
                        await().atMost(DEADLINE)
                                .until(
                                        () -> ArchiverHeartbeat.read(state).orElseThrow(),
                                        seen ->
                                                seen.spoolFull()
                                                        || seen.receivedRevision() >= revision);
                assertThat(free(quorate.stateRoot())).isGreaterThanOrEqualTo(RESERVE_BYTES);
            } while (!last.spoolFull());
        }
    }

    private void assertOnlyARestoreMayUseTheReserve() {
        for (var command : List.of("backup now -c dev", "dr drill -c dev")) {
            assertThat(quorate.run(command.split(" ")).expect(6).err())
                    .contains("must stay free", "QUORATE_HOME")
                    .doesNotContain("--use-disk-reserve");
        }
        var restore = "restore run -c dev --latest --to-file " + directory.resolve("restored.db");
        quorate.run((restore + " --dry-run").split(" ")).expectRefusal(6, "must stay free");
        assertThat(quorate.run((restore + " --yes").split(" ")).expect(6).err())
                .contains(restore + " --use-disk-reserve");
        quorate.succeed((restore + " --yes --use-disk-reserve").split(" "));
    }

    @Test
    void pruningInsideTheReserveDefersOnlyTheThinning() throws Exception {
        var key = SigningKey.create();
        var scratch = directory.resolve("scratch");
        try (var _ = Volume.empty(scratch, 30 * MIB);
                var store =
                        new DirectoryStore(
                                Files.createDirectory(directory.resolve("store")),
                                StoreSettings.DEFAULT)) {
            var work = Files.createDirectory(directory.resolve("work"));
            var history =
                    new HourlyHistory(
                            store, "dev", key, work, Instant.parse("2026-03-01T23:00:00Z"));
            history.pass(12);
            var repository = BackupRepository.open(store, "dev").trusting(key.verifyingKey());
            var policy = new RetentionPolicy(1, Duration.ofHours(6), 2, 0, 0);
            var pruner =
                    new Pruner(
                                    repository,
                                    repository.log(key.verifyingKey()),
                                    key,
                                    policy,
                                    InstantSource.fixed(history.now()))
                            .thinningIn(scratch);
            leaveFree(scratch, MIB);

            var result = pruner.execute(pruner.plan(), () -> {});

            assertThat(result.backups())
                    .contains(history.snapshots.getFirst())
                    .doesNotContain(history.snapshots.get(7));
            assertThat(result.corrupt())
                    .isNotEmpty()
                    .allMatch(problem -> problem.contains("must stay free"));
        }
    }

    @Test
    void rescueUsesTheReserveOnlyWithTheOverride() throws Exception {
        var cluster = quorate.create("dev", 1, "3.6.18");
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "key", "v");
        cluster.process("local-1").kill();
        var rescue =
                "dr rescue %s --to-file %s/rescued.db"
                        .formatted(cluster.dataDirectory("local-1"), directory);
        try (var _ = Volume.empty(directory, 400 * MIB)) {
            // This is just inside the reserve of 128 MiB, and enough for the WAL of a replay.
            leaveFree(directory, 127 * MIB);
            assertThat(quorate.run(rescue.split(" ")).expect(6).err())
                    .contains("another disk with --to-file", rescue + " --use-disk-reserve");
            quorate.succeed((rescue + " --use-disk-reserve").split(" "));
        }
    }

    @Test
    void writesOfUnknownSizeStopBeforeTheReserveButRecordsDoNot() throws Exception {
        var file = directory.resolve("file");
        try (var _ = Volume.empty(directory, 30 * MIB);
                var endless = Files.newInputStream(Path.of("/dev/zero"));
                var store = new DirectoryStore(directory, StoreSettings.DEFAULT)) {
            List<ThrowingCallable> writers =
                    List.of(
                            () -> DiskReserve.copy(endless, file),
                            () -> DurableFiles.replace(file, new byte[25 * MIB]),
                            () ->
                                    store.put(
                                            new ObjectKey("data.zst"),
                                            endless::transferTo,
                                            PutCondition.ALWAYS),
                            () -> {
                                try (var channel = DurableFiles.create(file)) {
                                    endless.transferTo(Channels.newOutputStream(channel));
                                }
                            });
            for (var writer : writers) {
                assertThatExceptionOfType(OperatorException.class)
                        .isThrownBy(writer)
                        .withMessageContaining("must stay free");
                assertThat(free(directory)).isGreaterThanOrEqualTo(10 * MIB);
                Files.deleteIfExists(file);
            }

            leaveFree(directory, MIB);
            DurableFiles.replace(file, new byte[100]);
            store.put(new ObjectKey("pruned.json"), out -> out.write(1), PutCondition.ALWAYS);
        }
    }

    @Test
    @Timeout(120)
    void restoreToolIsStoppedWhenItReachesTheReserve() throws Exception {
        var disk = directory.resolve("disk");
        var tool = directory.resolve("etcdutl");
        Files.writeString(
                tool,
                """
                #!/bin/sh
                until grep -qx 1000 /proc/$$/oom_score_adj; do :; done
                fallocate -l 210M "${5#--data-dir=}"
                exec cat
                """);
        Files.setPosixFilePermissions(tool, PosixFilePermissions.fromString("rwx------"));
        var digest = Sha256.of(tool);
        var binaries =
                new EtcdBinaries(
                        EtcdVersion.DEFAULT,
                        directory,
                        ReleaseOrigin.IMPORTED,
                        "test",
                        Map.of(
                                EtcdBinary.ETCD,
                                digest,
                                EtcdBinary.ETCDCTL,
                                digest,
                                EtcdBinary.ETCDUTL,
                                digest));
        var restore =
                new EtcdutlRestore(binaries, Files.createFile(directory.resolve("snapshot.db")));
        var peers = List.of(new Peer("m", "https://127.0.0.1:2380"));
        try (var _ = Volume.empty(disk, DISK_BYTES)) {
            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(() ->
                            restore.prepare(
                                    "m", new NewCluster(peers, new Incarnation("run")), disk))
                    .withMessageContaining("free, and 100");
            assertThat(disk).isEmptyDirectory();
        }
    }

    @Test
    void kernelPrefersScratchEtcdAndTheDaemonToAMemberThatTheDaemonStarted() throws Exception {
        int inherited = oomScore(ProcessHandle.current().pid());
        var dev = ScheduledCluster.create(quorate, "dev", NEVER);
        quorate.succeed("backup", "now", "-c", "dev");
        dev.cluster().process("local-1").kill();
        var daemon = dev.startDaemon();
        var member = awaitEtcd(dev.cluster().dataDirectory("local-1"));

        assertThat(oomScore(daemon.pid())).isEqualTo(Math.max(900, inherited));
        assertThat(oomScore(member.pid())).isEqualTo(inherited);

        var drill = quorate.start("dr", "drill", "-c", "dev");
        assertThat(oomScore(awaitEtcd(quorate.stateRoot().resolve("drills")).pid()))
                .isEqualTo(1000);
        drill.await();
    }

    private static ProcessHandle awaitEtcd(Path data) {
        return await().atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> etcdIn(data), Optional::isPresent)
                .orElseThrow();
    }

    private static Optional<ProcessHandle> etcdIn(Path data) {
        var command = "\\S*/etcd .*--data-dir=\\S*" + Pattern.quote(data.toString()) + ".*";
        return ProcessHandle.allProcesses()
                .filter(process -> process.info().commandLine().orElse("").matches(command))
                .findFirst();
    }

    private static int oomScore(long pid) throws IOException {
        return Integer.parseInt(
                Files.readAllLines(Path.of("/proc/" + pid + "/oom_score_adj")).getFirst());
    }

    private static long free(Path disk) {
        return disk.toFile().getUsableSpace();
    }

    private static void leaveFree(Path disk, long bytes) throws Exception {
        var filler = Files.createTempFile(disk, "filler", "").toString();
        var size = Long.toString(free(disk) - bytes);
        assertThat(new ProcessBuilder("fallocate", "-l", size, filler).start().waitFor()).isZero();
    }
}
