package dev.quorate.tests.hosts.servers;

import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.value.HostPath;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Six servers, `h1` to `h6`, that all tests in a JVM share. They are deleted when the JVM exits.
/// Call [#reset] before each test.
public final class Fleet {
    /// The etcd version in generated specs.
    public static final String VERSION = "3.6.18";

    private static final int HOSTS = 6;

    /// Keeps the etcd binaries and the user, which saves an upload per test.
    private static final String CLEAN =
            """
            iptables -F 2>/dev/null
            if ls /etc/systemd/system/quorate-etcd-* >/dev/null 2>&1; then
                systemctl kill -s KILL 'quorate-etcd-*'; systemctl stop 'quorate-etcd-*'
                rm -rf /etc/systemd/system/quorate-etcd-* /etc/systemd/system/*.wants/quorate-etcd-*
                systemctl daemon-reload; systemctl reset-failed
            fi
            for pid in $(pgrep -x etcd); do kill -9 "$pid"; done
            findmnt -rno TARGET | grep -E '^/var/lib/etcd|^/srv/' | sort -r | xargs -r umount -l
            rm -rf /etc/quorate-etcd /var/lib/quorate-etcd /var/lib/etcd /srv/* /run/quorate-etcd-* /root/.ssh
            echo 'ops ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/ops
            journalctl -q --rotate; rm -f /{var,run}/log/journal/*/*@*
            systemctl start ssh
            """;

    private static @Nullable Fleet shared;

    private final TestHosts hosts;

    public Fleet(TestHosts hosts) {
        this.hosts = hosts;
    }

    /// Starts the servers on first use. Skips the test if this machine cannot run them.
    public static synchronized Fleet shared() throws IOException, InterruptedException {
        if (shared == null) {
            var _ = EtcdTestBinaries.of(VERSION);
            shared = new Fleet(TestHosts.start(HOSTS));
        }
        return shared;
    }

    /// Powers on and connects every server, and removes members, their data, mounts and firewall
    /// rules.
    public Fleet reset() {
        hosts.concurrently(Fleet::clean);
        return this;
    }

    private static void clean(TestHost host) {
        if (host.run("true").exitCode() == 0) {
            host.connect();
        } else {
            host.start();
        }
        host.succeed(CLEAN);
    }

    public TestHosts hosts() {
        return hosts;
    }

    /// @param number from 1
    public TestHost host(int number) {
        return hosts.host(number);
    }

    /// @param name such as `h2`
    public TestHost host(String name) {
        return host(Integer.parseInt(name.substring(1)));
    }

    /// Returns a server as a spec describes it, with the default data directory of a cluster.
    public HostSpec hostSpec(int number, String cluster) {
        var host = host(number);
        var ssh =
                new SshTarget(
                        host.address(),
                        Optional.empty(),
                        Optional.of(TestHosts.USER),
                        Optional.of(hosts.identityFile()),
                        Optional.of(hosts.knownHosts()));
        return new HostSpec(
                host.name(),
                host.address(),
                "",
                Optional.of(ssh),
                2379,
                2380,
                new HostPath("/var/lib/etcd/" + cluster),
                false);
    }

    /// Returns a spec with the hosts `h1` to `hN` in the zones a, b, c, a, b, c.
    ///
    /// @param extra further lines below `spec`, without indentation
    public String spec(String name, int members, int hostCount, String... extra) {
        var yaml =
                new StringBuilder(
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: %s}
                        spec:
                          version: %s
                          members: %d
                          ssh: {user: %s, identityFile: %s, knownHosts: %s}
                          hosts:
                        """
                                .formatted(
                                        name,
                                        VERSION,
                                        members,
                                        TestHosts.USER,
                                        hosts.identityFile(),
                                        hosts.knownHosts()));
        for (var number = 1; number <= hostCount; number++) {
            yaml.append(
                    "    - {name: h%d, address: %s, zone: %s}\n"
                            .formatted(
                                    number,
                                    host(number).address(),
                                    "abc".charAt((number - 1) % 3)));
        }
        List.of(extra).forEach(line -> yaml.append(line.indent(2)));
        return yaml.toString();
    }

    /// Writes a spec to a new file, and returns the argument for `-f`.
    public static String file(Quorate quorate, String spec) throws IOException {
        Path file = Files.createTempFile(quorate.stateRoot(), "spec-", ".yaml");
        return Files.writeString(file, spec).toString();
    }

    /// Creates a cluster from [#spec].
    public CreatedCluster create(
            Quorate quorate, String name, int members, int hostCount, String... extra)
            throws IOException {
        quorate.succeed(
                "cluster",
                "create",
                name,
                "-f",
                file(quorate, spec(name, members, hostCount, extra)));
        return quorate.cluster(name, VERSION);
    }

    /// Returns the name of the unit of a cluster's member.
    public static String unit(String cluster) {
        return "quorate-etcd-" + cluster + ".service";
    }
}
