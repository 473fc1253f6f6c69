package dev.quorate.tests.hosts.outages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.time.Duration;
import java.util.List;

/// Tests in-place restore, its undo and quorum recovery on servers.
class ServerRecoveryIT {
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @Test
    void restoresInPlaceAndUndoesFromQuarantinedData() throws Exception {
        var fleet = Fleet.shared().reset();
        var cluster = fleet.create(quorate, "prod", 3, 3);
        var first = cluster.endpoints().getFirst();
        cluster.etcdctl(first, "put", "config", "good");
        var backup = run("backup now -c prod -o json").expect(0).json().path("id").asString();

        try (var writer = RecordingWriter.to(cluster)) {
            cluster.etcdctl(first, "put", "config", "bad");
            run("restore run -c prod --in-place --confirm prod --to-backup " + backup).expect(0);
            assertThat(cluster.etcdctl(first, "get", "config")).contains("good");
            writer.awaitProgress();
            writer.stop();

            assertThat(run("restore undo -c prod --confirm prod").expect(0).err())
                    .containsPattern("prod-\\d +h\\d +\\d+ +exact +selected");

            assertThat(cluster.etcdctl(first, "get", "config")).contains("bad");
            assertThat(writer.losses(cluster))
                    .isNotEmpty()
                    .allMatch(loss -> loss.matches(".* of revision \\d{10} is missing"));
        }
        assertThat(fleet.host(1).succeed("ls -A /var/lib/etcd/prod").lines())
                .hasSize(3)
                .allMatch(name -> name.equals("member") || name.endsWith("-before-restore"));
    }

    @Test
    void recoversQuorumOnSurvivorAndSpareAndFencesHostsThatReturn() throws Exception {
        var fleet = Fleet.shared().reset();
        var cluster = fleet.create(quorate, "prod", 3, 4);
        var lost = cluster.endpoints().getFirst();
        var survivor = cluster.endpoints().getLast();
        try (var writer = RecordingWriter.to(cluster)) {
            writer.stop();
            cluster.etcdctl(survivor, "put", "config", "old");
            fleet.host(1).succeed("systemctl stop ssh; pkill -x sshd || true");
            run("restore run -c prod --latest --in-place --confirm prod --override"
                            + " unreachable-hosts --reason lost")
                    .expectRefusal(6, "cannot stop etcd on h1, where it still responds");
            fleet.host(1).kill();
            fleet.host(2).kill();

            var recover = "dr recover-quorum -c prod --confirm prod";
            var override = " --override unreachable-hosts --reason lost";
            run(recover)
                    .expectRefusal(
                            6,
                            "h1",
                            "h2",
                            "quorate dr recover-quorum -c prod --override unreachable-hosts"
                                    + " --reason REASON");
            assertThat(run(recover + override).expect(0).err())
                    .contains("prod-4 on h3, prod-5 on h4", "quorate cluster scale 3 -c prod");
            writer.verifyAllPresent(cluster);
        }
        cluster.etcdctl(survivor, "put", "config", "new");

        // The two old members start with their hosts, and have a quorum of their own.
        fleet.host(1).start();
        fleet.host(2).start();
        await().atMost(DEADLINE).ignoreExceptions().until(() -> value(cluster, lost).equals("old"));
        fleet.host(1).succeed("systemctl stop ssh; pkill -x sshd || true");
        var status = cluster.status();
        assertThat(CreatedCluster.each(status, "name")).containsExactly("prod-4", "prod-5");
        assertThat(status.toString())
                .contains("may serve old data on: h1, h2", "cannot log in to host h1");
        fleet.host(1).succeed("systemctl start ssh");

        run("restore keys -c prod --key config --latest --into prod --on-conflict overwrite --yes")
                .expect(0);
        assertThat(value(cluster, survivor)).isEqualTo("old");
        cluster.etcdctl(survivor, "put", "config", "new");
        var daemon = quorate.start("daemon", "run", "--listen", "off");
        assertThat(
                        daemon.awaitCondition(
                                () -> cluster.hasCompletedStep("QuarantineData", "prod-2")))
                .isTrue();
        daemon.kill();
        for (var host : new int[] {1, 2}) {
            assertThat(
                            fleet.host(host)
                                    .run(
                                            "pgrep -x etcd || systemctl is-enabled "
                                                    + Fleet.unit("prod"))
                                    .exitCode())
                    .isNotZero();
        }
        run("cluster scale 3 -c prod --yes").expect(0);
        assertThat(value(cluster, cluster.endpoints().getLast())).isEqualTo("new");
    }

    @Test
    void desiredSizeSurvivesAQuorumRecoveryAndMemberAdd() throws Exception {
        var fleet = Fleet.shared().reset();
        var cluster = fleet.create(quorate, "prod", 3, 4);
        fleet.host(1).kill();
        fleet.host(2).kill();
        fleet.host(4).disconnect();
        run("dr recover-quorum -c prod --confirm prod --override unreachable-hosts --reason lost")
                .expect(0);
        fleet.host(4).connect();
        fleet.host(4).awaitSsh();

        // No host is left for the third member.
        assertThat(run("member add h4 -c prod --yes").expect(6).err())
                .contains("Promoted prod-5 to voter");

        assertThat(cluster.directory().resolve("cluster.yaml")).content().contains("members: 3");
        assertThat(run("cluster status prod").expect(3).out())
                .contains("has 2 voters, the spec requires 3");
    }

    @Test
    void recoversServersThatMovedToOtherAddressesWithTheirDisks() throws Exception {
        var fleet = Fleet.shared().reset();
        var cluster = fleet.create(quorate, "prod", 3, 3);
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "config", "not backed up");
        var spec = fleet.spec("prod", 3, 3);
        var moved = List.of(fleet.host(1), fleet.host(2), fleet.host(3));
        try (var writer = RecordingWriter.to(cluster)) {
            // No member gets to store its commit index, as in a power cut.
            var unit = Fleet.unit("prod");
            moved.forEach(host -> host.succeed("systemctl kill -s STOP " + unit));
            writer.stop();
            for (var host : moved) {
                var address = host.address().replaceFirst("\\.(\\d+)$", ".1$1");
                host.succeed(
                        "systemctl kill -s KILL %1$s; systemctl stop %1$s; link=$(ip -o -4 addr show to %2$s | cut -d ' ' -f 2); ip addr del %2$s/24 dev $link; ip addr add %3$s/24 dev $link; systemctl start --no-block %1$s"
                                .formatted(unit, host.address(), address));
                spec = spec.replace(host.address() + ",", address + ",");
            }
            var file = Fleet.file(quorate, spec);
            var recover = "dr recover-quorum -c prod --confirm prod -f " + file;

            run("dr recover-quorum -c prod").expectRefusal(6, "dr recover-quorum -c prod -f SPEC");
            run(recover).expectRefusal(15, "quorate host trust -f " + file);
            run("host trust --yes -f " + file).expect(0);
            assertThat(run(recover).expect(0).err())
                    .containsPattern("prod-\\d +h\\d +\\d+ +exact +selected")
                    .contains("Data loss  none: the complete logs");

            writer.verifyAllPresent(cluster);
            var status = cluster.status();
            assertThat(CreatedCluster.each(status, "state"))
                    .containsExactly("healthy", "healthy", "healthy");
            assertThat(status.toString()).doesNotContain("SshUnreachable");
            assertThat(cluster.endpoints())
                    .allMatch(endpoint -> endpoint.address().matches(".*\\.11[1-3]"));
            assertThat(value(cluster, cluster.endpoints().getFirst())).isEqualTo("not backed up");
        } finally {
            moved.forEach(TestHost::kill);
        }
    }

    @Test
    void recoversOntoNewHostsAfterAllWereLost() throws Exception {
        var fleet = Fleet.shared().reset();
        var cluster = fleet.create(quorate, "prod", 1, 1);
        cluster.etcdctl(cluster.endpoints().getFirst(), "put", "config", "backed up");
        run("backup now -c prod").expect(0);
        fleet.host(1).kill();
        var spec =
                fleet.spec("prod", 1, 1).replace(fleet.host(1).address(), fleet.host(4).address());
        var recover = "dr recover-quorum -c prod -f " + Fleet.file(quorate, spec);

        run(recover)
                .expectRefusal(
                        6, "h1-old", recover + " --override unreachable-hosts --reason REASON");
        run(recover + " --confirm prod --override unreachable-hosts --reason lost").expect(0);

        assertThat(cluster.status().toString())
                .contains("\"health\":\"healthy\"")
                .doesNotContain("h1-old");
        assertThat(value(cluster, cluster.endpoints().getFirst())).isEqualTo("backed up");
    }

    private static String value(CreatedCluster cluster, Endpoint endpoint) throws Exception {
        return cluster.etcdctl(endpoint, "get", "config", "--print-value-only").strip();
    }

    private CommandRun run(String command) {
        return quorate.run(command.split(" "));
    }
}
