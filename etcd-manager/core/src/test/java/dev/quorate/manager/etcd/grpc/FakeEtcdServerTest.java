package dev.quorate.manager.etcd.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;

class FakeEtcdServerTest {
    private static final Duration DEADLINE = Duration.ofSeconds(10);

    @Test
    void servesProbeAndMemberList(@TempDir Path directory) throws Exception {
        var life = Duration.ofDays(1);
        var now = Instant.now();
        var pki =
                ClusterPki.create(
                        directory.resolve("pki"), "c", new ClusterPki.Validity(life, life), now);
        var files = pki.issueMember("m", List.of(AlternativeName.parse("127.0.0.1")), life, now);
        var hosts =
                new LocalClusterSpec(TestPorts.of(directory), Set.of())
                        .create("c", 1, EtcdVersion.DEFAULT, directory.resolve("data"))
                        .hosts();
        var endpoint = new Endpoint(hosts.getFirst().address(), hosts.getFirst().clientPort());
        var own = pki.client(ClusterPki.OWN_CLIENT);

        try (var _ = FakeEtcdServer.at(hosts, 0, files, new byte[0]);
                var etcd =
                        new GrpcEtcd(
                                ClientCredentials.mutualTls(
                                        own.trustedFile(), own.certificateFile(), own.keyFile()))) {
            var probe = etcd.probe(endpoint, DEADLINE);
            assertThat(probe.problem()).isEmpty();
            assertThat(probe.linearizable()).isTrue();
            assertThat(probe.status()).isPresent();
            assertThat(etcd.members(endpoint, true, DEADLINE).members()).hasSize(1);
        }
    }
}
