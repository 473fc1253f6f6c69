package dev.quorate.tests.hosts.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.DebianPrograms;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// Tests load balancers and certificate renewal with a cluster on servers.
class ClientsIT {
    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final String BALANCER = "127.0.0.77";

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    private Fleet fleet;

    @BeforeEach
    void resetFleet() throws Exception {
        fleet = Fleet.shared().reset();
    }

    @Test
    void clientKeepsWorkingThroughHaproxyWhileHostIsReplaced() throws Exception {
        var programs = DebianPrograms.unpack();
        var stateRoot = quorate.stateRoot();
        var port = freePort();
        var hook =
                Files.writeString(
                        stateRoot.resolve("hook.sh"),
                        programs.exports()
                                + """
                                set -e
                                cd "$QUORATE_HOME"
                                QUORATE_JDK='%s' '%s/quorate' cluster endpoints --format haproxy \
                                    --listen %s:%d --cert-dir "$PWD/tls" >haproxy.cfg
                                haproxy -D -f haproxy.cfg -p haproxy.pid -sf $(cat haproxy.pid)
                                cat haproxy.pid >>pids
                                """
                                        .formatted(
                                                System.getProperty("java.home"),
                                                Quorate.binDirectory(),
                                                BALANCER,
                                                port));
        var cluster = fleet.create(quorate, "prod", 3, 4);
        quorate.succeed("certs", "issue", "haproxy", "-c", "prod", "--to-dir", stateRoot + "/tls");
        programs.shell(stateRoot, "cat tls/cert.pem tls/key.pem >tls/client.pem; touch haproxy.pid")
                .expect(0);
        var spec =
                fleet.spec(
                        "prod",
                        3,
                        4,
                        "tls: {extraNames: [etcd.example.com, %s]}".formatted(BALANCER),
                        "hooks: {endpointsChanged: [/bin/sh, %s]}".formatted(hook));
        try (var writer = RecordingWriter.to(cluster)) {
            quorate.succeed(
                    "cluster", "apply", "-c", "prod", "-f", Fleet.file(quorate, spec), "--yes");
            writer.redirect(List.of(new Endpoint(BALANCER, port)));
            writer.awaitProgress();

            var replaced = quorate.succeed("member", "replace", "prod-1", "-c", "prod", "--yes");
            assertThat(replaced.err())
                    .containsSubsequence(
                            "Promoted prod-4", "hook with 3 endpoints", "Removed prod-1");
            assertThat(stateRoot.resolve("haproxy.cfg"))
                    .content()
                    .contains(fleet.host(4).address())
                    .doesNotContain(fleet.host(1).address());
            writer.awaitProgress();
            assertThat(writer.longestGap()).isLessThan(Duration.ofSeconds(10));

            fleet.host(2).disconnect();
            writer.awaitProgress();
            fleet.host(2).connect();
            writer.verifyAllPresent(cluster);

            // Without a usable certificate every health check fails, but clients are still served.
            programs.shell(
                            stateRoot,
                            "sed -i 's/ crt [^ ]*//; s/inter 2s/inter 50ms/' haproxy.cfg && haproxy"
                                + " -db -f haproxy.cfg -st $(cat haproxy.pid) >checks.log 2>&1 &"
                                + " echo $! >>pids")
                    .expect(0);
            await().atMost(DEADLINE)
                    .ignoreExceptions()
                    .until(() ->
                            Files.readString(stateRoot.resolve("checks.log"))
                                    .contains("no server available"));
            assertThat(health(programs, port).expect(0).out()).contains("\"health\":\"true\"");

            assertNginxAndPrometheusWork(programs);
        } finally {
            var _ =
                    programs.shell(
                            stateRoot,
                            "for pid in $(cat pids nginx.pid); do grep -qsE"
                                + " 'haproxy|nginx|prometheus' /proc/$pid/comm && kill $pid; done");
        }
    }

    private void assertNginxAndPrometheusWork(DebianPrograms programs) throws Exception {
        var stateRoot = quorate.stateRoot();
        var port = freePort();
        Files.writeString(
                stateRoot.resolve("nginx.conf"),
                "load_module %s/usr/lib/nginx/modules/ngx_stream_module.so; pid nginx.pid; events {}\n"
                                .formatted(programs.root())
                        + settings("nginx", "--listen", BALANCER + ":" + port));
        programs.shell(stateRoot, "nginx -p \"$PWD\" -e nginx.log -c nginx.conf").expect(0);
        assertThat(health(programs, port).expect(0).out()).contains("\"health\":\"true\"");

        var web = BALANCER + ":" + freePort();
        Files.writeString(
                stateRoot.resolve("prometheus.yml"),
                "global: {scrape_interval: 2s}\n" + settings("prometheus"));
        programs.shell(
                        stateRoot,
                        "prometheus --config.file prometheus.yml --storage.tsdb.path tsdb --web.listen-address %s & echo $! >>pids"
                                .formatted(web))
                .expect(0);
        var query = "curl -sS --noproxy '*' 'http://%s/api/v1/query?query=sum(up)'".formatted(web);
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() ->
                        assertThat(programs.shell(stateRoot, query).out()).contains(",\"3\"]"));
    }

    private String settings(String... formatAndOptions) {
        String line = "cluster endpoints prod --format " + String.join(" ", formatAndOptions);
        return quorate.succeed(line.split(" ")).out();
    }

    /// Asks for etcd's health through a load balancer, by the extra DNS name.
    private CommandRun health(DebianPrograms programs, int port) throws Exception {
        return programs.shell(
                quorate.stateRoot(),
                "curl -sS -m 20 --retry 5 --retry-all-errors --noproxy '*' --cacert tls/ca.pem --cert tls/client.pem --resolve etcd.example.com:%1$d:%2$s https://etcd.example.com:%1$d/health"
                        .formatted(port, BALANCER));
    }

    @Test
    void renewsAroundUnreachableHostAndCatchesUpWhenItIsBack() throws Exception {
        var cluster = fleet.create(quorate, "prod", 3, 3);
        var pid = fleet.host(3).succeed("pgrep -x etcd");
        fleet.host(1)
                .succeed(
                        "systemctl stop ssh; for pid in $(pgrep -x sshd); do kill $pid; done;"
                                + " true");
        var named =
                Fleet.file(
                        quorate, fleet.spec("prod", 3, 3, "tls: {extraNames: [etcd.example.com]}"));

        assertThat(quorate.succeed("cluster", "env", "prod").out())
                .contains(fleet.host(1).address());
        var renewal = quorate.run("certs", "renew", "-c", "prod", "--all", "--yes").expect(3);
        assertThat(renewal.err())
                .contains(
                        "skipped the certificates on host h1: SSH",
                        "✔ Renewed the certificates of prod-2",
                        "✔ Renewed the certificates of prod-3");

        fleet.host(1).succeed("systemctl start ssh");
        await().atMost(DEADLINE).untilAsserted(() -> status().expect(0));
        quorate.succeed("cluster", "apply", "-c", "prod", "-f", named, "--yes");
        status().expect(0);

        // A manager that is killed between issuing and installing leaves this state.
        var pki = ClusterPki.open(cluster.directory().resolve("pki"));
        pki.issueMember(
                "prod-3",
                StepExecutor.certificateNames(fleet.hostSpec(3, "prod")),
                Duration.ofDays(90),
                Instant.now());
        assertThat(status().expect(3).err())
                .contains(
                        "peer certificate of prod-3 is not in use",
                        "does not match tls.extraNames",
                        "quorate certs renew -c prod --member prod-3");
        assertThat(quorate.succeed("certs", "renew", "-c", "prod", "--dry-run").err())
                .contains("prod-3: its host does not serve the current certificate");
        var _ = quorate.start("daemon", "run", "--listen", "off");
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> status().expect(0));
        assertThat(fleet.host(3).succeed("pgrep -x etcd")).isEqualTo(pid);
    }

    @Test
    void runbookRestoresOntoTheSameServers() throws Exception {
        var cluster = fleet.create(quorate, "prod", 3, 3);
        quorate.succeed("etcdctl", "-c", "prod", "--", "put", "kept", "before the outage");
        quorate.succeed("backup", "now", "-c", "prod");
        fleet.host(1).succeed("systemctl stop " + Fleet.unit(cluster.name()));
        fleet.host(2).succeed("systemctl stop " + Fleet.unit(cluster.name()));
        assertThat(quorate.run("cluster", "endpoints", "prod").expect(3).out().lines()).hasSize(3);

        assertThat(quorate.succeed("restore", "plan", "-c", "prod", "--latest").err())
                .contains("next:  quorate restore run -c prod --latest --as prod-new -f SPEC  # ");
        var runbook = quorate.succeed("dr", "runbook", "-c", "prod").out();
        assertThat(runbook)
                .contains(
                        "sudo systemctl start quorate-etcd-prod",
                        "| SSH key | `%s`".formatted(fleet.hosts().identityFile()))
                .doesNotContain("New connections fail", "--local 3");
        String spec =
                fleet.spec("prod-new", 3, 3)
                        .replace(", zone:", ", clientPort: 2479, peerPort: 2480, zone:");
        String restore =
                runbook.replaceFirst(
                        "(?s).*\nquorate (restore run [^\n]* -f SPEC [^\n]*).*", "$1 --yes");
        quorate.succeed(
                restore.replace("SPEC", Fleet.file(quorate, spec)).replace("'", "").split(" "));

        var restored = quorate.cluster("prod-new", Fleet.VERSION);
        assertThat(restored.etcdctl(restored.endpoints().getFirst(), "get", "kept"))
                .contains("before the outage");
    }

    private CommandRun status() {
        return quorate.run("certs", "status", "-c", "prod");
    }

    private static int freePort() throws IOException {
        try (var socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }
}
