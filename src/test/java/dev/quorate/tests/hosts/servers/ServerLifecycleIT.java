package dev.quorate.tests.hosts.servers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The ordinary life of a cluster on servers.
@Tag("smoke")
class ServerLifecycleIT {
    @RegisterExtension final Quorate quorate = Quorate.forEachTest();

    @Test
    void createsReplacesAndDestroysWithoutLosingWrites() throws Exception {
        var fleet = Fleet.shared().reset();
        var cluster = fleet.create(quorate, "prod", 3, 4);
        var first = fleet.host(1);

        assertThat(CreatedCluster.each(cluster.status(), "state"))
                .containsExactly("healthy", "healthy", "healthy");
        assertThat(quorate.succeed("member", "logs", "prod-1", "-c", "prod", "-n", "1000").out())
                .contains("quorate start guard: starting prod-1", "ready to serve client requests");
        assertThat(first.succeed("systemctl is-enabled quorate-etcd-prod")).isEqualTo("enabled");
        assertThat(first.succeed("stat -c %U /proc/$(pgrep -x etcd)")).isEqualTo("quorate-etcd");
        assertThat(
                        first.succeed(
                                        "grep -rl 'PRIVATE KEY' /etc/quorate-etcd | xargs stat -c"
                                                + " '%a %U'")
                                .lines())
                .containsExactly("600 quorate-etcd", "600 quorate-etcd");

        try (var writer = RecordingWriter.to(cluster)) {
            quorate.succeed("member", "replace", "prod-1", "-c", "prod", "--with", "h4", "--yes");
            writer.redirect(cluster.endpoints());
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }
        assertThat(CreatedCluster.each(cluster.status(), "host")).containsExactly("h2", "h3", "h4");
        assertThat(quorate.succeed("member", "quarantine", "list", "-c", "prod").out())
                .contains("h1", "quarantine-");

        quorate.succeed("cluster", "destroy", "prod", "--confirm", "prod");
        for (var number = 1; number <= 4; number++) {
            var host = fleet.host(number);
            assertThat(host.run("pgrep -x etcd; find /etc -path '*quorate-etcd*prod*'").out())
                    .isEmpty();
            assertThat(host.succeed("ls /var/lib/etcd/prod/quarantine-*"))
                    .isEqualTo("member\nquorate.json");
        }
    }
}
