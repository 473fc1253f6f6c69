package dev.quorate.tests.hosts.outages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tests what the daemon repairs on servers, and that it changes nothing while in doubt.
class ServerRepairIT {
    private static final Duration GRACE = Duration.ofSeconds(3);
    private static final String NO_BACKUPS =
            "backup: {snapshots: {enabled: false}, archive: {enabled: false}}";

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    private final int port = TestPorts.free();
    private Fleet fleet;

    @BeforeEach
    void resetFleet() throws Exception {
        fleet = Fleet.shared().reset();
    }

    private CreatedCluster createWithDaemon(int hosts, Duration hostLost) throws Exception {
        var cluster =
                fleet.create(
                        quorate,
                        "prod",
                        3,
                        hosts,
                        NO_BACKUPS,
                        "replacement: {grace: {dataLost: 1s, hostLost: %ds}}"
                                .formatted(hostLost.toSeconds()));
        quorate.start("daemon", "run", "--listen", "127.0.0.1:" + port);
        awaitProbeAfter(Duration.ZERO);
        return cluster;
    }

    @Test
    void replacesAWipedMemberThroughALearner() throws Exception {
        var cluster = createWithDaemon(3, GRACE);
        try (var writer = RecordingWriter.to(cluster)) {
            fleet.host(2)
                    .succeed(
                            "rm -rf /var/lib/etcd/prod/member; systemctl kill -s KILL"
                                    + " quorate-etcd-prod");

            awaitHealthy(cluster, "name", "prod-1", "prod-3", "prod-4");

            assertThat(cluster.hasCompletedStep("AddLearner", "prod-4")).isTrue();
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void replacesAMemberWithOverwrittenDatabasePages() throws Exception {
        var cluster = createWithDaemon(3, GRACE);
        try (var writer = RecordingWriter.to(cluster)) {
            fleet.host(2)
                    .succeed(
                            "systemctl kill -s STOP quorate-etcd-prod; dd if=/dev/urandom"
                                + " of=/var/lib/etcd/prod/member/snap/db bs=4096 seek=2 count=100"
                                + " conv=notrunc; systemctl kill -s KILL quorate-etcd-prod");

            awaitHealthy(cluster, "name", "prod-1", "prod-3", "prod-4");

            assertThat(quorate.succeed("cluster", "history", "prod", "-o", "json").out())
                    .contains("member/snap/db has damaged pages");
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void replacesALostHostInItsZoneAndReusesItWhenItReturns() throws Exception {
        var cluster = createWithDaemon(6, GRACE);
        try (var writer = RecordingWriter.to(cluster)) {
            // A dead spare must not block the repair.
            fleet.host(4).kill();
            fleet.host(3).kill();

            awaitHealthy(cluster, "host", "h1", "h2", "h6");
            writer.redirect(cluster.endpoints());
            fleet.host(3).start();

            await(
                    "the old data in quarantine",
                    () ->
                            fleet.host(3)
                                    .run(
                                            "ls /var/lib/etcd/prod/quarantine-*; ls"
                                                    + " /var/lib/quorate-etcd/prod/guard")
                                    .out(),
                    files -> files.contains("member") && !files.contains("member.json"));
            assertThat(
                            fleet.host(3)
                                    .run("pgrep -x etcd; find /etc/systemd -name 'quorate-etcd*'")
                                    .out())
                    .isEmpty();

            fleet.host(6).disconnect();

            awaitHealthy(cluster, "host", "h1", "h2", "h3");
            writer.redirect(cluster.endpoints());
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void movesTheMemberOfAHostThatIsRemovedFromTheSpec() throws Exception {
        var cluster = fleet.create(quorate, "prod", 3, 5);
        var withoutH2 = fleet.spec("prod", 3, 5).replaceAll(".*name: h2,.*\n", "");
        var renamed = fleet.spec("prod", 3, 5).replace("name: h2,", "name: other,");
        try (var writer = RecordingWriter.to(cluster)) {
            apply(withoutH2.replace("user: ops", "user: opz"))
                    .expectRefusal(15, "Permission denied");
            apply(renamed).expectRefusal(6, "changes hosts that have members: h2");

            assertThat(apply(withoutH2).expect(0).err()).contains("host h2 is no longer managed");

            awaitHealthy(cluster, "host", "h1", "h3", "h5");
            assertThat(Files.readString(cluster.directory().resolve("cluster.yaml")))
                    .doesNotContain("h2");
            assertThat(fleet.host(2).run("pgrep -x etcd").out()).isEmpty();

            fleet.host(1).kill();
            apply(withoutH2.replaceAll(".*name: h1,.*\n", "")).expect(0);

            awaitHealthy(cluster, "host", "h3", "h5", "h4");
            writer.redirect(cluster.endpoints());
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }

        fleet.host(3).kill();
        quorate.run("member", "restart", "-c", "prod", "--yes")
                .expectRefusal(6, "host h3 cannot be inspected");
        quorate.run("member", "stop", "h3", "-c", "prod", "--yes")
                .expectRefusal(6, "cannot confirm that the member on host h3 is stopped");
        quorate.run("cluster", "destroy", "prod", "--confirm", "prod")
                .expectRefusal(6, "--override unreachable-hosts");
        var destroyed =
                quorate.succeed(
                        "cluster",
                        "destroy",
                        "prod",
                        "--confirm",
                        "prod",
                        "--override",
                        "unreachable-hosts",
                        "--reason",
                        "lost");
        assertThat(destroyed.out()).contains("except on unreachable hosts: h3");
    }

    @Test
    void changesNothingWhileOnlySshOrTheManagerIsCutOff() throws Exception {
        var cluster = createWithDaemon(4, GRACE);
        var members = fleet.hosts().all().subList(0, 3);
        var journal = cluster.journalLines();
        var dropManager =
                "iptables -A INPUT -s %s -j DROP".formatted(fleet.hosts().bridgeAddress());
        try (var writer = RecordingWriter.to(cluster)) {
            members.forEach(host -> host.succeed("systemctl stop ssh; pkill -x sshd || true"));
            awaitProbeAfter(GRACE.multipliedBy(3));
            assertThat(text(status().expect(0)))
                    .contains("3/3 healthy", "cannot log in to host h1 (etcd responds)");
            members.forEach(host -> host.succeed("systemctl start ssh"));

            fleet.host(3).succeed(dropManager);
            awaitStatus("still reaches it");
            awaitProbeAfter(GRACE.multipliedBy(3));
            assertThat(text(status().expect(3)))
                    .contains("prod-3 is unreachable: neither SSH nor etcd responds");

            members.forEach(host -> host.succeed(dropManager));
            awaitProbeAfter(GRACE.multipliedBy(3));
            assertThat(status().expect(10).toString())
                    .contains("quorate doctor -c prod")
                    .doesNotContain("restore plan");
            members.forEach(host -> host.succeed("iptables -F"));

            awaitHealthy(cluster, "name", "prod-1", "prod-2", "prod-3");
            assertThat(cluster.journalLines()).isEqualTo(journal);
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void changesNothingDuringAPartitionOrAReboot() throws Exception {
        var cluster = createWithDaemon(4, Duration.ofMinutes(10));
        var third = fleet.host(3);
        try (var writer = RecordingWriter.to(cluster)) {
            third.succeed(
                    "iptables -A INPUT -s %s,%s -j DROP"
                            .formatted(fleet.host(1).address(), fleet.host(2).address()));
            awaitStatus("prod-3 is partitioned from the leader");
            third.succeed("iptables -F; iptables -A INPUT -p tcp --dport 2379 -j DROP");
            awaitStatus("prod-3 is running, but etcd is unreachable");

            third.kill();
            awaitStatus("replacing prod-3 after a grace period of 10m");
            third.start();

            awaitHealthy(cluster, "name", "prod-1", "prod-2", "prod-3");
            assertThat(cluster.hasCompletedStep("RemoveMember", "prod-3")).isFalse();
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void changesNothingWhileTheManagerIsPartitionedWithTheMinority() throws Exception {
        var cluster =
                fleet.create(
                        quorate,
                        "prod",
                        3,
                        5,
                        "replacement: {grace: {dataLost: 1s, hostLost: 3s}}");
        quorate.succeed("cluster", "leader", "move", "prod-1", "-c", "prod", "--yes");
        quorate.start("daemon", "run", "--listen", "127.0.0.1:" + port);
        awaitStatus("any point from");
        var ids = CreatedCluster.each(cluster.status(), "id");
        var majority = List.of(fleet.host(2), fleet.host(3));
        var minority =
                Stream.concat(
                                Stream.of(fleet.hosts().bridgeAddress()),
                                Stream.of(1, 4, 5).map(number -> fleet.host(number).address()))
                        .collect(Collectors.joining(","));
        var client = fleet.host(2);
        client.upload(cluster.programs().etcdctl(), "/srv/etcdctl");
        quorate.succeed(
                "certs",
                "issue",
                "app",
                "-c",
                "prod",
                "--to-dir",
                client.varLib("etcd/app").toString());
        var put =
                "cd /var/lib/etcd/app; /srv/etcdctl --endpoints https://%s:2379 --cacert ca.pem --cert cert.pem --key key.pem put majority written"
                        .formatted(client.address());
        var journal = cluster.journalLines();

        try (var writer = RecordingWriter.to(cluster)) {
            majority.forEach(host ->
                    host.succeed(
                            "iptables -A INPUT -s %1$s -j DROP; iptables -A OUTPUT -d %1$s -j DROP"
                                    .formatted(minority)));
            await("a write to the majority", () -> client.run(put), run -> run.exitCode() == 0);
            awaitProbeAfter(GRACE.multipliedBy(5));

            assertThat(status().expect(4).out())
                    .containsIgnoringWhitespaces("still serve clients behind a network partition");
            quorate.run("member", "replace", "prod-2", "-c", "prod", "--yes").expect(6);
            quorate.run("dr", "recover-quorum", "-c", "prod", "--confirm", "prod")
                    .expectRefusal(6, "--override unreachable-hosts");
            assertThat(cluster.journalLines()).isEqualTo(journal);

            majority.forEach(host -> host.succeed("iptables -F"));
            awaitHealthy(cluster, "id", ids.toArray(String[]::new));
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
        await(
                "the majority's write in the archive",
                () ->
                        quorate.run(
                                        "restore",
                                        "keys",
                                        "-c",
                                        "prod",
                                        "--latest",
                                        "--key",
                                        "majority",
                                        "--values")
                                .out(),
                out -> out.contains("written"));
        assertThat(
                        quorate.succeed("backup", "status", "-c", "prod", "-o", "json")
                                .json()
                                .required("gaps"))
                .isEmpty();
    }

    @Test
    void readsItsOptionsFromTheFileAndEndsItsSshProcessesWhenStopped() throws Exception {
        // Earlier tests leave idle connections to this host, which are not the daemon's to end.
        fleet.host(1).succeed("pkill -f '^sshd(-session)?: ops' || true");
        fleet.create(quorate, "prod", 1, 1, NO_BACKUPS);
        Files.writeString(
                quorate.stateRoot().resolve("daemon.yaml"), "listen: off\nlogFormat: json\n");
        var daemon = quorate.start("daemon", "run");
        assertThat(daemon.awaitCondition(() -> daemon.errors().contains("1/1 member"))).isTrue();
        assertThat(daemon.errors()).startsWith("{");
        var sessions = "pgrep -f '^sshd(-session)?: ops'";
        var shared = fleet.host(1).succeed(sessions);
        assertThat(shared).isNotEmpty();

        ProcessHandle.of(daemon.pid()).orElseThrow().destroy();
        daemon.await().expect(0);

        // An idle connection would end by itself after 30s.
        org.awaitility.Awaitility.await()
                .atMost(Duration.ofSeconds(15))
                .until(() -> fleet.host(1).run(sessions).exitCode() == 1);
        fleet.host(1).succeed("pgrep -x etcd");
    }

    @Test
    void leavesRestartsToSystemdAndReportsACrashLoop() throws Exception {
        var cluster = createWithDaemon(3, GRACE);
        var journal = cluster.journalLines();
        var host = fleet.host(2);

        for (var crashes = 1; crashes <= 3; crashes++) {
            var pid = host.succeed("pgrep -x etcd");
            host.succeed("kill -9 " + pid);
            await(
                    "a new process",
                    () -> host.run("pgrep -x etcd").out().strip(),
                    now -> !now.isEmpty() && !now.equals(pid));
        }

        awaitStatus("prod-2 is crash-looping");
        awaitStatus("quorate member replace prod-2 -c prod");
        assertThat(cluster.journalLines()).isEqualTo(journal);

        // Without its program the member exits until systemd gives up.
        host.succeed("rm /opt/quorate/etcd/*/*/etcd; pkill -9 -x etcd");

        await("the daemon to start the unit", cluster::journalLines, lines -> lines > journal);
        awaitHealthy(cluster, "name", "prod-1", "prod-2", "prod-3");
    }

    @Test
    void keepsAMemberWhoseDiskIsFullAndStartsItWhenThereIsSpace() throws Exception {
        var host = fleet.host(2);
        host.succeed("mkdir -p /var/lib/etcd; mount -t tmpfs -o size=9g volume /var/lib/etcd");
        var cluster = createWithDaemon(4, GRACE);
        try (var writer = RecordingWriter.to(cluster)) {
            host.succeed("mount -o remount,size=400m /var/lib/etcd");
            host.run("cat /dev/zero >/var/lib/etcd/filler");
            awaitStatus("no space left on device");
            awaitProbeAfter(GRACE.multipliedBy(3));
            assertThat(cluster.hasCompletedStep("RemoveMember", "prod-2")).isFalse();

            host.succeed("rm /var/lib/etcd/filler; mount -o remount,size=9g /var/lib/etcd");

            awaitHealthy(cluster, "name", "prod-1", "prod-2", "prod-3");
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void namesTheCauseOfAFailedFirstStart() throws Exception {
        var spec = fleet.spec("prod", 1, 1, "etcd: {flags: {auto-compaction-mode: sometimes}}");

        quorate.run("cluster", "create", "-f", Fleet.file(quorate, spec))
                .expectRefusal(6, "sometimes");
    }

    private CommandRun apply(String spec) throws IOException {
        return quorate.run(
                "cluster", "apply", "-c", "prod", "-f", Fleet.file(quorate, spec), "--yes");
    }

    /// Repeats a status that had too little processor time to judge the cluster.
    private CommandRun status() {
        return await(
                "a status with enough processor time",
                () -> quorate.run("cluster", "status", "prod"),
                run -> !text(run).contains("too little processor time"));
    }

    private static String text(CommandRun run) {
        return run.out().replaceAll("\\s+", " ");
    }

    private void awaitStatus(String expected) {
        await(
                expected,
                () -> status().toString().replaceAll("\\s+", " "),
                text -> text.contains(expected));
    }

    private static void awaitHealthy(CreatedCluster cluster, String field, String... expected) {
        await(
                "healthy members " + List.of(expected),
                cluster::status,
                status ->
                        status.path("health").asString().equals("healthy")
                                && CreatedCluster.each(status, field).equals(List.of(expected)));
    }

    /// Waits until the daemon has observed the cluster for this long, so that it has had its chance
    /// to act.
    private void awaitProbeAfter(Duration period) {
        var time = Instant.now().plus(period).getEpochSecond();
        var probed = Pattern.compile("(?m)^quorate_cluster_probe_timestamp_seconds\\S+ (\\S+)$");
        await(
                "a later probe",
                () -> probed.matcher(metrics()),
                match -> match.find() && Double.parseDouble(match.group(1)) > time);
    }

    private String metrics() {
        try (var in =
                URI.create("http://127.0.0.1:%d/metrics".formatted(port)).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException notListening) {
            return "";
        }
    }

    private static <T> T await(String what, Callable<T> value, Predicate<T> condition) {
        return Awaitility.await(what)
                .atMost(Duration.ofMinutes(3))
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(1))
                .until(value, condition);
    }
}
