package dev.quorate.tests.hosts.outages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.TestHost;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Recovers quorum on one side of a network partition while the majority serves clients on the
/// other.
class SplitBrainIT {
    private static final Duration DEADLINE = Duration.ofMinutes(4);
    private static final int ORDERS = 25;

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @Test
    void daemonSavesAndReportsTheWritesOfTheMajority() throws Exception {
        Fleet fleet = Fleet.shared().reset();
        CreatedCluster cluster = fleet.create(quorate, "prod", 3, 5);
        Endpoint survivor = cluster.endpoints().getLast();
        List<TestHost> majority = List.of(fleet.host(1), fleet.host(2));
        TestHost client = fleet.host(2);
        String etcdctl = installClient(cluster, client);
        cluster.etcdctl(survivor, "put", "/config", "old");
        cluster.etcdctl(survivor, "put", "/cart", "full");
        run("backup now -c prod").expect(0);

        cutOff(fleet, majority);
        await().atMost(DEADLINE).until(() -> client.run(etcdctl + "del /cart").exitCode() == 0);
        assertThat(run("cluster status -c prod").expect(4).out())
                .contains("quorum cannot be confirmed");

        assertThat(
                        run("dr recover-quorum -c prod --confirm prod --override unreachable-hosts"
                                        + " --reason lost")
                                .expect(0)
                                .err())
                .containsIgnoringWhitespaces("this causes a split brain")
                .contains("prod-4 on h3");
        client.succeed(
                "for i in $(seq %d); do %s put /orders/$i paid || exit; done"
                        .formatted(ORDERS, etcdctl));
        cluster.etcdctl(survivor, "put", "/config", "new");

        majority.forEach(host -> host.succeed("iptables -F"));
        var _ = quorate.start("daemon", "run", "--listen", "off");
        await().atMost(DEADLINE)
                .pollInterval(Duration.ofSeconds(5))
                .until(() -> isSaved(cluster.status()));

        majority.forEach(host -> assertThat(host.run("pgrep -x etcd").exitCode()).isOne());
        CommandRun status = run("cluster status -c prod").expect(4);
        assertThat(status.out())
                .containsIgnoringWhitespaces("revisions 4 to 29 (25 keys, 1 deletion)");
        String purge =
                "member quarantine purge h1 %s -c prod --confirm prod --wait"
                        .formatted(fleet.host(1).succeed("ls /var/lib/etcd/prod"));
        run(purge).expectRefusal(6, "split brain");
        assertThat(run("restore keys -c prod --latest --prefix /").expect(0).out())
                .contains("/config")
                .doesNotContain("/orders/");

        assertThat(run(printed(status, "lists the keys")).expect(0).out())
                .contains("/orders/25")
                .doesNotContain("/config");
        run(printed(status, "restores them") + " --yes").expect(0);
        assertThat(
                        cluster.etcdctl(
                                        survivor,
                                        "get",
                                        "--prefix",
                                        "/orders/",
                                        "--print-value-only")
                                .lines())
                .hasSize(ORDERS)
                .containsOnly("paid");
        assertThat(cluster.etcdctl(survivor, "get", "/config")).contains("new");

        run("cluster status -c prod").expect(4);
        run(printed(status, "when you have restored") + " --yes").expect(0);
        await().atMost(DEADLINE)
                .until(() -> cluster.status().path("health").asString().equals("healthy"));
        run(purge).expect(0);
    }

    private static boolean isSaved(JsonNode status) {
        assertThat(status.path("health").asString()).as(status.toString()).isNotEqualTo("healthy");
        return status.toString().contains("on h1, h2, which are saved");
    }

    /// Returns the start of an etcdctl command for the host's own member.
    private String installClient(CreatedCluster cluster, TestHost host) throws Exception {
        host.upload(cluster.programs().etcdctl(), "/srv/etcdctl");
        run("certs issue app -c prod --to-dir " + host.varLib("etcd/app")).expect(0);
        return "cd /var/lib/etcd/app; /srv/etcdctl --endpoints https://%s:2379 --cacert ca.pem --cert cert.pem --key key.pem "
                .formatted(host.address());
    }

    private static void cutOff(Fleet fleet, List<TestHost> majority) {
        String others =
                String.join(
                        ",",
                        fleet.hosts().bridgeAddress(),
                        fleet.host(3).address(),
                        fleet.host(4).address(),
                        fleet.host(5).address());
        majority.forEach(host ->
                host.succeed(
                        "iptables -A INPUT -s %1$s -j DROP; iptables -A OUTPUT -d %1$s -j DROP"
                                .formatted(others)));
    }

    private static String printed(CommandRun run, String comment) {
        return Pattern.compile("quorate (.*?)\\s+# " + comment)
                .matcher(run.err())
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private CommandRun run(String command) {
        return quorate.run(
                Stream.of(command.split(" "))
                        .map(word -> word.replace("'", ""))
                        .toArray(String[]::new));
    }
}
