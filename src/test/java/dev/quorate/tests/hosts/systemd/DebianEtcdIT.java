package dev.quorate.tests.hosts.systemd;

import static dev.quorate.tests.local.adoption.SnapshotComparison.keys;
import static dev.quorate.tests.local.adoption.SnapshotComparison.keysIn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.hosts.DebianPackage;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Protects the etcd of Debian's `etcd-server` package, which is configured only through its
/// environment.
class DebianEtcdIT {
    @TempDir private Path directory;

    @Test
    void discoversAndProtectsDebiansEtcd() throws Exception {
        try (var hosts = TestHosts.start(1)) {
            var host = hosts.host(1);
            host.installPackages("etcd-server", "etcd-client");
            // Discovery must read the port, not assume it.
            host.succeed(
                    "printf 'ETCD_%s_CLIENT_URLS=http://127.0.0.1:12379\\n' LISTEN ADVERTISE"
                            + " >>/etc/default/etcd; systemctl restart etcd");
            var etcdctl = "etcdctl --endpoints=127.0.0.1:12379 ";
            host.succeed(etcdctl + "put /service/leader pg1");
            DebianPackage.installFiles(host);

            var adopted =
                    host.succeed(
                            "mkdir /srv/backups; quorate cluster adopt pg --discover --store"
                                    + " file:///srv/backups --yes 2>&1");
            assertThat(adopted).contains("http://127.0.0.1:12379", "Debian");
            host.succeed("quorate daemon install --yes");
            host.succeed("quorate restore run -c pg --latest --to-file /var/lib/pg.db --yes");

            assertThat(keysIn(host.varLib("pg.db"), directory))
                    .hasSize(1)
                    .isEqualTo(keys(host.succeed(etcdctl + "get '' --prefix -w json")));
            assertThat(host.succeed("quorate dr drill -c pg")).containsIgnoringCase("passed");
            assertThat(host.succeed("quorate dr runbook -c pg"))
                    .contains("systemctl stop etcd", "/var/lib/etcd/default");
        }
    }
}
