package dev.quorate.tests.hosts.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.local.adoption.AdoptedEtcd;
import dev.quorate.tests.local.adoption.SnapshotComparison;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.EtcdProcesses;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.hosts.DebianPackage;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Installs a newer package on the manager while a command has stopped members. The installation
/// replaces the command's jar and Java runtime, and restarts the daemon.
class PackageUpgradeIT {
    private static final String ETCD = "export QUORATE_ETCD_BIN=/opt/3.6.18:/opt/3.7.5; ";

    /// The added line moves every entry of the jar, as another version would.
    private static final String REPACK =
            """
            cd; [ -d package ] || dpkg-deb -R quorate.deb package
            sed -i '/^Version/s/$/1/' package/DEBIAN/control
            sed -i '1i #' package/usr/lib/quorate/lib/quorate.jar
            dpkg-deb -Znone -b package newer.deb
            """;

    @TempDir private Path directory;

    @Test
    void losesNothingDuringARollingUpgradeOrARestore() throws Exception {
        var fleet = Fleet.shared().reset();
        var manager = fleet.host(6);
        try {
            DebianPackage.install(manager);
            for (var version : List.of("3.6.18", "3.7.5")) {
                PackageIT.uploadEtcd(manager, version, "/opt/" + version);
            }
            for (var file : List.of(fleet.hosts().identityFile(), fleet.hosts().knownHosts())) {
                manager.upload(file, file.toString());
                manager.succeed("chmod 600 " + file);
            }
            manager.upload(
                    Files.writeString(directory.resolve("spec"), fleet.spec("prod", 3, 3)),
                    "/root/prod.yaml");
            manager.succeed(
                    ETCD
                            + "quorate cluster create -f /root/prod.yaml && quorate daemon install"
                            + " --yes");
            var endpoints =
                    Stream.of(1, 2, 3)
                            .map(number -> new Endpoint(fleet.host(number).address(), 2379))
                            .toList();
            var tls =
                    EtcdProcesses.tls(
                            ClusterPki.open(manager.varLib("quorate/clusters/prod/pki"))
                                    .client(ClusterPki.OWN_CLIENT));
            var read = ETCD + "quorate etcdctl -c prod -- get --prefix writer/ -w json";

            try (var writer = RecordingWriter.to(endpoints, tls)) {
                installDuring(manager, "cluster upgrade 3.7.5 -c prod --yes");
                writer.awaitProgress();
                writer.stop();
                assertThat(writer.losses(manager.succeed(read))).isEmpty();

                var point = SnapshotComparison.revision(manager.succeed(read));
                manager.succeed(ETCD + "quorate etcdctl -c prod -- del --prefix writer/");
                AdoptedEtcd.await(
                        "the last write in the archive",
                        () -> manager.run("quorate restore plan -c prod --to-revision " + point),
                        run -> run.exitCode() == 0);
                assertThat(
                                manager.run("quorate backup status -c prod -o json")
                                        .json()
                                        .required("gaps"))
                        .isEmpty();
                installDuring(
                        manager,
                        "restore run -c prod --in-place --confirm prod --to-revision " + point);
                assertThat(writer.losses(manager.succeed(read))).isEmpty();
            }
            assertThat(
                            CreatedCluster.each(
                                    manager.run("quorate cluster status prod -o json")
                                            .expect(0)
                                            .json(),
                                    "version"))
                    .containsExactly("3.7.5", "3.7.5", "3.7.5");
            manager.succeed("quorate backup verify -c prod --all");
        } finally {
            manager.wipe();
        }
    }

    /// Suspends the command during the installation, so that the two are certain to overlap. If the
    /// command then fails, for example because its lock has expired, the new version resumes it.
    private static void installDuring(TestHost manager, String command) {
        manager.succeed(REPACK);
        var pid = "systemctl show quorate --property=MainPID --value";
        var daemon = manager.succeed(pid);
        manager.succeed(
                ETCD
                        + """
                        set -e; cd; : >log; trap 'cat log' EXIT
                        quorate %1$s >>log 2>&1 &
                        until grep -q '✔ Stopped' log; do kill -0 $!; sleep 0.05; done
                        kill -STOP $!
                        apt-get install -y ./newer.deb
                        kill -CONT $!
                        wait $! || quorate %1$s --wait >>log 2>&1
                        """
                                .formatted(command));
        assertThat(manager.succeed(pid)).isNotIn(daemon, "0");
    }
}
