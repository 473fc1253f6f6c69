package dev.quorate.tests.hosts.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.manager.release.Machine;
import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.S3Server;
import dev.quorate.tests.support.ServerCertificate;
import dev.quorate.tests.support.hosts.Artifacts;
import dev.quorate.tests.support.hosts.DebianPackage;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Tests the packages and `daemon install` on a host without Java. The smoke suite covers the
/// ordinary path in `KubeadmIT`.
class PackageIT {
    private static final String VERSION = "3.6.18";
    private static final String ETCD = "QUORATE_ETCD_BIN=/opt/etcd ";
    private static final String KEYS =
            "AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s "
                    .formatted(S3Server.ACCESS_KEY_ID, S3Server.SECRET_ACCESS_KEY);
    private static final String DAEMON_PID = "systemctl show quorate --property=MainPID --value";
    private static final String MEMBER_PID = "pgrep -x etcd";

    @TempDir private Path directory;

    static void uploadEtcd(TestHost host) {
        uploadEtcd(host, VERSION, "/opt/etcd");
    }

    static void uploadEtcd(TestHost host, String version, String target) {
        for (var program : List.of("etcd", "etcdctl", "etcdutl")) {
            host.upload(
                    EtcdTestBinaries.of(version).directory().resolve(program),
                    target + "/" + program);
        }
    }

    private static String awaitChange(TestHost host, String pidCommand, String before) {
        return await().atMost(Duration.ofMinutes(1))
                .until(
                        () -> host.run(pidCommand).out().strip(),
                        pid -> pid.matches("[1-9]\\d*") && !pid.equals(before));
    }

    @Test
    void localMemberSurvivesRestartUpgradeAndPurgeOfTheDaemon() throws Exception {
        try (var hosts = TestHosts.start(1)) {
            var host = hosts.host(1);
            DebianPackage.install(host);
            uploadEtcd(host);
            var state = "/home/ops/.local/state/quorate";

            var created =
                    host.ssh(
                                    ETCD
                                            + "quorate cluster create dev --local 1 --etcd-version "
                                            + VERSION)
                            .expect(0);
            assertThat(created.err()).doesNotContain("startup cache");
            assertThat(
                            host.succeed(
                                    "bash -c '. /usr/share/bash-completion/completions/quorate;"
                                            + " complete -p quorate'"))
                    .contains("quorate");
            host.succeed("test -s /usr/share/quorate/monitoring/quorate.rules.yml");
            var refused =
                    host.ssh(ETCD + "quorate daemon install --yes").expectRefusal(15, "only root");
            var remedy =
                    refused.err()
                                    .lines()
                                    .filter(line -> line.startsWith("next:"))
                                    .findFirst()
                                    .orElseThrow()
                                    .substring("next:".length())
                            + " --yes";
            assertThat(host.ssh(ETCD + remedy).expect(0).out()).contains("reached cluster \"dev\"");

            var daemon = host.succeed(DAEMON_PID);
            assertThat(host.succeed("ps -o user= -p " + daemon)).isEqualTo("ops");
            assertThat(host.succeed("grep -c '\\.aot$' /proc/%s/maps".formatted(daemon)))
                    .as("mappings of the startup cache")
                    .isNotEqualTo("0");
            assertThat(
                            host.succeed(
                                    "systemd-analyze verify /etc/systemd/system/quorate.service"
                                            + " 2>&1"))
                    .isEmpty();
            host.run("quorate daemon install --yes")
                    .expectRefusal(6, "is not for the state directory /var/lib/quorate");

            // After a reboot, the member is a child of the daemon.
            host.kill();
            host.start();
            var member = awaitChange(host, MEMBER_PID, "");
            assertThat(host.succeed("cat /proc/%s/cgroup".formatted(member)))
                    .contains("quorate.service");
            assertThat(host.succeed("cat /proc/%s/environ".formatted(member)))
                    .contains("PATH=")
                    .doesNotContain("NOTIFY_SOCKET", "WATCHDOG");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> host.ssh("quorate daemon status").exitCode() == 0);

            host.succeed(
                    "mkdir /etc/systemd/system/quorate.service.d; printf"
                            + " '[Service]\\nWatchdogSec=5\\nRestartSec=0\\n'"
                            + " >/etc/systemd/system/quorate.service.d/fast.conf");
            host.ssh(ETCD + remedy).expect(0);
            daemon = host.succeed(DAEMON_PID);
            var fed = "systemctl show quorate --property=WatchdogTimestampMonotonic --value";
            awaitChange(host, fed, host.succeed(fed));
            host.succeed("kill -STOP " + daemon);
            daemon = awaitChange(host, DAEMON_PID, daemon);
            assertThat(host.succeed("journalctl -u quorate")).contains("Watchdog timeout");

            host.succeed(
                    "rm -r /etc/systemd/system/quorate.service.d; systemctl daemon-reload; dpkg -i"
                            + " /root/quorate.deb");
            assertThat(host.succeed(DAEMON_PID)).isNotIn(daemon, "0");
            host.ssh(ETCD + "quorate etcdctl -c dev put key value").expect(0);

            host.succeed("dpkg --purge quorate");
            assertThat(host.succeed(DAEMON_PID)).isEqualTo("0");
            host.succeed(
                    "test ! -e /usr/lib/quorate -a ! -e /etc/systemd/system/quorate.service -a -e %s/clusters/dev/record.json"
                            .formatted(state));
            assertThat(host.succeed(MEMBER_PID)).isEqualTo(member);
        }
    }

    @Test
    void trustsTheCasOfTheHostAndReportsWhatTheDaemonCannotReach() throws Exception {
        try (var hosts = TestHosts.start(1)) {
            var host = hosts.host(1);
            var certificate =
                    ServerCertificate.selfSigned(directory, "ip:" + hosts.bridgeAddress());
            try (var s3 = S3Server.startWithTls(directory, hosts.bridgeAddress(), certificate)) {
                s3.createBucket("backups");
                DebianPackage.installFiles(host);
                uploadEtcd(host);
                host.upload(certificate.pemFile(), "/root/ca.crt");
                host.succeed("mount -t tmpfs -o noexec tmpfs /tmp");
                host.succeed("test ! -e /usr/lib/quorate/runtime/lib/security/cacerts");
                var store = " --store s3://backups --s3-path-style --s3-endpoint " + s3.endpoint();
                host.succeed(
                        ETCD + "quorate cluster create dev --local 1 --etcd-version " + VERSION);
                var backup = KEYS + "quorate backup now -c dev --no-encryption" + store;
                var download =
                        "QUORATE_ETCD_MIRROR=%s quorate etcd install 3.5.37"
                                .formatted(s3.endpoint());

                assertThat(host.run(backup).err()).contains("apt-get install ca-certificates");
                host.succeed("SSL_CERT_FILE=/root/ca.crt " + backup);
                host.succeed("install -D /root/ca.crt /etc/pki/tls/certs/ca-bundle.crt; " + backup);
                host.succeed("rm -r /etc/pki");
                host.installPackages("ca-certificates");
                assertThat(host.run(backup).err()).contains("not signed by a trusted CA");
                assertThat(host.run(download).err()).contains("PKIX");
                host.succeed(
                        "cp /root/ca.crt /usr/local/share/ca-certificates/; update-ca-certificates;"
                                + " "
                                + backup);
                assertThat(host.run(download).err())
                        .contains("does not exist (404)")
                        .doesNotContain("PKIX");

                host.succeed(
                        "sed -i '/^  backup:/,$d' %1$s; echo '  backup: {store: \"s3://backups\", s3: {endpoint: \"%2$s\", pathStyle: true}, encryption: {enabled: false}}' >>%1$s"
                                .formatted(
                                        "/var/lib/quorate/clusters/dev/cluster.yaml",
                                        s3.endpoint()));
                var install = ETCD + "AWS_EC2_METADATA_DISABLED=true quorate daemon install";
                host.run(KEYS + install).expectRefusal(7, "AWS_SECRET_ACCESS_KEY");
                host.succeed("test ! -e /etc/quorate -a ! -e /etc/systemd/system/quorate.service");

                // The shell has the keys, but the daemon does not.
                host.run(KEYS + install + " --yes --no-credentials")
                        .expectRefusal(
                                1,
                                "backup store of cluster \"dev\"",
                                "credentials",
                                "journalctl -u quorate");

                var proxy =
                        "https_proxy=http://127.0.0.1:1 NO_PROXY=%s "
                                .formatted(hosts.bridgeAddress());
                var installed = host.run(KEYS + proxy + install + " --yes").expect(0);
                assertThat(host.succeed("cat /etc/quorate/store.env"))
                        .contains("https_proxy=", "NO_PROXY=");
                assertThat(host.succeed("stat -c %a /etc/quorate/store.env")).isEqualTo("600");
                assertThat(
                                installed.out()
                                        + installed.err()
                                        + host.succeed(
                                                "systemctl cat quorate; journalctl -u quorate"))
                        .doesNotContain(S3Server.SECRET_ACCESS_KEY);

                host.run(KEYS + "AWS_SECRET_ACCESS_KEY=wrong " + install + " --yes").expect(11);
                host.succeed(install + " --yes");

                host.succeed(
                        "quorate cluster pause dev --reason test --yes; kill -9 $(%s)"
                                .formatted(MEMBER_PID));
                host.run(install + " --yes")
                        .expectRefusal(1, "cannot reach cluster \"dev\"", "journalctl -u quorate");
            }
        }
    }

    @Test
    void tarballRunsWithoutJava() throws Exception {
        try (var hosts = TestHosts.start(1)) {
            var host = hosts.host(1);
            var packages = Artifacts.packages();
            try (var files =
                    Files.newDirectoryStream(packages, "quorate-0.0.0-test-linux-*.tar.gz")) {
                host.upload(files.iterator().next(), "/root/quorate-0.0.0-test-linux-amd64.tar.gz");
            }
            var installed =
                    Guide.type(
                            host,
                            "export QUORATE_STARTUP_CACHE=off\n"
                                    + Guide.read("docs/guide/installation.md")
                                            .with("VERSION", "0.0.0-test")
                                            .script("Other distributions"));
            // The last command warns that etcd is not installed yet.
            assertThat(installed.exitCode()).as(installed.out()).isIn(0, 3);

            host.succeed("test -s /opt/quorate-0.0.0-test/monitoring/quorate.rules.yml");
            host.upload(packages.resolve("quorate-0.0.0-test-chart.tgz"), "/root/chart.tgz");
            assertThat(host.succeed("tar -xOf /root/chart.tgz quorate/Chart.yaml"))
                    .contains("\nversion: 0.0.0-test", "appVersion: 0.0.0-test");
            host.upload(
                    packages.resolve("quorate-0.0.0-test-ansible.tar.gz"),
                    "/root/quorate-VERSION-ansible.tar.gz");
            Guide.type(host, Guide.read("docs/start/ansible.md").script("Install the role"))
                    .expect(0);
            host.succeed("test -s /root/roles/quorate/tasks/main.yml");

            // This user cannot write a startup cache.
            var version = host.ssh("quorate --version").expect(0);
            assertThat(version.out()).startsWith("quorate ");
            assertThat(version.err()).isEmpty();
            assertThat(
                            host.succeed(
                                    "QUORATE_HOME='/srv/100% a $b' quorate daemon install --listen"
                                            + " off --yes"))
                    .contains("running");
            host.succeed("test -e '/srv/100% a $b/instance.json'");
            host.succeed(
                    "QUORATE_HOME='/srv/100% a $b' quorate daemon install --log-format json --yes");
            assertThat(host.succeed("cat '/srv/100% a $b/daemon.yaml'"))
                    .isEqualTo("listen: \"off\"\nlogFormat: json");
        }
    }

    /// Debian's rpm does not know the installed libraries, so it cannot resolve the dependencies.
    @Test
    void rpmInstallsUpgradesAndErases() throws Exception {
        assumeTrue(Machine.current().program("rpmbuild").isPresent(), "rpmbuild is missing");
        try (var hosts = TestHosts.start(1)) {
            var host = hosts.host(1);
            host.installPackages("rpm", "man-db");
            uploadEtcd(host);
            var packages = Artifacts.packages();
            try (var files = Files.newDirectoryStream(packages, "*.rpm")) {
                host.upload(files.iterator().next(), "/root/quorate.rpm");
            }

            host.succeed("rpm --install --nodeps /root/quorate.rpm");
            assertThat(host.succeed("man quorate"))
                    .containsPattern("restore +Restore a backup")
                    .containsPattern("13 +Verification");
            host.succeed(
                    ETCD + "quorate cluster create dev --local 1 && quorate backup now -c dev");
            host.succeed(ETCD + "quorate daemon install --yes");
            var daemon = host.succeed(DAEMON_PID);

            host.succeed("rpm --reinstall --nodeps /root/quorate.rpm");
            assertThat(host.succeed(DAEMON_PID)).isNotIn(daemon, "0");
            host.succeed("systemctl is-enabled quorate");

            host.succeed("rpm --erase quorate");
            assertThat(host.succeed(DAEMON_PID)).isEqualTo("0");
            host.succeed(
                    "test ! -e /usr/lib/quorate -a -e /var/lib/quorate/store/dev && " + MEMBER_PID);
        }
    }
}
