package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.StreamSupport;

/// Tests certificate renewal under load, without restarting members.
class CertificateRenewalIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void renewalUpdatesAllListenersWithoutLosingWrites() throws Exception {
        var cluster = quorate.create("renewed", 3, "3.6.18");
        var before = serials(certificates("renewed"));
        var processes = cluster.memberProcesses();
        try (var writer = RecordingWriter.to(cluster)) {
            quorate.succeed("certs", "renew", "-c", "renewed", "--all", "--yes");
            writer.awaitProgress();

            var after = certificates("renewed");
            assertThat(after).hasSize(6);
            assertThat(serials(after)).doesNotContainAnyElementsOf(before);
            assertThat(after)
                    .allSatisfy(each ->
                            assertThat(each.path("served").path("serial"))
                                    .isEqualTo(each.path("serial")));
            assertThat(cluster.memberProcesses()).containsExactlyInAnyOrderElementsOf(processes);

            // Existing peer connections predate the renewal. Restart a member to force new ones.
            cluster.process("local-1").kill();
            quorate.succeed("member", "start", "local-1", "-c", "renewed");
            Awaitility.await("three healthy members")
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> cluster.status().path("health").asString().equals("healthy"));
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void daemonRenewsExpiringCertificates() throws Exception {
        var cluster = quorate.create("aged", 1, "3.6.18");
        issueExpiringCertificates("aged");
        var before = serials(certificates("aged"));
        var processes = cluster.memberProcesses();

        var daemon = quorate.start("daemon", "run", "--listen", "off");

        Awaitility.await("renewed certificates")
                .atMost(Duration.ofMinutes(2))
                .until(() ->
                        certificates("aged").stream()
                                .allMatch(each ->
                                        each.path("verdict").asString().equals("fresh")
                                                && each.path("served")
                                                        .path("match")
                                                        .asString()
                                                        .equals("same")));
        assertThat(serials(certificates("aged"))).doesNotContainAnyElementsOf(before);
        assertThat(cluster.memberProcesses()).containsExactlyInAnyOrderElementsOf(processes);
        daemon.kill();
    }

    /// Issues certificates with less than a third of their lifetime left. They fit the validity of
    /// a new cluster's CAs, which are backdated by one hour.
    private void issueExpiringCertificates(String name) throws IOException {
        var stateRoot = ManagerState.open(quorate.stateRoot());
        try (var cluster =
                (ManagedCluster)
                        ClusterConnector.system(InstantSource.system())
                                .open(stateRoot, stateRoot.cluster(name).orElseThrow())) {
            for (var host : cluster.spec().hosts()) {
                var member = cluster.hosts().inspect(host).memberRecord().orElseThrow().member();
                cluster.pki()
                        .issueMember(
                                member,
                                StepExecutor.certificateNames(host),
                                Duration.ofMinutes(69),
                                Instant.now().minus(Duration.ofMinutes(50)));
            }
        }
    }

    /// Returns the members' peer and server certificates.
    private List<JsonNode> certificates(String cluster) {
        var items =
                new InProcessCli(quorate.stateRoot())
                        .run("certs", "status", "-c", cluster, "-o", "json")
                        .json()
                        .path("items");
        return StreamSupport.stream(items.spliterator(), false)
                .filter(each -> List.of("peer", "server").contains(each.path("kind").asString()))
                .toList();
    }

    private static List<String> serials(List<JsonNode> certificates) {
        return certificates.stream().map(each -> each.path("serial").asString()).toList();
    }
}
