package dev.quorate.restore.install;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.OperatorException;
import dev.quorate.io.Sha256;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;

class EtcdutlRestoreTest {
    @Test
    void reportsToolNameAndOutputOnFailure(@TempDir Path directory) throws Exception {
        var tool = directory.resolve("etcdutl");
        Files.writeString(tool, "#!/bin/sh\necho the snapshot is torn\nexit 1\n");
        Files.setPosixFilePermissions(tool, PosixFilePermissions.fromString("rwx------"));
        var digest = Sha256.of(tool);
        var binaries =
                new EtcdBinaries(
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
        var restore = new EtcdutlRestore(binaries, directory.resolve("snapshot.db"));
        var peers = List.of(new Peer("c-1", "https://127.0.0.1:2380"));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> restore.prepare("c-1", peers, "run-1", directory.resolve("data")))
                .withMessageContaining(
                        "etcdutl failed to create the data directory of c-1: the snapshot is torn");
    }
}
