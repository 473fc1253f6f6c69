package dev.quorate.tests.local.performance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberMetrics;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Reads the metrics of each etcd version with TLS and authentication.
class MemberMetricsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir private Path directory;

    @ParameterizedTest
    @FieldSource("dev.quorate.tests.support.EtcdTestBinaries#SUPPORTED")
    void readsEveryFigureAndNoticesARestart(String version) throws Exception {
        try (var cluster = UnmanagedEtcd.start(version, directory, 2, Transport.MUTUAL_TLS);
                var etcd = new GrpcEtcd(cluster.enableAuth().credentials())) {
            Endpoint endpoint = cluster.endpoints().getFirst();
            MemberId own = etcd.probe(endpoint, TIMEOUT).status().orElseThrow().member();
            MemberId peer =
                    etcd.probe(cluster.endpoints().getLast(), TIMEOUT)
                            .status()
                            .orElseThrow()
                            .member();
            MemberMetrics first = etcd.metrics(endpoint, TIMEOUT);
            cluster.etcdctl("put", "key", "value");

            assertThat(first.isFrom(own)).isTrue();
            assertThat(first.isFrom(peer)).isFalse();
            assertThat(first.quotaBytes()).contains(2L << 30);
            await().atMost(Duration.ofMinutes(1))
                    .pollInterval(Duration.ofSeconds(1))
                    .ignoreException(EtcdException.class)
                    .untilAsserted(() -> {
                        MemberMetrics page = etcd.metrics(endpoint, TIMEOUT);
                        MemberMetrics.Increase increase = page.since(first).orElseThrow();
                        assertThat(
                                        List.of(
                                                increase.syncSeconds(),
                                                increase.commitSeconds(),
                                                increase.leaderChanges(),
                                                increase.failedProposals()))
                                .allMatch(Optional::isPresent);
                        assertThat(etcd.clusterVersion(endpoint, TIMEOUT))
                                .isEqualTo(ClusterVersion.of(EtcdVersion.parse(version).minor()));
                        // Counting from the start saves the 30 seconds until the second sample.
                        assertThat(
                                        new MemberMetrics.Increase(page.samples())
                                                .roundTripSeconds(peer))
                                .isPresent();
                    });

            cluster.restartWith();
            assertThat(etcd.metrics(endpoint, TIMEOUT).since(first)).isEmpty();
        }
    }

    @Test
    void countsAWriteThatFindsNoQuorumAsAFailedProposal() throws Exception {
        try (var cluster = UnmanagedEtcd.start("3.5.37", directory, 2, Transport.PLAIN);
                var etcd = new GrpcEtcd(cluster.credentials())) {
            Endpoint survivor = cluster.endpoints().getFirst();
            MemberMetrics before = etcd.metrics(survivor, TIMEOUT);
            cluster.member(2).kill();

            assertThatThrownBy(() -> cluster.etcdctl(cluster.member(1), "put", "key", "value"))
                    .isInstanceOf(IllegalStateException.class);

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> {
                        MemberMetrics page = etcd.metrics(survivor, TIMEOUT);
                        MemberMetrics.Increase increase = page.since(before).orElseThrow();
                        assertThat(increase.failedProposals().orElseThrow()).isPositive();
                    });
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "SERVER_TLS"})
    void needsNoClientCertificate(Transport transport) throws Exception {
        try (var cluster = UnmanagedEtcd.start("3.7.5", directory, 1, transport);
                var etcd = new GrpcEtcd(cluster.enableAuth().credentials())) {
            assertThat(etcd.metrics(cluster.endpoints().getFirst(), TIMEOUT).quotaBytes())
                    .isPresent();
        }
    }
}
