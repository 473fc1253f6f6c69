package dev.quorate.tests.hosts.servers;

import static dev.quorate.tests.support.CreatedCluster.each;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.hosts.TestHost;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;

/// Commands on a cluster of servers, with no daemon.
class ServerOperationsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    private Fleet fleet;

    @BeforeEach
    void reset() throws Exception {
        fleet = Fleet.shared().reset();
    }

    @Test
    void stopsStartsAndRestartsTheUnitOfAMember() throws Exception {
        var cluster = fleet.create(quorate, "prod", 3, 3);
        try (var writer = RecordingWriter.to(cluster)) {
            var host = each(cluster.status(), "host").getFirst();

            quorate.run("member", "stop", host, "-c", "prod", "--yes").expect(0);
            assertThat(fleet.host(host).run("systemctl is-enabled quorate-etcd-prod").out())
                    .startsWith("disabled");
            quorate.succeed("member", "start", host, "-c", "prod", "--yes");
            var pid = fleet.host(host).succeed("pgrep -x etcd");
            quorate.succeed("member", "restart", host, "-c", "prod", "--yes");
            assertThat(fleet.host(host).succeed("pgrep -x etcd")).isNotEqualTo(pid);

            assertHealthy(cluster, 3);
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void installsBinariesEverywhereAndUpgradesServers() throws Exception {
        quorate.succeed(
                "cluster",
                "create",
                "prod",
                "-f",
                Fleet.file(quorate, fleet.spec("prod", 3, 3).replace(Fleet.VERSION, "3.5.37")));
        var cluster = quorate.cluster("prod", Fleet.VERSION);
        try (var writer = RecordingWriter.to(cluster)) {
            var command = quorate.start("cluster", "upgrade", Fleet.VERSION, "-c", "prod", "--yes");
            assertThat(command.awaitCondition(() -> command.errors().contains("Stopped")))
                    .as(command.errors())
                    .isTrue();
            command.kill();
            for (var number = 1; number <= 3; number++) {
                fleet.host(number)
                        .succeed("ls /opt/quorate/etcd/%s/*/etcd".formatted(Fleet.VERSION));
            }
            quorate.succeed("cluster", "upgrade", Fleet.VERSION, "-c", "prod", "--yes");
            assertThat(each(cluster.status(), "version")).containsOnly(Fleet.VERSION);
            assertHealthy(cluster, 3);
            writer.verifyAllPresent(cluster);
        }
    }

    /// The certificates in the state directory are valid, so only the handshake shows the problem.
    @Test
    void reportsAndRenewsInvalidCertificateThatOnlyTheServerHas() throws Exception {
        fleet.create(quorate, "prod", 1, 1);
        var stateRoot = ManagerState.open(quorate.stateRoot());
        try (var cluster =
                        (ManagedCluster)
                                ClusterConnector.system(InstantSource.system())
                                        .open(stateRoot, stateRoot.cluster("prod").orElseThrow());
                var lock = cluster.lock(Role.OPERATION, "test", "test")) {
            var host = cluster.spec().hosts().getFirst();
            var names = StepExecutor.certificateNames(host);
            var life = Duration.ofDays(90);
            var files =
                    cluster.pki()
                            .issueMember(
                                    "prod-1", names, life, Instant.now().plus(Duration.ofDays(2)));
            cluster.hosts().fenced(lock).installCertificates(host, "prod-1", files);
            cluster.pki().issueMember("prod-1", names, life, Instant.now());
        }
        var status = quorate.run("cluster", "status", "prod").expect(10);
        assertThat(status.err()).contains("Next: quorate certs renew -c prod");
        quorate.run("cluster", "apply", "-c", "prod", "--yes")
                .expectRefusal(6, "not yet valid", "quorate certs renew -c prod");
        quorate.succeed("certs", "renew", "-c", "prod", "--yes");
        quorate.succeed("cluster", "status", "prod");
    }

    @Test
    void restoresBackupOntoOtherServers() throws Exception {
        var cluster = fleet.create(quorate, "prod", 1, 1);
        try (var writer = RecordingWriter.to(cluster)) {
            writer.stop();
            quorate.succeed("backup", "now", "-c", "prod");
            var spec =
                    Fleet.file(
                            quorate, fleet.spec("copy", 3, 4).replaceFirst(".*name: h1,.*\n", ""));
            quorate.succeed(
                    "restore",
                    "run",
                    "-c",
                    "prod",
                    "--latest",
                    "--as",
                    "copy",
                    "-f",
                    spec,
                    "--yes");

            var copy = quorate.cluster("copy", Fleet.VERSION);
            assertHealthy(copy, 3);
            writer.verifyAllPresent(copy);
            assertThat(copy.directory().resolve("scratch"))
                    .satisfiesAnyOf(
                            path -> assertThat(path).doesNotExist(),
                            path -> assertThat(path).isEmptyDirectory());
        }
    }

    @Test
    void comesBackAfterPowerCutExceptForWipedMember() throws Exception {
        var cluster = fleet.create(quorate, "prod", 3, 3);
        var servers = fleet.hosts().all().subList(0, 3);
        try (var writer = RecordingWriter.to(cluster)) {
            servers.forEach(TestHost::kill);
            servers.forEach(TestHost::start);
            writer.awaitProgress();
            assertHealthy(cluster, 3);

            var wiped = fleet.host(3);
            wiped.kill();
            var listed = quorate.run("member", "quarantine", "list", "-c", "prod").expect(3);
            assertThat(listed.err())
                    .contains("warning: host h3 is not listed: SSH to " + wiped.address());
            Directories.delete(wiped.varLib("etcd/prod/member"));
            wiped.start();
            assertThat(quorate.succeed("member", "logs", "h3", "-c", "prod").out())
                    .contains("refused: DATA_LOST");
            assertThat(wiped.run("pgrep -x etcd").out()).isEmpty();

            quorate.succeed("member", "replace", "prod-3", "-c", "prod", "--yes");
            assertHealthy(cluster, 3);
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void resumesCreateAndReplaceAfterTheManagerWasKilled() throws Exception {
        var cluster = quorate.cluster("prod", Fleet.VERSION);
        String[] create = {
            "cluster", "create", "prod", "-f", Fleet.file(quorate, fleet.spec("prod", 3, 4))
        };
        killWhenStarted(fleet.host(2), create);
        quorate.succeed(create);
        assertHealthy(cluster, 3);

        try (var writer = RecordingWriter.to(cluster)) {
            String[] replace = {
                "member", "replace", "prod-1", "-c", "prod", "--with", "h4", "--yes"
            };
            killWhenStarted(fleet.host(4), replace);
            quorate.succeed(replace);
            assertThat(each(cluster.status(), "host")).containsExactly("h2", "h3", "h4");
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void restoredStateDirectoryIsNotLockedOut() throws Exception {
        var cluster = fleet.create(quorate, "prod", 1, 1);
        fleet.host(1).succeed("ln -sfT 5000 /var/lib/quorate-etcd/prod/epoch.*");

        quorate.succeed(
                "member",
                "stop",
                "-c",
                "prod",
                "--yes",
                "--override",
                "quorum-margin",
                "--reason",
                "test");
        assertThat(fleet.host(1).succeed("readlink /var/lib/quorate-etcd/prod/epoch.*"))
                .isEqualTo("5001");
        quorate.succeed("member", "start", "-c", "prod", "--yes");
        assertThat(fleet.host(1).succeed("readlink /var/lib/quorate-etcd/prod/epoch.*"))
                .isEqualTo("5002");
        assertHealthy(cluster, 1);
    }

    @Test
    void refusesChangedHostKeyAndShowsBothFingerprints() throws Exception {
        var known = Files.copy(fleet.hosts().knownHosts(), quorate.stateRoot().resolve("trusted"));
        var spec =
                fleet.spec("prod", 1, 1)
                        .replace(fleet.hosts().knownHosts().toString(), known.toString());
        quorate.succeed("cluster", "create", "prod", "-f", Fleet.file(quorate, spec));
        var fingerprint = "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub | cut -d ' ' -f 2";
        var before = fleet.host(1).succeed(fingerprint);
        fleet.host(1).wipe();

        quorate.run("member", "logs", "h1", "-c", "prod")
                .expectRefusal(
                        15,
                        before,
                        fleet.host(1).succeed(fingerprint),
                        "quorate host trust -c prod");
    }

    /// The spec refuses such characters in all other fields that reach a host.
    @Test
    void logsInAsRootWithoutSudoAndInterpretsNoSpecValue() throws Exception {
        var server = fleet.host(1);
        var data = "/srv/a;b&c|d*e?(f)<g>#h!i{j,k}[l]~m=n:o";
        var flag = "$(touch${IFS}/srv/x);`id`'\\\"*";
        server.succeed(
                "cp -r ~ops/.ssh /root; chown -R root: /root/.ssh; mv /usr/bin/sudo /srv/sudo");
        try {
            var spec =
                    fleet.spec(
                            "prod",
                            1,
                            1,
                            "etcd: {dataDir: '%s', flags: {host-whitelist: '%s'}}"
                                    .formatted(data, flag.replace("'", "''")));
            quorate.succeed(
                    "cluster",
                    "create",
                    "prod",
                    "-f",
                    Fleet.file(quorate, spec.replace("user: ops", "user: root")));

            assertThat(server.succeed("tr '\\0' '\\n' </proc/$(pgrep -x etcd)/cmdline").lines())
                    .contains("--data-dir=" + data, "--host-whitelist=" + flag);
            quorate.succeed("cluster", "status", "prod");
            quorate.succeed("cluster", "destroy", "prod", "--confirm", "prod");
            assertThat(server.succeed("ls -d /srv/*").lines()).containsExactly(data, "/srv/sudo");
            assertThat(server.succeed("ls '%s'/quarantine-*".formatted(data)))
                    .isEqualTo("member\nquorate.json");
        } finally {
            server.succeed("mv /srv/sudo /usr/bin/sudo");
        }
    }

    /// Kills a command while it is starting the member on a server.
    private void killWhenStarted(TestHost server, String... command) throws Exception {
        var running = quorate.start(command);
        assertThat(
                        running.awaitCondition(
                                () -> Files.exists(server.varLib("quorate-etcd/prod/guard/pid"))))
                .as(running.errors())
                .isTrue();
        running.kill();
    }

    private static void assertHealthy(CreatedCluster cluster, int members) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(each(cluster.status(), "state"))
                                .isEqualTo(Collections.nCopies(members, "healthy")));
    }
}
