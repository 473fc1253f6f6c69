package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.UUID;

/// Tests drills that are killed or whose scratch cluster does not match the backup.
class DrillIT {
    private static final String VERSION = "3.6.18";

    /// Root runs etcdutl as another user, who can read only this directory.
    private static final Path PUBLIC = Path.of("/tmp", "drill-tool-" + UUID.randomUUID());

    private static final Path PROGRAMS = programs();

    /// While this file exists, etcdutl restores it instead of the file that it was given.
    private static final Path SUBSTITUTE = PUBLIC.resolve("other.db");

    @RegisterExtension
    private static final Quorate QUORATE =
            Quorate.forTheClass(
                    Map.of(
                            "QUORATE_ETCD_BIN", PROGRAMS.toString(),
                            "QUORATE_CACHE", PROGRAMS.resolve("cache").toString()));

    private static CreatedCluster cluster;
    private static String backup = "";

    private static Path programs() {
        try {
            var real = EtcdTestBinaries.of(VERSION).directory();
            var directory =
                    Files.createTempDirectory(Path.of("target"), "drill-tool-").toRealPath();
            share(Files.createDirectory(PUBLIC));
            share(Files.copy(real.resolve("etcdutl"), PUBLIC.resolve("etcdutl")));
            for (var program : new String[] {"etcd", "etcdctl"}) {
                Files.createSymbolicLink(directory.resolve(program), real.resolve(program));
            }
            var tool =
                    Files.writeString(
                            directory.resolve("etcdutl"),
                            """
                            #!/bin/sh
                            if [ -f %1$s/other.db ] && [ "$1 $2" = "snapshot restore" ]; then
                                shift 3
                                exec %1$s/etcdutl snapshot restore %1$s/other.db "$@"
                            fi
                            exec %1$s/etcdutl "$@"
                            """
                                    .formatted(PUBLIC));
            Files.setPosixFilePermissions(tool, PosixFilePermissions.fromString("rwxr-xr-x"));
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void share(Path path) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
        path.toFile().deleteOnExit();
    }

    @BeforeAll
    static void createClusterWithBackup() throws Exception {
        cluster = QUORATE.create(ArchivedCluster.NAME, 1, VERSION);
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "key", "value");
        backup = backUp();
    }

    private static String backUp() throws Exception {
        return QUORATE.succeed("backup", "now", "-c", ArchivedCluster.NAME, "-o", "json")
                .json()
                .path("id")
                .asString();
    }

    private static Path drills() {
        return QUORATE.stateRoot().resolve("drills");
    }

    private static JsonNode lastDrill() throws Exception {
        return QUORATE.run("dr", "status", "-c", ArchivedCluster.NAME, "-o", "json")
                .json()
                .path("items")
                .path(0);
    }

    private static void expectNothingLeft() {
        assertThat(MemberProcess.under(drills())).isEmpty();
        assertThat(drills().resolve(ArchivedCluster.NAME)).doesNotExist();
        assertThat(cluster.memberProcesses()).hasSize(1);
    }

    @Test
    void nextDrillCleansUpAfterKilledDrill() throws Exception {
        var killed = QUORATE.start("dr", "drill", "-c", ArchivedCluster.NAME);
        // etcdutl uses the same directory before the member starts.
        var serving =
                killed.awaitCondition(() ->
                        MemberProcess.under(drills()).stream()
                                .anyMatch(found -> found.program().equals("etcd")));
        killed.kill();
        assertThat(serving).isTrue();
        assertThat(MemberProcess.under(drills())).hasSize(1);

        QUORATE.succeed("dr", "drill", "-c", ArchivedCluster.NAME);

        // An orphaned process may be listed for a while after it exits, without arguments.
        expectNothingLeft();
        assertThat(lastDrill().path("passed").asBoolean()).isTrue();
    }

    @Test
    void failsAndKeepsVerificationLevelWhenRestoredDataDiffers() throws Exception {
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "key", "other");
        var other = backUp();
        QUORATE.succeed(
                "restore",
                "run",
                "-c",
                ArchivedCluster.NAME,
                "--to-backup",
                backup,
                "--to-file",
                SUBSTITUTE.toString(),
                "--yes");
        share(SUBSTITUTE);
        try {
            var drill =
                    QUORATE.run(
                                    "dr",
                                    "drill",
                                    "-c",
                                    ArchivedCluster.NAME,
                                    "--to-backup",
                                    other,
                                    "-o",
                                    "json")
                            .expect(13)
                            .json();
            assertThat(drill.path("passed").asBoolean()).isFalse();
            assertThat(drill.path("problem").asString()).isNotEmpty().doesNotContain("etcdutl");
        } finally {
            Files.delete(SUBSTITUTE);
        }

        expectNothingLeft();
        assertThat(lastDrill().path("passed").asBoolean()).isFalse();
        assertThat(QUORATE.run("dr", "status", "-c", ArchivedCluster.NAME).exitCode()).isEqualTo(3);
        assertThat(level(other)).isNotEqualTo("restored");
        QUORATE.succeed("dr", "drill", "-c", ArchivedCluster.NAME, "--to-backup", other);
        assertThat(level(other)).isEqualTo("restored");
    }

    private static String level(String id) throws Exception {
        return QUORATE.succeed(
                        "backup",
                        "show",
                        id,
                        "-c",
                        ArchivedCluster.NAME,
                        "--manifest",
                        "-o",
                        "json")
                .json()
                .path("verification")
                .path("level")
                .asString();
    }
}
