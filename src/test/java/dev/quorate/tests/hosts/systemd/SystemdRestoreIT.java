package dev.quorate.tests.hosts.systemd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.TestCache;
import dev.quorate.tests.support.hosts.SystemdEtcd;
import dev.quorate.tests.support.hosts.SystemdEtcd.Style;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Collectors;

/// Restores adopted clusters whose members are systemd units.
class SystemdRestoreIT extends SystemdScenario {
    private static final String PATRONI_VERSION = "4.1.6";
    private static final String OWNERS_FILES =
            "find /etc /lib/systemd/system -path '*etcd*' -o -path '*store@*' -o -name main.yaml |"
                    + " sort | xargs stat -c '%n %s %a' | grep -v '.d '; cat /etc/default/etcd"
                    + " /etc/etcd.env /etc/main.yaml 2>&1 | sha256sum";

    static List<Arguments> installations() {
        var eachStyle = List.of(arguments(Style.DEBIAN, "3.4.23"), arguments(Style.YAML, "3.7.5"));

        return TestTier.sampleOr(eachStyle, List.of(arguments(Style.KUBESPRAY, "3.5.37")));
    }

    @ParameterizedTest
    @MethodSource("installations")
    @Tag("sampled")
    void restoresResumesAfterARebootAndUndoes(Style style, String version) throws Exception {
        start(style, version);

        restoreResumeAfterARebootAndUndo();
    }

    @Test
    void adoptsKubesprayFromOneNodeAndRestoresItAfterRefusals() throws Exception {
        etcd = SystemdEtcd.start(Style.KUBESPRAY, AdoptedRelease.VERSION);

        adoptOneNodeAndThenTheOthersAsPrinted();
        assertEstimateFollowsTheSettingsOfTheSlowestUnit();
        assertRefusalsStopNothing();
        restoreResumeAfterARebootAndUndo();
    }

    private void adoptOneNodeAndThenTheOthersAsPrinted() throws Exception {
        List<String> logins =
                etcd.nodes().stream().map(node -> TestHosts.USER + "@" + node.address()).toList();
        quorate.succeed("host", "trust", "--yes", "--ssh", String.join(",", logins));

        CommandRun adopted =
                quorate.succeed(
                        "cluster",
                        "adopt",
                        "-c",
                        "prod",
                        "--yes",
                        "--ssh",
                        logins.getFirst(),
                        "--ssh-key",
                        etcd.hosts().identityFile().toString(),
                        "--store",
                        quorate.localStore());
        // etcd lists the members by their IDs, which depend on the addresses of the hosts.
        assertThat(adopted.err())
                .contains("Restore in place: not ready")
                .containsPattern("no host in the spec runs member h[23] ");
        assertThat(quorate.run("cluster", "status", "-c", "prod").out())
                .contains("HEALTHY", "restore in place: not ready (checked ");
        String suggested =
                adopted.err().replaceFirst("(?s).*quorate (cluster adopt [^#]*?) +#.*", "$1");
        assertThat(quorate.succeed((suggested + " --yes").split(" ")).err())
                .contains("Restore in place: ready");
        assertThat(spec()).contains("unit: ", etcd.style().unit);
    }

    /// The settings apply at the next start, so the estimate needs no restart.
    private void assertEstimateFollowsTheSettingsOfTheSlowestUnit() throws Exception {
        node(2).succeed("cp -p /etc/etcd.env /root/etcd.env");
        SystemdEtcd.append(
                node(2),
                "/etc/etcd.env",
                "ETCD_ELECTION_TIMEOUT=5000\nETCD_FEATURE_GATES=InitialCorruptCheck=true");

        assertThat(run(LATEST + " --dry-run -v").expect(0).err())
                .contains("start 53s", "add about 50s to the outage");

        node(2).succeed("mv /root/etcd.env /etc/etcd.env");
    }

    private void assertRefusalsStopNothing() throws Exception {
        var processes = node(1).succeed("pidof etcd");
        var last = node(3);

        last.succeed(
                "cd /usr/local/bin; mv etcd real; printf '#!/bin/sh\\nexec docker run etcd\\n'"
                        + " >etcd; chmod +x etcd");
        var container = run(LATEST);
        container.expectRefusal(6, "node h3", "a script may start a container");
        assertThat(container.out()).contains("systemctl stop etcd", "snapshot restore");
        last.succeed("cd /usr/local/bin; mv real etcd");

        SystemdEtcd.append(last, "/etc/etcd.env", "ETCD_DATA_DIR=/var/lib/other");
        run(LATEST).expectRefusal(6, "not where its settings say");
        last.succeed("sed -i '$d' /etc/etcd.env");

        last.succeed("echo Nice=1 >>/etc/systemd/system/etcd.service");
        run(LATEST).expectRefusal(6, "sudo systemctl daemon-reload");
        last.succeed("systemctl daemon-reload; iptables -I INPUT -p tcp --dport 22 -j DROP");
        run(LATEST + OVERRIDE).expectRefusal(15, "h3", "etcd still responds there");
        last.succeed("iptables -F");

        // Without access, a healthy cluster looks as if it had no quorum.
        var ca = quorate.stateRoot().resolve("clusters/prod/etcd-ca.crt");
        String trusted = Files.readString(ca);
        Files.writeString(
                ca,
                last.succeed(
                        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=other -keyout"
                                + " /dev/null"));
        run(RECOVER).expectRefusal(6, "cannot tell whether");
        Files.writeString(ca, trusted);

        assertThat(node(1).succeed("pidof etcd")).isEqualTo(processes);
        assertThat(node(1).succeed("ls /var/lib/etcd")).isEqualTo("member");
    }

    private void restoreResumeAfterARebootAndUndo() throws Exception {
        Style style = etcd.style();
        var files = node(1).succeed(OWNERS_FILES);
        var members = etcdctl(1, "member list");
        put(1, "good");
        run("backup now -c prod").expect(0);
        long discarded = put(1, "bad");
        long oldTerm = term();
        // etcdctl exits if its member has no leader. A real client resumes at its next revision.
        var watch = etcd.etcdctl(node(3)) + "watch config --rev " + (discarded + 1);
        node(3).succeed(
                        "systemd-run -u watcher -p Requires=%s sh -c 'until %s; do sleep 2; done'"
                                .formatted(style.unit, watch));

        killAfter(LATEST, "Stopped etcd");
        node(2).kill();
        node(2).start();
        assertThat(node(2).run("systemctl start " + style.unit).exitCode()).isNotZero();
        assertThat(node(2).run("pidof etcd").out()).isEmpty();
        assertThat(run("cluster status prod").toString())
                .containsIgnoringWhitespaces("restore has not finished");
        assertThat(run(LATEST).expect(0).err())
                .contains("This resumes", "every member matches")
                .doesNotContain("Kubernetes");

        assertServes("good", 1, 2, 3);
        assertThat(node(1).succeed(OWNERS_FILES)).isEqualTo(files);
        assertThat(node(1).run("ls /etc/systemd/system/%s.d".formatted(style.unit)).exitCode())
                .isNotZero();
        assertThat(etcdctl(1, "member list"))
                .as("the members with the owner's token")
                .isEqualTo(members);
        await("the watcher to learn that it must list again")
                .atMost(DEADLINE)
                .until(() -> node(3).succeed("journalctl -u watcher").contains("compacted"));
        assertThat(put(1, "restored")).isGreaterThan(discarded);

        long restoredTerm = term();
        assertThat(restoredTerm).isGreaterThan(oldTerm);

        run(UNDO).expect(0);
        assertServes("bad", 1, 2, 3);
        assertThat(term()).isGreaterThan(restoredTerm);
        assertThat(run("cluster status prod").expect(0).toString())
                .doesNotContain("outside Quorate");
    }

    @Test
    @Tag("explore")
    void patroniContinuesAfterARestore() throws Exception {
        start(Style.DEBIAN, "3.4.23");
        var database = node(1);
        installPatroni(database);
        // Patroni ignores a member whose term is lower than one that it has seen.
        await("a high term").atMost(DEADLINE).until(() -> electAgain() >= 10);
        SystemdEtcd.append(
                database,
                "/etc/patroni/config.yml",
                """
                {scope: pg, name: pg1, restapi: {listen: "127.0.0.1:8008", connect_address: "%1$s:8008"},
                 etcd3: {hosts: "%1$s:2379,%2$s:2379"}, bootstrap: {dcs: {ttl: 30, loop_wait: 2, retry_timeout: 5}},
                 postgresql: {listen: "127.0.0.1:5433", connect_address: "%1$s:5433", data_dir: /var/lib/postgresql/pg, bin_dir: %3$s,
                   authentication: {superuser: {username: postgres}, replication: {username: replicator}}}}
                """
                        .formatted(
                                database.address(),
                                node(2).address(),
                                database.succeed("echo /usr/lib/postgresql/*/bin")));
        database.succeed("install -d -m 1777 /dev/shm; systemctl restart patroni");
        var leads =
                "curl -sf 127.0.0.1:8008/leader && curl -s 127.0.0.1:8008/config | grep -q"
                        + " '\"ttl\": %d'";
        await("Patroni")
                .atMost(DEADLINE)
                .until(() -> database.run(leads.formatted(30)).exitCode() == 0);
        run("backup now -c prod").expect(0);
        database.succeed("curl -sf -X PATCH -d '{\"ttl\": 99}' 127.0.0.1:8008/config");
        await("the new setting")
                .atMost(DEADLINE)
                .until(() -> database.run(leads.formatted(99)).exitCode() == 0);
        var process = database.succeed("systemctl show -p MainPID patroni");
        assertThat(database.succeed("curl -s 127.0.0.1:8008/patroni")).contains(PATRONI_VERSION);

        run(LATEST).expect(0);

        await("the restored setting")
                .atMost(DEADLINE)
                .until(() -> database.run(leads.formatted(30)).exitCode() == 0);
        await("a write")
                .atMost(DEADLINE)
                .until(() ->
                        database.run(
                                                "sudo -iu postgres psql -h 127.0.0.1 -p 5433 -c"
                                                        + " 'create table t ()'")
                                        .exitCode()
                                == 0);
        assertThat(database.succeed("systemctl show -p MainPID patroni")).isEqualTo(process);
    }

    @Test
    void undoesAnInterruptedSwapAndFinishesARestoreWithoutALostNode() throws Exception {
        start(Style.YAML, AdoptedRelease.VERSION);

        undoASwapThatWasInterruptedBetweenTheLogAndTheDatabase();
        finishWithoutANodeThatIsLostAfterTheStart();
    }

    private void undoASwapThatWasInterruptedBetweenTheLogAndTheDatabase() throws Exception {
        put(1, "only on the members");
        for (var node : etcd.nodes()) {
            SystemdEtcd.append(
                    node,
                    "/usr/local/bin/mv",
                    "#!/bin/sh\n"
                            + "case $PWD in */quarantine-*) echo power cut >&2; exit 1;; esac\n"
                            + "exec /bin/mv \"$@\"");
            node.succeed("chmod +x /usr/local/bin/mv");
        }
        run(LATEST).expectRefusal(15, "power cut", "has not finished");
        etcd.nodes().forEach(node -> node.succeed("rm /usr/local/bin/mv; test ! -e /srv/log/wal"));

        assertThat(run(UNDO).expect(0).err()).containsPattern("h1 +h1 +\\d+ +exact");
        assertServes("only on the members", 1, 2, 3);
    }

    private void finishWithoutANodeThatIsLostAfterTheStart() throws Exception {
        put(1, "good");
        run("backup now -c prod").expect(0);
        // A start begins by renaming the drop-in that blocks the unit.
        SystemdEtcd.append(
                node(3),
                "/usr/local/bin/mv",
                "#!/bin/sh\n"
                        + "case $2 in *.conf) echo power cut >&2; exit 1;; esac\n"
                        + "exec /bin/mv \"$@\"");
        node(3).succeed("chmod +x /usr/local/bin/mv");
        run(LATEST).expectRefusal(15, "power cut");
        node(3).succeed("rm /usr/local/bin/mv");
        node(3).kill();
        put(1, "written after the start");

        var finished = run(LATEST).expect(0);

        node(3).start();
        node(3).succeed(
                        finished.err()
                                .lines()
                                .filter(line -> line.contains("if it returns"))
                                .findFirst()
                                .orElseThrow()
                                .replace("next:", ""));
        assertServes("written after the start", 1, 2, 3);
    }

    /// Debian's package provides the unit and the libraries, but its Patroni does not check the
    /// term.
    private static void installPatroni(TestHost node) throws IOException, InterruptedException {
        node.installPackages("patroni", "python3-etcd", "postgresql");
        Process pip =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "python3 -m venv \"$0\" && \"$0/bin/pip\" install --no-deps"
                                        + " --only-binary :all: --target \"$1\" \"$2\"",
                                TestCache.directory("pip").toString(),
                                node.varLib("patroni-release").toString(),
                                "patroni==" + PATRONI_VERSION)
                        .redirectErrorStream(true)
                        .start();
        String output = pip.inputReader().readAllAsString();
        assertThat(pip.waitFor()).as(output).isZero();
        SystemdEtcd.append(
                node,
                "/etc/systemd/system/patroni.service.d/release.conf",
                """
                [Service]
                Environment=PYTHONPATH=/var/lib/patroni-release
                ExecStart=
                ExecStart=/usr/bin/python3 -m patroni /etc/patroni/config.yml
                """);
        node.succeed("chmod -R a+rX /var/lib/patroni-release; systemctl daemon-reload");
    }

    /// Makes each member the leader in turn, and returns the Raft term.
    private long electAgain() {
        String endpoints =
                etcd.nodes().stream()
                        .map(node -> etcd.url(node, 2379))
                        .collect(Collectors.joining(","));
        node(1).run(
                        "for id in $(%scut -d, -f1); do etcdctl --endpoints %s move-leader $id; done"
                                .formatted(etcd.etcdctl(node(1)) + "member list | ", endpoints));
        return term();
    }

    private long term() {
        return Long.parseLong(
                etcdctl(1, "get config -w json").replaceAll(".*\"raft_term\":(\\d+).*", "$1"));
    }

    private void killAfter(String command, String progress) throws IOException {
        var running = quorate.start(command.split(" "));
        assertThat(running.awaitCondition(() -> running.errors().contains(progress)))
                .as(running.errors())
                .isTrue();
        running.kill();
    }
}
