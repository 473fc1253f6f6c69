package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.restore.RestorePreflight;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.replace.Prerequisite;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.TestServices;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.JsonNode;

import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/// Tests the preflight where it needs no test hosts. `InPlaceDriverContract` tests each target.
class PreflightIT {
    private static final String VERSION = "3.6.18";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path directory;

    @Test
    void leavesAnInstallationThatOnlyBacksUpHealthy() throws Exception {
        try (var etcd = UnmanagedEtcd.start(VERSION, directory, 1, UnmanagedEtcd.Transport.PLAIN)) {
            var cluster = new AdoptedEtcd(quorate, etcd, directory);
            assertThat(cluster.status("-o", "wide").out())
                    .as("the spec has changed since the adoption")
                    .contains("restore in place: not checked yet");

            cluster.startDaemon();

            AdoptedEtcd.await(
                    "the daemon's preflight",
                    () -> cluster.status("-o", "wide").out(),
                    text -> text.contains("restore in place: not set up (checked "));
            assertThat(cluster.status().out()).doesNotContain("restore in place");
            JsonNode status = cluster.status("-o", "json").json();
            assertThat(status.at("/protection/restoreInPlace/configured").asBoolean(true))
                    .isFalse();
            assertThat(status.path("health").asString()).isEqualToIgnoringCase("healthy");
            assertThat(quorate.succeed("dr", "drill", "-c", "prod").err())
                    .contains("Restore in place: not set up", "quorate dr runbook -c prod");
        }
    }

    @Test
    void scheduledChecksDownloadNoEtcdAndBlockNoBackup() throws Exception {
        quorate.create("prod", 1, VERSION);
        var variables = new HashMap<>(AdoptedRelease.OFFLINE);
        variables.putAll(quorate.environment());
        variables.putAll(Map.of("QUORATE_CACHE", directory.toString(), "QUORATE_ETCD_BIN", ""));
        var offline = new InProcessCli(quorate.stateRoot(), InstantSource.system(), variables);
        offline.succeed("backup", "now", "-c", "prod");

        var services = TestServices.system(variables, InstantSource.system());
        try (Cluster cluster = services.clusters().open("prod")) {
            services.readiness().checkLatest(cluster, ProgressListener.NONE);
        }

        assertThat(offline.run("cluster", "status", "-c", "prod").out().replaceAll("\\s+", " "))
                .contains("HEALTHY", "restore in place: not ready", "etcd 3.6.18 is not installed");
        offline.succeed("backup", "now", "-c", "prod");
        offline.run("restore run -c prod --latest --as copy --local 1 --dry-run".split(" "))
                .expectRefusal(5, "cannot find or install etcd");
        offline.run(
                        "restore",
                        "run",
                        "-c",
                        "prod",
                        "--latest",
                        "--dry-run",
                        "--to-file",
                        directory + "/absent/db")
                .expectRefusal(2, "does not exist");
    }

    @Test
    void refusesABackupWithAuthenticationIfTheSpecHasNoUser() throws Exception {
        try (var etcd = UnmanagedEtcd.start(VERSION, directory, 1, UnmanagedEtcd.Transport.PLAIN)) {
            AdoptedAccess anonymous = etcd.spec();
            var _ = new AdoptedEtcd(quorate, etcd.enableAuth(), directory);
            var services = TestServices.system(quorate.environment(), InstantSource.system());
            try (BackupScope scope =
                    services.repositories().openForReading("prod", StoreChoice.CONFIGURED)) {
                Cluster cluster = scope.cluster().orElseThrow();
                Manifest backup = scope.catalog().backups().getFirst().manifest();
                Function<ClusterSpec, Prerequisite> check =
                        spec ->
                                new RestorePreflight(
                                                cluster,
                                                spec,
                                                services.clusterBinaries(),
                                                RestorePreflight.Depth.FULL,
                                                ProgressListener.NONE)
                                        .credentials(backup);

                check.apply(cluster.spec()).check().run();
                assertThatThrownBy(
                                check.apply(((AdoptedSpec) cluster.spec()).withAccess(anonymous))
                                                .check()
                                        ::run)
                        .hasMessageContaining("the spec has no user");
            }
        }
    }
}
