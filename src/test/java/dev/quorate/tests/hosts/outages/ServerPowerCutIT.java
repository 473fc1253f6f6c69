package dev.quorate.tests.hosts.outages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.hosts.TestHost;
import dev.quorate.tests.support.hosts.TestHosts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.time.Duration;

/// Cuts the power of all servers at once. Their disks lose every write that was not synced.
@Tag("sampled")
class ServerPowerCutIT {
    private static final int CUTS = TestTier.sampleOr(3, 20);

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void powerCutsLoseNoWriteAndReplaceNoMember() throws Exception {
        try (var hosts = TestHosts.start(3)) {
            hosts.all().forEach(TestHost::useOwnDisk);
            var cluster = new Fleet(hosts).create(quorate, "prod", 3, 3);
            var ids = CreatedCluster.each(cluster.status(), "id");
            try (var writer = RecordingWriter.to(cluster)) {
                // Without a daemon, nothing can repair a file that the installation did not sync.
                hosts.host(1).succeed("echo text >/var/lib/unsynced");
                cutPower(hosts, writer);
                assertThat(hosts.host(1).run("cat /var/lib/unsynced").out()).isEmpty();
                awaitHealthy(cluster);

                quorate.start("daemon", "run", "--listen", "off");
                awaitArchived(writer);
                for (var cut = 1; cut < CUTS; cut++) {
                    cutPower(hosts, writer);
                }

                awaitHealthy(cluster);
                writer.verifyAllPresent(cluster);
                assertThat(CreatedCluster.each(cluster.status(), "id")).isEqualTo(ids);
                awaitArchived(writer);
                assertThat(
                                quorate.succeed("backup", "status", "-c", "prod", "-o", "json")
                                        .json()
                                        .required("gaps"))
                        .isEmpty();
                quorate.succeed("dr", "drill", "-c", "prod");
            }
        }
    }

    private static void cutPower(TestHosts hosts, RecordingWriter writer) {
        hosts.concurrently(TestHost::kill);
        hosts.concurrently(TestHost::start);
        writer.reconnect();
        writer.awaitProgress();
    }

    private static void awaitHealthy(CreatedCluster cluster) {
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() ->
                        assertThat(CreatedCluster.each(cluster.status(), "state"))
                                .containsExactly("healthy", "healthy", "healthy"));
    }

    private void awaitArchived(RecordingWriter writer) {
        var keys = writer.keys();
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() ->
                        assertThat(
                                        quorate.succeed(
                                                        "restore",
                                                        "keys",
                                                        "-c",
                                                        "prod",
                                                        "--latest",
                                                        "--prefix",
                                                        "writer/",
                                                        "-o",
                                                        "wide")
                                                .out()
                                                .split("\\s+"))
                                .containsAll(keys));
    }
}
