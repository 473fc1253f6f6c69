package dev.quorate.tests.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.fixture.AdoptedRelease;
import dev.quorate.tests.fixture.CommandRun;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.hosts.SystemdEtcd;
import dev.quorate.tests.hosts.SystemdEtcd.Style;
import dev.quorate.tests.hosts.TestHost;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Restores and recovers adopted clusters whose members are systemd units.
@Tag("full")
@Execution(ExecutionMode.SAME_THREAD)
class SystemdRestoreIT {
    private static final Duration DEADLINE = Duration.ofMinutes(5);
    private static final String LATEST = "restore run -c prod --latest --in-place --confirm prod";
    private static final String UNDO = "restore undo -c prod --confirm prod";
    private static final String RECOVER = "dr recover-quorum -c prod --confirm prod";
    private static final String OVERRIDE = " --override unreachable-hosts --reason lost";
    private static final String OWNERS_FILES =
            "find /etc /lib/systemd/system -path '*etcd*' -o -path '*store@*' -o -name main.yaml |"
                    + " sort | xargs stat -c '%n %s %a' | grep -v '.d '; cat /etc/default/etcd"
                    + " /etc/etcd.env /etc/main.yaml 2>&1 | sha256sum";

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();

    @SuppressWarnings("NullAway.Init")
    private SystemdEtcd etcd;

    @AfterEach
    void stop() throws Exception {
        if (etcd != null) {
            etcd.close();
        }
    }

    private void start(Style style, String version) throws Exception {
        etcd = SystemdEtcd.start(style, version);
        etcd.adopt(quorate);
        assertThat(spec()).contains("unit: ", style.unit);
    }

    static List<Arguments> installations() {
        var eachStyle =
                List.of(
                        arguments(Style.DEBIAN, "3.4.23"),
                        arguments(Style.KUBESPRAY, AdoptedRelease.VERSION),
                        arguments(Style.YAML, "3.7.3"));
        return TestTier.sampleOr(eachStyle, List.of(arguments(Style.KUBESPRAY, "3.5.35")));
    }

    @ParameterizedTest
    @MethodSource("installations")
    @Tag("sampled")
    void restoresResumesAfterARebootAndUndoes(Style style, String version) throws Exception {
        start(style, version);
        var files = node(1).succeed(OWNERS_FILES);
        var members = etcdctl(1, "member list");
        put(1, "good");
        run("backup now -c prod").expect(0);
        long discarded = put(1, "bad");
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

        run(UNDO).expect(0);
        assertServes("bad", 1, 2, 3);
        assertThat(run("cluster status prod").expect(0).toString())
                .doesNotContain("outside Quorate");
    }

    @Test
    @Tag("explore")
    void patroniContinuesAfterARestore() throws Exception {
        start(Style.DEBIAN, "3.4.23");
        var database = node(1);
        database.installPackages("patroni", "python3-etcd", "postgresql");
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
    void refusesWhatItDoesNotUnderstandBeforeStoppingAnything() throws Exception {
        start(Style.KUBESPRAY, AdoptedRelease.VERSION);
        var processes = node(1).succeed("pidof etcd");
        var last = node(3);

        last.succeed(
                "cd /usr/local/bin; mv etcd real; printf '#!/bin/sh\\nexec docker run etcd\\n'"
                        + " >etcd; chmod +x etcd");
        var container = run(LATEST);
        container.expectRefusal(6, "node h3", "a script may start a container");
        assertThat(container.out()).contains("systemctl stop etcd", "snapshot restore");
        last.succeed("cd /usr/local/bin; mv real etcd");

        for (var change :
                Map.of(
                                "ETCD_DATA_DIR=/var/lib/other", "not where its settings say",
                                "ETCD_FORCE_NEW_CLUSTER=true", "has --force-new-cluster",
                                "ETCD_INITIAL_ADVERTISE_PEER_URLS=https://h3:2380",
                                        "but its member has")
                        .entrySet()) {
            SystemdEtcd.append(last, "/etc/etcd.env", change.getKey());
            run(LATEST).expectRefusal(6, change.getValue());
            last.succeed("sed -i '$d' /etc/etcd.env");
        }

        last.succeed("echo Nice=1 >>/etc/systemd/system/etcd.service");
        run(LATEST).expectRefusal(6, "sudo systemctl daemon-reload");
        last.succeed("systemctl daemon-reload; iptables -I INPUT -p tcp --dport 22 -j DROP");
        run(LATEST + OVERRIDE).expectRefusal(15, "h3", "etcd still responds there");
        last.succeed("iptables -F");

        // Without access, a healthy cluster looks as if it had no quorum.
        var ca = quorate.stateRoot().resolve("clusters/prod/etcd-ca.crt");
        assertThat(ca).exists();
        Files.writeString(
                ca,
                last.succeed(
                        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=other -keyout"
                                + " /dev/null"));
        run(RECOVER).expectRefusal(6, "cannot tell whether");

        assertThat(node(1).succeed("pidof etcd")).isEqualTo(processes);
        assertThat(node(1).succeed("ls /var/lib/etcd")).isEqualTo("member");
    }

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

        put(3, "only on the members");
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
    void reportsTheLossIfTheStartedMembersAreOlderThanTheBackups() throws Exception {
        start(Style.DEBIAN, "3.4.23");
        etcd.nodes()
                .forEach(node ->
                        node.succeed(
                                "systemctl stop etcd; cp -a /var/lib/etcd/default /srv/image"));
        etcd.nodes().forEach(node -> node.succeed("systemctl start --no-block etcd"));
        etcd.nodes().forEach(etcd::awaitHealthy);
        put(1, "only in the backup");
        run("backup now -c prod").expect(0);
        etcd.nodes()
                .forEach(node ->
                        node.succeed(
                                "systemctl stop etcd; rm -r /var/lib/etcd/default; mv /srv/image"
                                        + " /var/lib/etcd/default"));

        run(RECOVER).expectRefusal(6, "the backups have revision");

        run(LATEST).expect(0);
        assertServes("only in the backup", 1, 2, 3);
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
                        "gets a new token",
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
        assertThat(status.err()).contains("sudo systemctl disable --now etcd.service");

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
            node.succeed("systemctl start etcd");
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

    @Test
    void recoversFromAStoppedMemberAfterTheOthersHaveStartedEmpty() throws Exception {
        start(Style.YAML, AdoptedRelease.VERSION);
        put(1, "only on h1");
        node(1).succeed("systemctl stop " + Style.YAML.unit);
        List.of(node(2), node(3)).forEach(etcd::wipe);
        List.of(node(2), node(3))
                .forEach(node -> node.succeed("systemctl start --no-block " + Style.YAML.unit));
        List.of(node(2), node(3)).forEach(etcd::awaitHealthy);

        run(RECOVER).expectRefusal(6, "--from MEMBER");
        run(RECOVER + " --from h2").expectRefusal(6, "has quorum");
        run(RECOVER + " --from h1").expect(0);

        assertServes("only on h1", 1, 2, 3);
    }

    @Test
    void undoesASwapThatWasInterruptedBetweenTheLogAndTheDatabase() throws Exception {
        start(Style.YAML, AdoptedRelease.VERSION);
        put(1, "only on the members");
        for (var node : etcd.nodes()) {
            SystemdEtcd.append(
                    node,
                    "/usr/local/bin/mv",
                    "#!/bin/sh\n"
                        + "case $3 in */quarantine-*/member) echo power cut >&2; exit 1;; esac\n"
                        + "exec /bin/mv \"$@\"");
            node.succeed("chmod +x /usr/local/bin/mv");
        }
        run(LATEST).expectRefusal(15, "power cut", "has not finished");
        etcd.nodes().forEach(node -> node.succeed("rm /usr/local/bin/mv; test ! -e /srv/log/wal"));

        assertThat(run(UNDO).expect(0).err()).containsPattern("h1 +h1 +\\d+ +exact");
        assertServes("only on the members", 1, 2, 3);
    }

    @Test
    void finishesWithoutANodeThatIsLostAfterTheStart() throws Exception {
        start(Style.YAML, AdoptedRelease.VERSION);
        put(1, "good");
        run("backup now -c prod").expect(0);
        SystemdEtcd.append(
                node(3),
                "/usr/local/bin/rm",
                "#!/bin/sh\n"
                        + "case $2 in *.conf) echo power cut >&2; exit 1;; esac\n"
                        + "exec /bin/rm \"$@\"");
        node(3).succeed("chmod +x /usr/local/bin/rm");
        run(LATEST).expectRefusal(15, "power cut");
        node(3).succeed("/bin/rm /usr/local/bin/rm");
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

    private static String printed(CommandRun run, String part) {
        return run.err()
                .lines()
                .filter(line -> line.contains(part))
                .findFirst()
                .orElseThrow()
                .replaceAll("^.*?quorate |  #.*", "");
    }

    private String spec() throws IOException {
        return Files.readString(quorate.stateRoot().resolve("clusters/prod/cluster.yaml"));
    }

    private TestHost node(int number) {
        return etcd.hosts().host(number);
    }

    private String etcdctl(int number, String arguments) {
        return node(number).succeed(etcd.etcdctl(node(number)) + arguments);
    }

    /// Returns the revision.
    private long put(int number, String value) {
        etcd.awaitHealthy(node(number));
        return Long.parseLong(
                etcdctl(number, "put config '%s' -w json".formatted(value))
                        .replaceAll(".*\"revision\":(\\d+).*", "$1"));
    }

    private void assertServes(String value, int... numbers) {
        for (int number : numbers) {
            etcd.awaitHealthy(node(number));
            assertThat(etcdctl(number, "get config --print-value-only")).isEqualTo(value);
        }
    }

    /// Also prints the command and its output, which the guide quotes.
    private CommandRun run(String command) throws IOException, InterruptedException {
        var run = quorate.start(command.split(" ")).await(DEADLINE);
        System.out.printf("$ quorate %s%n%s%s%n", command, run.err(), run.out());
        return run;
    }

    private void killAfter(String command, String progress) throws IOException {
        var running = quorate.start(command.split(" "));
        assertThat(running.awaitCondition(() -> running.errors().contains(progress)))
                .as(running.errors())
                .isTrue();
        running.kill();
    }
}
