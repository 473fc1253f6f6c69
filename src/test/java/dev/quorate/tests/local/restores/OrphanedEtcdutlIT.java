package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Leftovers;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;

/// Tests an etcdutl process that outlives a killed restore.
class OrphanedEtcdutlIT {
    private static final String VERSION = "3.6.18";
    private static final Path PROGRAMS = programs();

    /// etcdutl blocks while this named pipe exists.
    private static final Path PIPE = PROGRAMS.resolve("wait");

    @RegisterExtension
    private static final Quorate QUORATE =
            Quorate.forTheClass(
                    Map.of(
                            "QUORATE_ETCD_BIN", PROGRAMS.toString(),
                            "QUORATE_CACHE", PROGRAMS.resolve("cache").toString()));

    /// Provides the real binaries, with an etcdutl wrapper that first waits for a writer on the
    /// pipe.
    private static Path programs() {
        try {
            var real = EtcdTestBinaries.of(VERSION).directory();
            var directory = Files.createTempDirectory(Path.of("target"), "slow-tool-").toRealPath();
            for (var program : new String[] {"etcd", "etcdctl"}) {
                Files.createSymbolicLink(directory.resolve(program), real.resolve(program));
            }
            var tool =
                    Files.writeString(
                            directory.resolve("etcdutl"),
                            """
                            #!/bin/sh
                            if [ -p %1$s/wait ]; then read -r line <%1$s/wait; fi
                            exec %2$s/etcdutl "$@"
                            """
                                    .formatted(directory, real.toAbsolutePath()));
            Files.setPosixFilePermissions(tool, PosixFilePermissions.fromString("rwxr-xr-x"));
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void nextRestoreStopsOrphanedEtcdutl() throws Exception {
        var source = QUORATE.create("source", 1, VERSION);
        source.etcdctl(source.endpoints().getFirst(), "put", "key", "value");
        QUORATE.succeed("backup", "now", "-c", "source");
        var cluster = QUORATE.cluster("again", VERSION);
        assertThat(new ProcessBuilder("mkfifo", PIPE.toString()).start().waitFor()).isZero();
        var command =
                new String[] {
                    "restore",
                    "run",
                    "-c",
                    "source",
                    "--latest",
                    "--as",
                    "again",
                    "--local",
                    "1",
                    "--yes"
                };
        var first = QUORATE.start(command);
        var reached = first.awaitCondition(() -> !cluster.memberProcesses().isEmpty());
        first.kill();
        assertThat(reached).isTrue();
        assertThat(cluster.memberProcesses())
                .extracting(MemberProcess::dataDirectory)
                .allSatisfy(directory -> assertThat(directory.toString()).contains(".restoring/"))
                .hasSize(1);
        Files.delete(PIPE);

        QUORATE.succeed(command);

        var status = cluster.status();
        Leftovers.expectNone(cluster, CreatedCluster.each(status, "host"));
        assertThat(cluster.etcdctl(cluster.endpoints().getFirst(), "get", "key")).contains("value");
    }
}
