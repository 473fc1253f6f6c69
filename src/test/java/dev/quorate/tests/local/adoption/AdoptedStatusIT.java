package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.Relay;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/// Tests that `cluster status` does not mistake a load balancer, a proxy or a refusal for an
/// outage, and that it notices real faults.
class AdoptedStatusIT {
    private static final String VERSION = "3.6.18";

    @RegisterExtension private final Quorate quorate = Quorate.forTheClass();
    @TempDir private Path directory;

    @AfterEach
    void removeCluster() throws IOException {
        quorate.remove();
    }

    private CommandRun adopt(List<String> flags) throws IOException {
        return quorate.run(
                AdoptedEtcd.adopt(flags, Files.createDirectories(directory.resolve("store"))));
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
        try (var etcd =
                        UnmanagedEtcd.start(
                                VERSION, directory.resolve("etcd"), 3, Transport.PLAIN);
                var balancer = Relay.roundRobin(etcd.endpoints())) {
            for (var member : etcd.members()) {
                etcd.advertise(member, "http://127.0.0.1:" + TestPorts.free());
            }
            adopt(List.of("--endpoints=http://" + balancer.endpoint())).expect(0);

            var seen = new HashSet<String>();
            for (var run = 0; run < 4; run++) {
                var states = CreatedCluster.each(status("json").expect(0).json(), "state");
                assertThat(states).containsExactlyInAnyOrder("healthy", "unknown", "unknown");
                seen.add(states.toString());
            }
            assertThat(seen).hasSize(3);

            etcd.advertise(etcd.member(3), etcd.member(3).clientUrl());
            for (var run = 0; run < 3; run++) {
                assertThat(CreatedCluster.each(status("json").expect(0).json(), "state"))
                        .endsWith("healthy");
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
                UnmanagedEtcd.start(VERSION, directory.resolve("etcd"), 3, Transport.PLAIN)) {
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
                UnmanagedEtcd.start(VERSION, directory.resolve("etcd"), 1, Transport.PLAIN)) {
            var member = etcd.endpoints().getFirst();
            etcd.advertise(etcd.member(1), "http://127.0.0.1:" + TestPorts.free());
            String address;
            try (var relay = Relay.to(member)) {
                address = relay.endpoint().toString();
                adopt(List.of("--endpoints=http://" + address)).expect(0);
            }
            var proxy = proxy(etcd, address);
            try {
                AdoptedEtcd.await(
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
    void removedNodeThatBootstrapsAnEmptyClusterIsCritical() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(VERSION, directory.resolve("etcd"), 1, Transport.PLAIN)) {
            etcd.addMember();
            etcd.addMember();
            etcd.etcdctl("put", "key", "value");
            adopt(List.of("--endpoints=" + etcd.member(2).clientUrl(), "--installation=kubeadm"))
                    .expect(0);
            assertThat(quorate.succeed("certs", "status").err()).contains("does not use TLS");
            var first = etcd.member(1);

            etcd.removeMember(first);
            assertThat(status().expect(3).out()).contains("2 voters on 3 known nodes");

            Directories.delete(first.dataDirectory());
            // Like kubeadm's first node, it names only itself in --initial-cluster.
            first.start();
            try {
                var split =
                        AdoptedEtcd.await(
                                "the separate cluster", this::status, run -> run.exitCode() == 4);

                assertThat(split.out())
                        .contains(first.clientUrl() + " serves a separate cluster", "2/2 healthy");
                assertThat(split.err())
                        .contains("cd /etc/kubernetes/manifests", "mv etcd.yaml .quorate-stopped/");
            } finally {
                first.kill();
            }

            etcd.addMember();
            status().expect(0);
        }
    }

    @Test
    void namesALearnerThatBlocksKubeadmJoin() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(VERSION, directory.resolve("etcd"), 1, Transport.PLAIN)) {
            adopt(List.of("--endpoints=" + etcd.member(1).clientUrl(), "--installation=kubeadm"))
                    .expect(0);

            etcd.etcdctl(
                    "member",
                    "add",
                    "stuck",
                    "--learner",
                    "--peer-urls=http://127.0.0.1:" + TestPorts.free());

            var status = status().expect(3);

            assertThat(status.out()).containsIgnoringWhitespaces("would block kubeadm join");
            assertThat(status.err())
                    .containsSubsequence("etcd is stopped", "quorate member remove ");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noticesADeadMemberThatAdvertisesOnlyLoopback(boolean tls) throws Exception {
        Path data = directory.resolve("etcd");
        try (var etcd =
                tls
                        ? UnmanagedEtcd.startWithPeerTls(VERSION, data, 3)
                        : UnmanagedEtcd.start(VERSION, data, 3, Transport.PLAIN)) {
            // As with k0s, every member's client URL leads to the local member.
            etcd.restartWith("--advertise-client-urls=" + etcd.member(1).clientUrl());
            var flags = new ArrayList<>(etcd.adoptFlags());
            flags.set(0, "--endpoints=" + etcd.member(1).clientUrl());
            adopt(flags).expect(0);
            assertThat(CreatedCluster.each(status("json").expect(0).json(), "state"))
                    .containsExactly("healthy", "unknown", "unknown");

            etcd.member(3).freeze();
            AdoptedEtcd.await(
                    "the frozen member",
                    () -> status().out(),
                    out -> out.contains("DEGRADED: m3 is unreachable"));

            etcd.member(3).kill();
            assertThat(status().expect(3).err())
                    .containsIgnoringWhitespaces(
                            "its peer URL does not respond", "Connection refused");

            etcd.member(3).start();
            etcd.awaitReady();
            status().expect(0);
        }
    }

    @Test
    void namesARefusedPassword() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(VERSION, directory.resolve("etcd"), 1, Transport.PLAIN)
                        .enableAuth()) {
            adopt(etcd.adoptFlags()).expect(0);

            Files.writeString(etcd.passwordFile(), "outdated\n");
            assertRefused("authentication failed", etcd.passwordFile());
            Files.writeString(etcd.passwordFile(), UnmanagedEtcd.PASSWORD);
            status().expect(0);
        }
    }

    @Test
    void namesRefusedCertificates() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(VERSION, directory.resolve("etcd"), 1, Transport.MUTUAL_TLS)) {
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

    private Process proxy(UnmanagedEtcd etcd, String address, String... flags) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                etcd.programs().etcd().toString(),
                                "grpc-proxy",
                                "start",
                                "--endpoints=" + etcd.endpoints().getFirst(),
                                "--listen-addr=" + address,
                                "--data-dir=" + directory.resolve("proxy")));
        command.addAll(List.of(flags));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("proxy.log").toFile())
                .start();
    }

    /// @param outside whether the namespace hides a key, or only renames all keys
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void refusesAnEndpointThatShowsOtherKeysThanItsSnapshot(boolean outside) throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(VERSION, directory.resolve("etcd"), 1, Transport.PLAIN)) {
            etcd.etcdctl("put", "tenant/key", "value");
            etcd.etcdctl("put", outside ? "other" : "tenant/other", "value");
            var address = "127.0.0.1:" + TestPorts.free();
            // Without an address of its own, the proxy forwards the member list.
            var proxy = proxy(etcd, address, "--namespace=tenant/", "--advertise-client-url=");
            try {
                var refused =
                        AdoptedEtcd.await(
                                "the proxy",
                                () -> adopt(List.of("--endpoints=http://" + address)),
                                run -> run.exitCode() != 10);

                refused.expectRefusal(2, "shows other keys than its snapshot", "--endpoints");
                assertThat(quorate.stateRoot().resolve("clusters/prod")).doesNotExist();
                assertThat(directory.resolve("store")).isEmptyDirectory();
            } finally {
                proxy.destroyForcibly().waitFor();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", VERSION})
    void comparesTheKeysOfABusyClusterWithAuthenticationAndAnEndpointDown(String version)
            throws Exception {
        try (var etcd =
                        UnmanagedEtcd.start(
                                        version, directory.resolve("etcd"), 1, Transport.MUTUAL_TLS)
                                .enableAuth();
                var client =
                        KeyValueClient.of(
                                etcd.endpoints(), etcd.credentials(), Duration.ofSeconds(30));
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var flags = new ArrayList<>(etcd.adoptFlags());
            flags.add("--dry-run");
            etcd.etcdctl("put", "kept", "value");
            etcd.etcdctl("put", "deleted", "value");
            etcd.etcdctl("del", "deleted");
            etcd.etcdctl("compact", "--physical", "4");
            var idle = adopt(flags).expect(0);
            assertThat(idle.out() + idle.err()).doesNotContain("unverified");

            var down = "https://127.0.0.1:" + TestPorts.free();
            flags.set(0, "--endpoints=%s,%s".formatted(down, etcd.urls().getFirst()));
            var done = new AtomicBoolean();
            var load =
                    threads.submit(() -> {
                        for (var i = 0; !done.get(); i++) {
                            var revision = client.put("busy/" + i % 7, new byte[100]);
                            etcd.etcdctl("del", "busy/" + (i + 3) % 7);
                            etcd.etcdctl("compact", Long.toString(revision));
                        }
                        return true;
                    });
            try {
                for (var run = 0; run < 5; run++) {
                    var busy = adopt(flags).expect(0);

                    assertThat(busy.out() + busy.err())
                            .containsOnlyOnce("warning: cannot reach")
                            .doesNotContain("the keys at " + down);
                }
            } finally {
                done.set(true);
            }
            load.get();
        }
    }
}
