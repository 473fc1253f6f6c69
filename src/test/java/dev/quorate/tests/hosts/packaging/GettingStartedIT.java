package dev.quorate.tests.hosts.packaging;

import static dev.quorate.tests.local.installation.Guide.type;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.installation.Guide;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.DebianPackage;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;
import dev.quorate.tests.support.hosts.Workstation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;

/// Runs the commands of the README and the adoption guide as they are printed. `StartPagesIT` runs
/// those of `docs/start`, and `PackageIT` those of the installation guide.
class GettingStartedIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void runsTheDemoAndRestoresALocalCluster() throws IOException {
        var shell = Workstation.withoutTools(Guide.ROOT).with(quorate.environment());

        var readme = Guide.read("README.md").with("src/test/run", "src/test/run --help");
        shell.succeed(Guide.onTerminal(readme.script("Try it from a checkout")));
        shell.succeed(
                Guide.onTerminal(Guide.read("docs/reference/platforms.md").script("From source")));

        assertThat(shell.succeed("cli/bin/quorate etcdctl -c prod2 -- get greeting"))
                .endsWith("hello");
    }

    @Test
    void adoptsAClusterAndContinuesItsBackupsOnAnotherMachine() throws Exception {
        try (var hosts = TestHosts.start(1)) {
            var host = manager(hosts, 1);
            host.succeed(
                    "mkdir /srv/etcd-backups; systemd-run -p Type=notify /opt/etcd/etcd --data-dir"
                        + " /var/lib/etcd --{listen,advertise}-client-urls=http://127.0.0.1:12379");
            var guide = Guide.read("docs/guide/adopt.md").with("prod", "pg");

            var adopted = type(host, guide.script("Back up an existing cluster")).expect(0).out();
            type(host, guide.script("etcd binaries")).expect(0);
            type(host, guide.script("Change the settings")).expect(0);

            host.succeed("rm -r /var/lib/quorate");
            type(
                            host,
                            guide.with(fingerprint(guide.text()), fingerprint(adopted))
                                    .script("Continue the backups after losing the node"))
                    .expect(0);
        }
    }

    private static String fingerprint(String output) {
        return output.replaceFirst("(?s).*?Signing key: (\\S+).*", "$1");
    }

    private static TestHost manager(TestHosts hosts, int number) throws IOException {
        var host = hosts.host(number);
        DebianPackage.installFiles(host);
        PackageIT.uploadEtcd(host);
        return host;
    }
}
