package dev.quorate.tests.hosts.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.hosts.Artifacts;
import dev.quorate.tests.support.hosts.DebianPackage;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;

/// Recovers with only the packages, on a host that can download nothing.
class OfflineRecoveryIT {
    @ParameterizedTest
    @ValueSource(strings = {"3.5.37", "3.6.18", "3.7.5"})
    void drillsRestoresAndRescuesWithTheBundledEtcd(String version) throws Exception {
        try (var hosts = TestHosts.start(1);
                var packages = Files.newDirectoryStream(Artifacts.etcdPackages(), "*.deb")) {
            TestHost host = hosts.host(1);
            DebianPackage.installFiles(host);
            host.upload(packages.iterator().next(), "/root/etcd.deb");
            host.succeed(
                    "dpkg -i /root/etcd.deb && grep -q 'The etcd Authors'"
                            + " /usr/lib/quorate/etcd/NOTICE");
            // The member has no tools that Quorate could copy.
            host.upload(EtcdTestBinaries.of(version).etcd(), "/opt/store/etcd");
            SystemdEtcd.append(
                    host,
                    "/etc/systemd/system/etcd.service",
                    "[Service]\nType=notify\nExecStart=/opt/store/etcd --data-dir=/var/lib/store");
            String etcdctl = "/usr/lib/quorate/etcd/%s/etcdctl ".formatted(version);
            host.succeed("systemctl start etcd && " + etcdctl + "put config backed-up");
            host.succeed(
                    "mkdir /srv/backups && quorate cluster adopt prod --discover --store"
                            + " /srv/backups --yes && "
                            + etcdctl
                            + "put config later");

            assertThat(host.succeed("quorate dr drill -c prod")).contains("Drill passed", version);
            host.succeed("quorate restore run -c prod --to-revision 2 --in-place --confirm prod");
            assertThat(host.succeed(etcdctl + "get config --print-value-only"))
                    .isEqualTo("backed-up");
            host.succeed("systemctl stop etcd");
            assertThat(host.succeed("quorate dr rescue /var/lib/store --to-file /root/rescued.db"))
                    .contains("/usr/lib/quorate/etcd/" + version);
        }
    }
}
