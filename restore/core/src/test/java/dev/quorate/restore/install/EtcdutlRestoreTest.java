package dev.quorate.restore.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.backup.snapshot.bolt.DatabaseWriter;
import dev.quorate.io.Sha256;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.ScratchSnapshot;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

class EtcdutlRestoreTest {
    private static EtcdBinaries failingTool(Path directory, String output) throws Exception {
        var tool = directory.resolve("etcdutl");
        Files.writeString(tool, "#!/bin/sh\necho " + output + "\nexit 1\n");
        Files.setPosixFilePermissions(tool, PosixFilePermissions.fromString("rwx------"));
        var digest = Sha256.of(tool);
        return new EtcdBinaries(
                EtcdVersion.DEFAULT,
                directory,
                ReleaseOrigin.IMPORTED,
                "nowhere",
                Map.of(
                        EtcdBinary.ETCD,
                        digest,
                        EtcdBinary.ETCDCTL,
                        digest,
                        EtcdBinary.ETCDUTL,
                        digest));
    }

    @Test
    void keptSnapshotReplacesOneThatNoRecordNames(@TempDir Path root) throws Exception {
        try (Cluster cluster = restoredCluster(root);
                var snapshot =
                        new ScratchSnapshot(
                                cluster, failingTool(root, ""), EtcdutlRestore::forSnapshot)) {
            Path scratch = cluster.state().scratch();
            Files.createFile(cluster.state().snapshot(cluster.record().incarnation()));
            Files.createFile(scratch.resolve("c-g1799000000-0a.db"));
            Files.createFile(scratch.resolve("c-1-revision-40.db"));

            snapshot.keep(new Incarnation("c-g1799000001-0b"));

            assertThat(scratch.toFile().list())
                    .containsOnly("c-g1799000001-0b.db", "c-1-revision-40.db");
        }
    }

    private static Cluster restoredCluster(Path root) throws Exception {
        ManagedSpec spec =
                new LocalClusterSpec((_, _) -> List.of(new PortPair(20_000, 21_000)), Set.of())
                        .create("c", 1, EtcdVersion.DEFAULT, root.resolve("data"));
        var registry =
                new ClusterRegistry(
                        ManagerState.open(root.resolve("home")),
                        ClusterConnector.system(InstantSource.system()),
                        new Random(1));
        return registry.prepare(spec, "c/x@40", Optional.empty());
    }

    @Test
    void hashesTheSnapshotThatAnInterruptedRestoreHasKept(@TempDir Path root) throws Exception {
        var peers = List.of(new Peer("c-1", "https://127.0.0.1:2380"));
        try (Cluster cluster = restoredCluster(root);
                var kept =
                        new ScratchSnapshot(
                                cluster,
                                failingTool(root, "after the file: $4"),
                                EtcdutlRestore::forSnapshot)) {
            Path file = cluster.state().snapshot(cluster.record().incarnation());
            Files.createDirectories(file.resolveSibling(""));
            DatabaseWriter.writeEmpty(file);
            Files.write(
                    file,
                    Sha256.newDigest().digest(Files.readAllBytes(file)),
                    StandardOpenOption.APPEND);

            assertThatThrownBy(() ->
                            kept.prepare(
                                    "c-1",
                                    new NewCluster(peers, new Incarnation("run-1")),
                                    root.resolve("data")))
                    .hasMessageContaining("after the file: --name=c-1");
        }
    }

    @Test
    void reportsToolNameAndOutputOnFailure(@TempDir Path directory) throws Exception {
        var binaries = failingTool(directory, "the snapshot is torn");
        var restore = new EtcdutlRestore(binaries, directory.resolve("snapshot.db"));
        var peers = List.of(new Peer("c-1", "https://127.0.0.1:2380"));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        restore.prepare(
                                "c-1",
                                new NewCluster(peers, new Incarnation("run-1")),
                                directory.resolve("data")))
                .withMessageContaining(
                        "etcdutl failed to create the data directory of c-1: the snapshot is torn");
    }
}
