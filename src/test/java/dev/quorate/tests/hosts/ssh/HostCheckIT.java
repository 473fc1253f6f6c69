package dev.quorate.tests.hosts.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/// Breaks servers in each way that `doctor -c NAME` detects.
class HostCheckIT {
    private static final String NO_CHANGE = "Nothing was changed.";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    private Fleet fleet;

    @BeforeEach
    void resetFleet() throws Exception {
        fleet = Fleet.shared().reset();
    }

    @AfterEach
    void repairHosts() {
        if (fleet != null) {
            fleet.reset()
                    .hosts()
                    .all()
                    .forEach(host ->
                            host.succeed(
                                    """
                                                    rm -f /usr/local/bin/{uname,date,dd}
                                                    systemctl stop 'occupant-*'
                                                    [ ! -e /usr/bin/flock.hidden ] || mv /usr/bin/flock{.hidden,}
                                                    ip -4 address flush label eth0:second
                                    sed -i /example.com/d /etc/hosts
                                    """));
        }
    }

    @Test
    void passesOnBareHostsAndLeavesNothingBehind() throws Exception {
        var run = check(fleet.spec("prod", 3, 3));

        assertThat(results(run, "failed")).isEmpty();
        assertThat(run.json().path("items"))
                .hasSize(48)
                .allSatisfy(item -> {
                    assertThat(item.path("value").asString()).isNotEmpty();
                    assertThat(item.path("limit").asString()).isNotEmpty();
                });
        assertThat(results(run, "ok")).containsEntry("h1 peer port", "2 connections tested");
        assertThat(
                        fleet.host(1)
                                .succeed(
                                        "ss -Hltn 'sport != :22'; find /var/lib -maxdepth 1 -name"
                                                + " '*quorate*' -o -name etcd"))
                .isEmpty();
    }

    @Test
    void reportsHostsThatCannotBeUsedAtAll() throws Exception {
        fleet.host(1).disconnect();
        fleet.host(2).succeed("rm /etc/sudoers.d/ops");
        fleet.host(4).succeed("mv /usr/bin/flock{,.hidden}");
        wrap(fleet.host(5), "uname", "setarch i686");
        CommandRun run;
        fleet.host(3).succeed("mv /run/systemd/system{,.hidden}");
        try {
            run = check(fleet.spec("prod", 3, 6)).expect(15);
        } finally {
            fleet.host(3).succeed("mv /run/systemd/system{.hidden,}");
        }

        var failed = results(run, "failed");
        assertThat(failed)
                .containsOnlyKeys(
                        "h1 ssh", "h2 sudo", "h3 systemd", "h4 programs", "h5 architecture")
                .containsEntry("h3 systemd", "not running")
                .containsEntry("h4 programs", "missing: flock")
                .containsEntry("h5 architecture", "linux-i686");
        assertThat(failed.get("h1 ssh")).contains("timed out");
        assertThat(failed.get("h2 sudo")).contains("a password is required");
    }

    @Test
    void tellsFirewallsFromUnusedPorts() throws Exception {
        fleet.host(1).succeed("iptables -A INPUT -p tcp --dport 2379 -j REJECT");
        fleet.host(2).succeed("iptables -A INPUT -p tcp --dport 2380 -j DROP -s " + address(3));
        occupy(fleet.host(4), "0.0.0.0:2380");
        // A member listens only on its own address.
        occupy(fleet.host(3), "127.0.0.1:2379");

        assertThat(results(check(fleet.spec("prod", 3, 4)).expect(4), "failed"))
                .isEqualTo(
                        Map.of(
                                "h1 client port",
                                address(1) + ":2379: connection refused",
                                "h2 peer port",
                                "h3 to %s:2380: connection timed out".formatted(address(2)),
                                "h4 ports",
                                "2380 is in use by systemd-socket-"));
    }

    @Test
    void reportsWrongAddressesAndOneMachineUnderTwoNames() throws Exception {
        var unassigned = fleet.hosts().bridgeAddress() + "99";
        fleet.host(4).succeed("echo '%s h4.example.com' >>/etc/hosts".formatted(address(4)));
        fleet.host(1).succeed("echo '%s h4.example.com' >>/etc/hosts".formatted(address(4)));
        var second = fleet.hosts().bridgeAddress() + "98";
        fleet.host(1).succeed("ip address add %s/24 dev eth0 label eth0:second".formatted(second));
        var spec =
                fleet.spec("prod", 3, 4)
                        .replace(
                                address(2) + ",",
                                "%s, ssh: {host: %s},".formatted(second, address(1)))
                        .replace(
                                address(3) + ",",
                                "%s, ssh: {host: %s},".formatted(unassigned, address(3)))
                        .replace(
                                address(4) + ",",
                                "h4.example.com, ssh: {host: %s},".formatted(address(4)));

        assertThat(results(check(spec).expect(4), "failed"))
                .isEqualTo(
                        Map.of(
                                "h1 machine", "same machine as h2",
                                "h2 machine", "same machine as h1",
                                "h3 address", unassigned + " is not an address of the host",
                                "h4 address", "h4.example.com does not resolve on h3"));
    }

    @Test
    void reportsAHostThatCallsItsPeersFromASecondAddress() throws Exception {
        var second = fleet.hosts().bridgeAddress() + "98";
        // The route goes away with the address.
        fleet.host(2)
                .succeed(
                        "ip address add %1$s/24 dev eth0 label eth0:second; ip route add %2$s dev eth0 src %1$s"
                                .formatted(second, address(1)));

        assertThat(results(check(fleet.spec("prod", 3, 3)).expect(4), "failed"))
                .isEqualTo(Map.of("h2 source address", "h2 connects to h1 from " + second));
    }

    @Test
    void reportsUnusableDataDirectories() throws Exception {
        fleet.host(1).succeed("mkdir -p /var/lib/etcd/prod/member/wal");
        fleet.host(2)
                .succeed(
                        "mkdir /var/lib/etcd && mount -t tmpfs -o size=100m,mode=755 tmpfs"
                                + " /var/lib/etcd");
        fleet.host(3)
                .succeed("mkdir /var/lib/etcd && mount --bind -o ro /var/lib/etcd /var/lib/etcd");
        fleet.host(4).installPackages("sshfs");
        fleet.host(4)
                .succeed(
                        """
                        [ -e /dev/fuse ] || mknod /dev/fuse c 10 229
                        mkdir /var/lib/etcd /srv/export
                        printf '#!/bin/sh\\nexec /usr/lib/openssh/sftp-server\\n' | install /dev/stdin /srv/sftp
                        sshfs -o ssh_command=/srv/sftp server:/srv/export /var/lib/etcd >/dev/null 2>&1
                        """);
        fleet.host(5).succeed("mkdir -m 700 /var/lib/etcd");
        fleet.host(6).succeed("mkdir -p /var/lib/etcd/prod && touch /var/lib/etcd/prod/notes");

        assertThat(results(check(fleet.spec("prod", 3, 6)).expect(4), "failed"))
                .isEqualTo(
                        Map.of(
                                "h1 data directory",
                                        "/var/lib/etcd/prod contains foreign etcd data",
                                "h2 disk space", "100 MiB free",
                                "h3 data directory", "/var/lib/etcd/prod: Read-only file system",
                                "h4 file system", "fuse.sshfs: network file system",
                                "h5 data directory", "user quorate-etcd cannot enter /var/lib/etcd",
                                "h6 data directory",
                                        "/var/lib/etcd/prod belongs to another user and contains"
                                                + " notes"));
    }

    @Test
    void onlyWarnsAboutSlowDisksAndClocks() throws Exception {
        var host = fleet.host(1);
        host.installPackages("strace", "faketime");
        wrap(host, "dd", "strace -o /dev/null -e inject=write:delay_exit=150000:when=1");
        wrap(host, "date", "faketime -f +1h");
        var spec = fleet.spec("prod", 1, 1);

        assertThat(results(check(spec).expect(3), "warning"))
                .containsKeys("h1 fsync latency", "h1 clock skew");
        assertThat(
                        quorate.succeed(
                                        "cluster",
                                        "create",
                                        "-f",
                                        Fleet.file(quorate, spec),
                                        "--dry-run")
                                .err())
                .contains("warning: h1: fsync latency", "warning: h1: clock skew: +359");
    }

    @Test
    void stopsCreationBeforeAnythingChanges() throws Exception {
        occupy(fleet.host(3), "2379");
        var file = Fleet.file(quorate, fleet.spec("prod", 3, 3));

        quorate.run("cluster", "create", "-f", file, "--dry-run").expectRefusal(6, "h3: ports");
        quorate.run("cluster", "create", "-f", file)
                .expectRefusal(6, "h3: ports: 2379 is in use", NO_CHANGE);

        assertThat(quorate.stateRoot().resolve("clusters/prod")).doesNotExist();
        assertThat(fleet.host(1).run("ls -d /var/lib/*etcd").out()).isEmpty();
    }

    @Test
    void checksOnlyTheHostsThatReceiveAMember() throws Exception {
        fleet.host(5).disconnect();
        var cluster = fleet.create(quorate, "prod", 3, 5);
        quorate.succeed("backup", "now", "-c", "prod");
        fleet.host(2).succeed("iptables -A INPUT -p tcp --dport 2380 -j REJECT -s " + address(4));
        var blocked = "h4: peer port: h4 to %s:2380: connection refused".formatted(address(2));
        var journal = cluster.journalLines();

        // The cluster's own members, ports and data are not failures.
        assertThat(results(quorate.run("doctor", "-c", "prod", "-o", "json"), "failed"))
                .containsOnlyKeys("h2 peer port", "h5 ssh");
        quorate.run("member", "add", "h4", "-c", "prod", "--yes")
                .expectRefusal(6, blocked, NO_CHANGE);
        quorate.run("member", "replace", "prod-1", "--with", "h4", "-c", "prod", "--yes")
                .expectRefusal(6, blocked);
        var larger = Fleet.file(quorate, fleet.spec("prod", 5, 6));
        quorate.run("cluster", "apply", "-c", "prod", "-f", larger, "--yes")
                .expectRefusal(6, blocked);
        var copy = Fleet.file(quorate, fleet.spec("copy", 1, 1));
        quorate.run("restore", "run", "-c", "prod", "--latest", "--as", "copy", "-f", copy, "--yes")
                .expectRefusal(6, "h1: ports: 2379 is in use by etcd");
        assertThat(cluster.journalLines()).isEqualTo(journal);

        fleet.host(2).succeed("iptables -F");
        fleet.host(1).kill();
        assertThat(
                        quorate.succeed(
                                        "member", "replace", "prod-1", "--with", "h4", "-c", "prod",
                                        "--yes")
                                .err())
                .contains("Checked h4");
        fleet.host(3)
                .succeed(
                        "rm -r /var/lib/etcd/prod/member; systemctl kill -s KILL "
                                + Fleet.unit("prod"));
        assertThat(
                        quorate.succeed(
                                        "member", "replace", "prod-3", "--with", "h3", "-c", "prod",
                                        "--yes")
                                .err())
                .contains("Checked h3");
    }

    private CommandRun check(String spec) throws IOException {
        return quorate.run("doctor", "-f", Fleet.file(quorate, spec), "-o", "json");
    }

    /// Returns the values of the results with one status, by host and check.
    private static Map<String, String> results(CommandRun run, String status) {
        assertThat(run.json().has("items")).as(run.toString()).isTrue();
        var values = new TreeMap<String, String>();
        for (var item : run.json().path("items")) {
            if (item.path("verdict").asString().equals(status)) {
                assertThat(RemedyJson.text(item.path("remedy")).isEmpty())
                        .isEqualTo(status.equals("ok"));
                values.put(
                        item.path("host").asString() + " " + item.path("check").asString(),
                        item.path("value").asString());
            }
        }
        return values;
    }

    private String address(int number) {
        return fleet.host(number).address();
    }

    private static void occupy(TestHost host, String socket) {
        host.succeed(
                """
                systemd-run -q --collect --unit occupant-1 systemd-socket-activate -a -l %s true
                until ss -ltnp | grep -q systemd-socket; do sleep 0.05; done
                """
                        .formatted(socket));
    }

    /// Makes a program run under another, because the hosts share one kernel, disk and clock.
    private static void wrap(TestHost host, String program, String wrapper) {
        host.succeed(
                "printf '#!/bin/sh\\nexec %2$s /usr/bin/%1$s \"$@\"\\n' | install /dev/stdin /usr/local/bin/%1$s"
                        .formatted(program, wrapper));
    }
}
