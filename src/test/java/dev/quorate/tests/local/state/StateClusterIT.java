package dev.quorate.tests.local.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;

/// Follows `docs/guide/managers.md` after an attack on a state cluster that Quorate manages.
class StateClusterIT {
    private static final String IDENTITY =
            "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    @Test
    void forgedValuesStopOnlyTheirClusterUntilTheStateIsRestored() throws Exception {
        var state = quorate.create("state", 1, "3.6.18");
        var pki = directory.resolve("pki");
        quorate.succeed("certs", "issue", "managers", "-c", "state", "--to-dir", pki.toString());
        var variables =
                Map.of(
                        "QUORATE_STATE",
                                "etcd://%s/quorate".formatted(state.endpoints().getFirst()),
                        "QUORATE_STATE_CACERT", pki + "/ca.pem",
                        "QUORATE_STATE_CERT", pki + "/cert.pem",
                        "QUORATE_STATE_KEY", pki + "/key.pem",
                        "QUORATE_STATE_IDENTITY",
                                Files.writeString(directory.resolve("identity"), IDENTITY)
                                        .toString());
        var shared = Quorate.forTheClass(variables);
        try (var etcd =
                UnmanagedEtcd.start(
                        "3.6.18", directory.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN)) {
            var store = "file://" + Files.createDirectory(directory.resolve("backups"));
            for (var name : List.of("attacked", "other")) {
                shared.succeed(
                        "cluster",
                        "adopt",
                        name,
                        "--endpoints=" + etcd.urls().getFirst(),
                        "--store",
                        store,
                        "--yes");
            }
            quorate.succeed("backup", "now", "-c", "state");

            for (var key :
                    List.of(
                            "data/clusters/attacked/cluster.yaml",
                            "data/clusters/attacked/record.json",
                            "locks/clusters/attacked/records/leader",
                            "data/daemons/x",
                            "locks/daemons/x/leader")) {
                quorate.succeed("etcdctl", "-c", "state", "put", "/quorate/" + key, "forged");
            }
            shared.run("backup", "now", "-c", "attacked").expect(13);
            var daemon = shared.start("daemon", "run", "--listen", "off");
            await().atMost(Duration.ofMinutes(2))
                    .until(() ->
                            shared.run("backup", "status", "-c", "other", "-o", "json")
                                    .json()
                                    .at("/archive/archivedRevision")
                                    .isNumber());
            assertThat(
                            daemon.awaitCondition(() ->
                                    daemon.errors().contains("cannot authenticate /quorate/")))
                    .as(daemon.errors())
                    .isTrue();
            var listed = shared.run("cluster", "list");
            assertThat(listed.out()).as(listed.err()).contains("other");
            daemon.kill();

            quorate.succeed(
                    "restore",
                    "run",
                    "-c",
                    "state",
                    "--latest",
                    "--in-place",
                    "--confirm",
                    "state");

            shared.succeed("backup", "now", "-c", "attacked");
            new InProcessCli(directory.resolve("new"), InstantSource.system(), variables)
                    .succeed("backup", "verify", "-c", "attacked");
        } finally {
            shared.remove();
        }
    }
}
