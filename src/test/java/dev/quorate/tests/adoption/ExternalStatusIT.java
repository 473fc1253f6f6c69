package dev.quorate.tests.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.fixture.CommandRun;
import dev.quorate.tests.fixture.ExternalEtcd;
import dev.quorate.tests.fixture.ExternalEtcd.Transport;
import dev.quorate.tests.fixture.ManagedCluster;
import dev.quorate.tests.fixture.Ports;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.fixture.Relay;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/// Tests that `cluster status` does not mistake a load balancer, a proxy or a refusal for an
/// outage.
@Tag("full")
class ExternalStatusIT {
    private static final String VERSION = "3.6.16";

    @RegisterExtension private final Quorate quorate = Quorate.forTheClass();
    @TempDir private Path directory;

    @AfterEach
    void removeCluster() throws IOException {
        quorate.remove();
    }

    private CommandRun adopt(List<String> flags) throws IOException {
        return quorate.run(
                AdoptedCluster.adopt(flags, Files.createDirectories(directory.resolve("store"))));
    }

    private CommandRun status(String... more) {
        return quorate.run("cluster", "status", "-o", more.length == 0 ? "table" : more[0]);
    }

    private void assertRefused(String cause, Object step) {
        var status = status().expect(10);
        assertThat(status.out().replaceAll("\\s+", " "))
                .contains("etcd answers, but Quorate cannot use it", cause)
                .doesNotContain("no member is responding");
        assertThat(status.err())
                .contains(step.toString())
                .doesNotContain("quorate dr ", "quorate restore ");
    }

    @Test
    void membersBehindALoadBalancerAreUnknownUntilTheyAnswerAtTheirOwnAddress() throws Exception {
        try (var etcd = ExternalEtcd.start(VERSION, directory.resolve("etcd"), 3, Transport.PLAIN);
                var balancer = Relay.roundRobin(etcd.endpoints())) {
            for (var member : etcd.members()) {
                etcd.advertise(member, "http://127.0.0.1:" + Ports.free());
            }
            adopt(List.of("--endpoints=http://" + balancer.endpoint())).expect(0);

            var seen = new HashSet<String>();
            for (var run = 0; run < 4; run++) {
                var states = ManagedCluster.each(status("json").expect(0).json(), "state");
                assertThat(states).containsExactlyInAnyOrder("HEALTHY", "UNKNOWN", "UNKNOWN");
                seen.add(states.toString());
            }
            assertThat(seen).hasSize(3);

            etcd.advertise(etcd.member(3), etcd.member(3).clientUrl());
            for (var run = 0; run < 3; run++) {
                assertThat(ManagedCluster.each(status("json").expect(0).json(), "state"))
                        .endsWith("HEALTHY");
            }
            etcd.member(3).stop();
            for (var run = 0; run < 3; run++) {
                assertThat(status().expect(3).out()).contains("DEGRADED: m3 is unreachable\n");
            }
        }
    }

    @Test
    void memberThatServedAVirtualAddressIsUnreachableAfterItStops() throws Exception {
        try (var etcd =
                ExternalEtcd.start(VERSION, directory.resolve("etcd"), 3, Transport.PLAIN)) {
            var holder = new AtomicReference<>(etcd.member(1).endpoint());
            try (var address = Relay.to(holder::get, _ -> Relay.Wire.GOOD)) {
                adopt(List.of("--endpoints=http://" + address.endpoint())).expect(0);

                etcd.member(1).stop();
                holder.set(etcd.member(2).endpoint());

                assertThat(status().expect(3).out())
                        .contains("m1 is unreachable; the next failure");
            }
        }
    }

    @Test
    void namesAGrpcProxyAtAdoptionAndLater() throws Exception {
        try (var etcd =
                ExternalEtcd.start(VERSION, directory.resolve("etcd"), 1, Transport.PLAIN)) {
            var member = etcd.endpoints().getFirst();
            etcd.advertise(etcd.member(1), "http://127.0.0.1:" + Ports.free());
            String address;
            try (var relay = Relay.to(member)) {
                address = relay.endpoint().toString();
                adopt(List.of("--endpoints=http://" + address)).expect(0);
            }
            var proxy =
                    new ProcessBuilder(
                                    etcd.programs().etcd().toString(),
                                    "grpc-proxy",
                                    "start",
                                    "--endpoints=" + member,
                                    "--listen-addr=" + address,
                                    "--data-dir=" + directory.resolve("proxy"))
                            .redirectErrorStream(true)
                            .redirectOutput(directory.resolve("proxy.log").toFile())
                            .start();
            try {
                AdoptedCluster.await(
                        "the proxy",
                        () -> status().out(),
                        out -> !out.contains("no member is responding"));
                assertRefused("is a gRPC proxy", "quorate cluster apply -c prod -f COPY");

                quorate.succeed("cluster", "forget", "prod", "--yes");
                assertThat(adopt(List.of("--endpoints=http://" + address)).expect(2).err())
                        .contains("is a gRPC proxy")
                        .doesNotContain("kine");
            } finally {
                proxy.destroyForcibly().waitFor();
            }
        }
    }

    @Test
    void namesARefusedPassword() throws Exception {
        try (var etcd =
                ExternalEtcd.start(VERSION, directory.resolve("etcd"), 1, Transport.PLAIN)
                        .enableAuth()) {
            adopt(etcd.adoptFlags()).expect(0);

            Files.writeString(etcd.passwordFile(), "outdated\n");
            assertRefused("authentication failed", etcd.passwordFile());
            Files.writeString(etcd.passwordFile(), ExternalEtcd.PASSWORD);
            status().expect(0);
        }
    }

    @Test
    void namesRefusedCertificates() throws Exception {
        try (var etcd =
                ExternalEtcd.start(VERSION, directory.resolve("etcd"), 1, Transport.MUTUAL_TLS)) {
            adopt(etcd.adoptFlags()).expect(0);
            var old = Files.createDirectory(directory.resolve("old"));
            for (var file : List.of(etcd.caFile(), etcd.certFile(), etcd.keyFile())) {
                Files.copy(file, old.resolve(file.getFileName()));
            }
            etcd.replaceCa();
            for (var file : List.of(etcd.certFile(), etcd.keyFile(), etcd.caFile())) {
                Files.copy(
                        old.resolve(file.getFileName()), file, StandardCopyOption.REPLACE_EXISTING);
                assertRefused("TLS", etcd.certFile());
            }
        }
    }
}
