package dev.quorate.tests.hosts.members;

import static dev.quorate.tests.hosts.members.AdoptedCommands.until;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.RunningCommand;
import dev.quorate.tests.support.hosts.DebianPackage;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.SystemdEtcd.Style;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Repairs, stops and adds members that systemd runs, under a writer that accounts for every write.
@Execution(ExecutionMode.SAME_THREAD)
class SystemdMembersIT {
    private static final ClientCredentials PLAIN =
            ClientCredentials.of(
                    new AdoptedAccess(
                            List.of(URI.create("http://127.0.0.1:2379")),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            AdoptedAccess.InstallationKind.OTHER));

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();
    @RegisterExtension private final Quorate other = Quorate.offlineForEachTest();
    private final AdoptedCommands prod = new AdoptedCommands(quorate);

    @TempDir private Path directory;

    @SuppressWarnings("NullAway.Init")
    @AutoClose
    private SystemdEtcd etcd;

    @Test
    void repairsTheCorruptLeaderOfDebiansPackageThroughKillsAndPowerCuts() throws Exception {
        etcd = SystemdEtcd.start(Style.DEBIAN, "3.4.23");
        TestHost leader = node(2);
        leader.useOwnDisk();
        etcd.awaitHealthy(leader);
        etcd.adopt(quorate);
        prod.run("cluster leader move h2").expect(0);
        List<String> files = ownersFiles();
        try (var writer = AdoptedCommands.writeTo(etcd.nodes(), PLAIN)) {
            corrupt(leader);
            assertThat(prod.run("member logs h2 -n 200").expect(0).out()).contains("panic");
            String members = etcdctl(1, "member list");
            assertThat(prod.run("member replace h2 --dry-run").expect(0).err())
                    .containsSubsequence(
                            "Stop h2",
                            "Remove h2",
                            "Quarantine",
                            "as a learner",
                            "Prepare",
                            "Start h2",
                            "Promote",
                            "Compare");
            assertThat(etcdctl(1, "member list")).isEqualTo(members);

            for (String step : List.of("Removed h2", "Added h2", "Started h2")) {
                prod.killAfter(step, "member replace h2 --yes");
                leader.kill();
                leader.start();
            }
            assertThat(prod.run("cluster status").err()).contains("quorate ops resume");
            assertThat(prod.run("member replace h2 --yes").expect(0).out())
                    .contains("3/3 members healthy");

            assertThat(etcdctl(1, "member list")).isNotEqualTo(members);
            leader.succeed("test -s /var/lib/etcd/default/quarantine-*/member/snap/db");
            assertThat(ownersFiles()).isEqualTo(files);

            prod.run("cluster adopt --repair --yes").expect(0);
            RunningCommand daemon = prod.startDaemon();
            corrupt(node(3));
            prod.awaitRepairs(daemon, 1);
            // This node now starts with the ID of its first member, and exits with code 0.
            leader.succeed(
                    "systemctl kill -s STOP etcd; rm -r /var/lib/etcd/default/member; systemctl"
                            + " kill -s KILL etcd");
            prod.awaitRepairs(daemon, 2);
            assertHasAll(writer);
        }

        etcd.adopt(other);
        var second = new AdoptedCommands(other);
        second.run("cluster adopt --repair --yes")
                .expectRefusal(6, "cannot turn on automatic repair", "cluster take-over");
        second.run("member replace h1 --yes").expectRefusal(6, "cluster take-over");
        second.run("backup now").expect(0);
    }

    @Test
    void repairsAUnitWithTlsUsersAndASeparateLog() throws Exception {
        etcd = SystemdEtcd.start(Style.YAML_TLS, AdoptedRelease.VERSION);
        String unit = etcd.style().unit;
        for (String command :
                List.of(
                        "role add root",
                        "user add root:secret",
                        "user grant-role root root",
                        "user add admin-h1 --no-password",
                        "user grant-role admin-h1 root",
                        "auth enable")) {
            etcdctl(1, command);
        }
        node(3).succeed(
                        "systemctl stop %1$s; mv /var/lib/store/main /srv/volume; install -d -o store /var/lib/store/main; mount -t tmpfs none /var/lib/store/main; cp -a /srv/volume/. /var/lib/store/main; systemctl start %1$s"
                                .formatted(unit));
        etcd.copyCertificate(directory);
        Path ca = directory.resolve("ca.pem");
        Path cert = directory.resolve("cert.pem");
        Path key = directory.resolve("key.pem");
        assertThat(
                        etcd.adopt(
                                        quorate,
                                        "--cacert=" + ca,
                                        "--cert=" + cert,
                                        "--key=" + key,
                                        "--repair")
                                .err())
                .contains("Automatic repair is on");
        List<String> files = ownersFiles();
        try (var writer =
                AdoptedCommands.writeTo(etcd.nodes(), ClientCredentials.mutualTls(ca, cert, key))) {
            node(1).succeed("mv /etc/ssl/etcd/ssl/member-h1.pem /root/");
            prod.run("member replace h1 --yes")
                    .expectRefusal(6, "peer certificate", "Nothing was changed");
            node(1).succeed("mv /root/member-h1.pem /etc/ssl/etcd/ssl/");
            prod.run("cluster leader move h1").expect(0);
            assertThat(prod.run("member replace h1 --yes").expect(0).err())
                    .contains("Transferred leadership");
            node(1).succeed("ls /var/lib/store/main/quarantine-*/member/quorate-wal/*.wal");

            prod.run("member stop h2 --yes").expect(0);
            node(2).run("systemctl start " + unit).expect(1);
            prod.run("member stop h3 --yes").expectRefusal(6, "would lose quorum");
            prod.run("member start h2").expect(0);
            prod.run("member restart h3 --yes").expect(0);
            prod.run("member remove h2 --yes").expect(3);
            assertThat(prod.run("cluster status").err()).contains("quorate member add h2 -c prod");
            prod.run("member add h2 --yes").expect(0);

            RunningCommand daemon = prod.startDaemon();
            etcd.wipe(node(1));
            AdoptedCommands.awaitLog(daemon, "etcd was stopped on node h1");
            node(1).run("systemctl start --no-block " + unit);
            prod.awaitRepairs(daemon, 1);
            assertHasAll(writer);
            assertThat(ownersFiles()).isEqualTo(files);

            node(3).succeed(
                            "systemctl stop %1$s; umount /var/lib/store/main; rm -r /srv/log/wal; systemctl start --no-block %1$s"
                                    .formatted(unit));
            AdoptedCommands.awaitLog(daemon, "a volume of node h3 may not be mounted");
        }
        node(2).succeed("mkdir /run/cluster-api");
        prod.run("member replace h3 --yes").expectRefusal(6, "Cluster API manages the members");
    }

    @Test
    void recoversAQuorumThatIsLostDuringARepair() throws Exception {
        etcd = SystemdEtcd.start(Style.YAML, AdoptedRelease.VERSION);
        etcd.adopt(quorate);
        etcdctl(1, "put config kept");
        node(3).succeed("echo 'force-new-cluster: true' >>/etc/main.yaml");
        prod.run("member replace h3 --yes")
                .expectRefusal(6, "--force-new-cluster", "Nothing was changed");
        node(3).succeed("sed -i /force-new-cluster/d /etc/main.yaml");
        // As on kubeadm's first node, the settings name no other member.
        node(1).succeed("sed -i 's/^\\(initial-cluster: [^,]*\\).*/\\1/' /etc/main.yaml");
        prod.killAfter("Removed h1", "member replace h1 --yes");
        assertThat(prod.run("cluster status").out()).contains("2/2 healthy");
        etcd.wipe(node(2));

        assertThat(prod.run("dr recover-quorum --confirm prod").expect(0).err())
                .containsIgnoringWhitespaces("become members again: h1");

        assertThat(etcdctl(1, "get config --print-value-only")).isEqualTo("kept");
        assertThat(
                        new StoredClusterState(quorate.stateRoot().resolve("clusters/prod"))
                                .journal()
                                .open())
                .isEmpty();
        etcd.wipe(node(3));
        assertThat(prod.run("member replace h3 --yes").expect(0).out())
                .contains("3/3 members healthy");

        prod.killAfter("Stopped etcd", "restore run --latest --in-place --confirm prod");
        prod.run("member replace h3 --yes").expectRefusal(6, "has not finished");
    }

    @Test
    void repairsTheNodeOnWhichQuorateRuns() throws Exception {
        etcd = SystemdEtcd.start(Style.KUBESPRAY, AdoptedRelease.VERSION);
        DebianPackage.installFiles(node(1));
        etcdctl(1, "put config kept");
        node(1).succeed(
                        "mkdir /srv/backups && quorate cluster adopt prod --discover --store"
                                + " /srv/backups --yes");
        etcd.wipe(node(1));

        assertThat(node(1).succeed("quorate member replace h1 -c prod --yes"))
                .contains("3/3 members healthy");

        assertThat(etcdctl(1, "get config --print-value-only")).isEqualTo("kept");
        node(1).run("quorate cluster adopt prod --repair --yes")
                .expectRefusal(6, "has no host for h");
    }

    private TestHost node(int number) {
        return etcd.hosts().host(number);
    }

    private String etcdctl(int number, String arguments) {
        return node(number).succeed(etcd.etcdctl(node(number)) + arguments);
    }

    private static void corrupt(TestHost node) {
        node.succeed(
                "systemctl kill -s STOP etcd; dd if=/dev/urandom"
                        + " of=/var/lib/etcd/default/member/snap/db bs=4096 seek=2 count=1000"
                        + " conv=notrunc,fsync; systemctl kill -s KILL etcd");
        until("etcd to fail").until(() -> node.run("systemctl is-failed etcd").exitCode() == 0);
    }

    private List<String> ownersFiles() {
        return etcd.nodes().stream()
                .map(node ->
                        node.succeed(
                                "find /etc/systemd/system /etc/default /etc/*.yaml -printf '%p %m"
                                        + " %u\\n' -type f -exec sha256sum {} + | sort"))
                .toList();
    }

    private void assertHasAll(RecordingWriter writer) throws InterruptedException {
        writer.awaitProgress();
        writer.stop();
        for (int number = 1; number <= 3; number++) {
            assertThat(writer.losses(etcdctl(number, "get --prefix writer/ -w json"))).isEmpty();
        }
        System.out.printf(
                "%d acknowledged writes, longest gap %s%n",
                writer.acknowledged(), writer.longestGap());
    }
}
