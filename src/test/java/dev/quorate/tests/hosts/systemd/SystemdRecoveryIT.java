package dev.quorate.tests.hosts.systemd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.app.wiring.Ports;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.SystemdEtcd.Style;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.Test;

import java.time.InstantSource;
import java.util.List;

/// Recovers the quorum of adopted clusters whose members are systemd units.
class SystemdRecoveryIT extends SystemdScenario {
    @Test
    void recoversQuorumByStartingFromASurvivorAndFromTheBackups() throws Exception {
        start(Style.YAML, AdoptedRelease.VERSION);
        run(RECOVER).expectRefusal(6, "has quorum");
        put(1, "stopped");
        node(1).succeed("systemctl stop " + Style.YAML.unit);
        node(2).succeed("systemctl stop " + Style.YAML.unit);
        assertThat(run("cluster status prod").err()).contains("quorate dr recover-quorum -c prod");
        assertThat(run(RECOVER).expect(0).out()).contains("no data was lost");
        etcd.nodes().forEach(etcd::awaitHealthy);

        // The emptied unit bootstraps again, and its vote could elect a member that is behind.
        put(3, "only on the members");
        node(1).succeed("systemctl stop " + Style.YAML.unit);
        node(2).succeed("systemctl stop " + Style.YAML.unit);
        etcd.wipe(node(3));
        node(3).succeed("systemctl start --no-block " + Style.YAML.unit);
        await().atMost(DEADLINE).until(() -> node(3).run("ls /srv/log/wal/*.wal").exitCode() == 0);
        assertThat(run(RECOVER).expect(0).out()).contains("Restored revision");
        assertServes("only on the members", 1, 2, 3);

        etcd.wipe(node(1));
        etcd.wipe(node(2));
        assertThat(run(RECOVER).expect(0).err()).contains("from h3");
        assertServes("only on the members", 1, 2, 3);

        // The owner's settings must not bootstrap an empty cluster beside the restored member.
        for (var node : List.of(node(1), node(2))) {
            etcd.wipe(node);
            node.run("systemctl start " + Style.YAML.unit);
            assertThat(node.succeed("journalctl -u " + Style.YAML.unit))
                    .contains("has already been bootstrapped");
        }

        etcd.nodes().forEach(etcd::wipe);
        node(1).succeed("rm -r /var/lib/store/main /srv/log");
        assertThat(run(RECOVER).expect(0).err()).contains("from backup");
        assertServes("only on the members", 1, 2, 3);
    }

    @Test
    void recoversFromFrozenMembersAndNoticesChangesAfterThePlan() throws Exception {
        start(Style.DEBIAN, "3.4.23");

        recoverWritesThatFrozenMembersAcceptWhileThePromptWaits();
        refuseSettingsThatChangeAfterThePlanAndReportAMemberThatExits();
    }

    private void recoverWritesThatFrozenMembersAcceptWhileThePromptWaits() throws Exception {
        put(1, "before");
        List<TestHost> frozen = List.of(node(1), node(2));
        frozen.forEach(node -> node.succeed("systemctl kill -s STOP etcd"));
        CommandRun refused = run(RECOVER);
        refused.expectRefusal(6, "etcd is running on h1, h2, but", "--override silent-members");
        String check = refused.err().replaceFirst("(?s).*(curl .*?)  # on host h1.*", "$1");
        assertThat(node(1).run(check).exitCode())
                .as("curl's exit code for a timeout")
                .isEqualTo(28);
        Runnable thawWriteAndKill =
                () -> {
                    frozen.forEach(node -> node.succeed("systemctl kill -s CONT etcd"));
                    put(1, "while the prompt waits");
                    node(1).succeed(check);
                    frozen.forEach(node ->
                            node.succeed("systemctl kill -s KILL etcd; systemctl stop etcd"));
                };

        CommandRun recovery =
                confirmAfter(
                        thawWriteAndKill,
                        "dr recover-quorum -c prod --override silent-members --reason hung");

        assertThat(recovery.expect(0).err())
                .contains("1 new revision since the plan", "Data loss  none: ");
        assertServes("while the prompt waits", 1, 2, 3);
    }

    /// Leaves the cluster without quorum.
    private void refuseSettingsThatChangeAfterThePlanAndReportAMemberThatExits() {
        String dropIn = "[Service]\nRestart=no\nExecStartPre=/usr/bin/test ! -e /srv/broken";
        SystemdEtcd.append(node(3), "/etc/systemd/system/etcd.service.d/check.conf", dropIn);
        node(3).succeed("systemctl daemon-reload");
        List.of(node(1), node(2)).forEach(etcd::wipe);
        Runnable moveData =
                () ->
                        SystemdEtcd.append(
                                node(1), "/etc/default/etcd", "ETCD_DATA_DIR=/var/lib/etcd/other");

        assertThat(confirmAfter(moveData, "dr recover-quorum -c prod").err())
                .contains("changed after this plan was made")
                .doesNotContain("Stopped etcd");

        node(1).succeed("sed -i '$d' /etc/default/etcd");
        assertThat(
                        confirmAfter(
                                        () -> node(3).succeed("touch /srv/broken"),
                                        "dr recover-quorum -c prod")
                                .err())
                .contains("etcd has exited on node h3");
    }

    @Test
    void continuesWithoutLostNodesAndIgnoresThemWhenTheyReturn() throws Exception {
        start(Style.DEBIAN, "3.4.23");
        put(3, "/registry/survives");
        node(1).kill();
        node(2).kill();

        run(RECOVER).expectRefusal(15, "h1, h2", "--override unreachable-hosts");
        var recovered = run(RECOVER + OVERRIDE).expect(0);

        assertThat(recovered.err())
                .contains(
                        "gets a new cluster token",
                        "Stop the Kubernetes API servers first",
                        "systemctl restart kubelet");
        assertThat(spec()).doesNotContain(node(1).address(), node(2).address());
        assertServes("/registry/survives", 3);
        node(1).start();
        node(2).start();
        etcd.awaitHealthy(node(1));
        put(1, "superseded");
        var status =
                await().atMost(DEADLINE)
                        .until(() -> run("cluster status prod"), run -> run.exitCode() != 0);
        assertThat(status.out())
                .contains("1/1 healthy")
                .containsIgnoringWhitespaces("data from before the recovery");
        assertThat(status.err())
                .contains(
                        "sudo systemctl disable --now etcd.service",
                        "quorate dr rescue DATA_DIR",
                        "quorate backup import split-brain.db -c prod");

        // A later restore must not return to the IDs that the old members know.
        run(LATEST).expect(0);
        assertServes("/registry/survives", 3);

        etcd.wipe(node(1));
        etcd.wipe(node(2));
        for (var node : List.of(node(1), node(2))) {
            var added =
                    await().atMost(DEADLINE)
                            .until(
                                    () -> run(printed(recovered, "member add " + node.name())),
                                    add -> add.exitCode() == 0)
                            .out();
            SystemdEtcd.append(
                    node, "/etc/default/etcd", added.substring(added.indexOf("ETCD_NAME")));
            node.succeed(
                    recovered.err().replaceFirst("(?s).*(sudo systemctl enable [^\n]*).*", "$1"));
            var id = added.replaceAll("(?s)Member +(\\w+) added.*", "$1");
            await().atMost(DEADLINE)
                    .until(() ->
                            run(printed(recovered, "member promote").replace("ID", id)).exitCode()
                                    == 0);
        }
        run(printed(recovered, "cluster adopt") + " --yes").expect(0);
        run(LATEST).expect(0);
        assertServes("/registry/survives", 1, 2, 3);
    }

    private CommandRun confirmAfter(Runnable atPrompt, String command) {
        InstantSource clock = InstantSource.system();
        return new InProcessCli(quorate.stateRoot(), clock, AdoptedRelease.OFFLINE)
                .confirming(all -> Ports.system(all, clock), "prod", atPrompt, command.split(" "));
    }

    private static String printed(CommandRun run, String part) {
        return run.err()
                .lines()
                .filter(line -> line.contains(part))
                .findFirst()
                .orElseThrow()
                .replaceAll("^.*?quorate |  #.*", "");
    }
}
