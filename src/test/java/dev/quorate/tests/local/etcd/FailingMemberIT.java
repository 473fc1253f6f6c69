package dev.quorate.tests.local.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.Etcd.Refusal;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.EtcdProcesses;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Tests the etcd client against frozen, dead, restarted and untrusted members.
class FailingMemberIT {
    private static final Duration DEADLINE = Duration.ofSeconds(3);
    private static final Duration THREAD_EXIT_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration DAY = Duration.ofDays(1);

    /// Targets a nonexistent member, so it has no effect even if it is applied late.
    private static final MembershipChange HARMLESS =
            new MembershipChange.MoveLeader(new MemberId(1));

    @TempDir private static Path root;
    private static EtcdProcesses cluster;

    private EtcdProcess member;
    private GrpcEtcd etcd;

    @BeforeAll
    static void start() throws IOException {
        cluster = EtcdProcesses.start(EtcdTestBinaries.of("3.6.18"), root, 3);
    }

    @AfterAll
    static void end() {
        cluster.close();
    }

    @BeforeEach
    void connect() {
        member = cluster.member(3);
        etcd = new GrpcEtcd(cluster.tls());
    }

    @AfterEach
    void heal() throws Exception {
        etcd.close();
        for (var each : cluster.members()) {
            if (each.isRunning()) {
                each.thaw();
            } else {
                each.start();
            }
        }
        cluster.awaitReady();
    }

    @Test
    void probeOfFrozenMemberTimesOutOnce() throws Exception {
        assertThat(etcd.probe(member.endpoint(), DEADLINE).problem()).isEmpty();
        member.freeze();

        var probe = etcd.probe(member.endpoint(), DEADLINE);

        assertThat(probe.status()).isEmpty();
        assertThat(probe.linearizable()).isFalse();
        assertThat(probe.serializable()).isFalse();
        assertThat(probe.problem()).isEqualTo(member.endpoint() + ": status timed out after 3s");
    }

    @Test
    void probingFrozenMemberLeaksNoSockets() throws Exception {
        member.freeze();
        etcd.probe(member.endpoint(), DEADLINE);
        var before = sockets();

        for (var round = 0; round < 10; round++) {
            etcd.probe(member.endpoint(), Duration.ofMillis(50));
        }

        assertThat(sockets()).isLessThanOrEqualTo(before);
    }

    @Test
    void changeSentToFrozenMemberHasUnknownOutcome() throws Exception {
        etcd.probe(member.endpoint(), DEADLINE);
        member.freeze();

        assertThat(etcd.change(member.endpoint(), HARMLESS, Duration.ofSeconds(1)))
                .isInstanceOf(ChangeOutcome.Unknown.class);
    }

    @Test
    void changeWithoutConnectionIsReportedAsNotSent() throws Exception {
        member.freeze();

        assertThat(etcd.change(member.endpoint(), HARMLESS, Duration.ofSeconds(1)))
                .isInstanceOfSatisfying(ChangeOutcome.Refused.class, FailingMemberIT::isNotSent);
    }

    @Test
    void deadMemberIsUnreachable() throws Exception {
        member.kill();

        assertThat(etcd.probe(member.endpoint(), DEADLINE).problem())
                .startsWith("cannot reach " + member.endpoint() + ": Connection refused");
        assertKind(
                EtcdException.Kind.UNREACHABLE,
                () -> etcd.members(member.endpoint(), true, DEADLINE));
        assertThat(etcd.change(member.endpoint(), HARMLESS, DEADLINE))
                .isInstanceOfSatisfying(ChangeOutcome.Refused.class, FailingMemberIT::isNotSent);
    }

    @Test
    void nextProbeSeesRestartedMember() throws Exception {
        member.kill();
        for (var round = 0; round < 5; round++) {
            assertThat(etcd.probe(member.endpoint(), DEADLINE).status()).isEmpty();
        }
        member.start();
        // Waits with a different client, so that the client under test has not reconnected yet.
        cluster.awaitReady();

        assertThat(etcd.probe(member.endpoint(), DEADLINE).problem()).isEmpty();
    }

    @Test
    void onlyLinearizableCallsFailWithoutQuorum() throws Exception {
        cluster.member(1).freeze();
        cluster.member(2).freeze();

        var unconfirmed = etcd.members(member.endpoint(), false, DEADLINE);

        assertThat(unconfirmed.members()).hasSize(3);
        assertThat(unconfirmed.confirmed()).isFalse();
        assertKind(
                EtcdException.Kind.DEADLINE, () -> etcd.members(member.endpoint(), true, DEADLINE));
        var probe = etcd.probe(member.endpoint(), DEADLINE);
        assertThat(probe.status()).isPresent();
        assertThat(probe.serializable()).isTrue();
        assertThat(probe.linearizable()).isFalse();
    }

    @Test
    void rejectsServerCertificateFromUnknownCa() throws Exception {
        var own = cluster.tls();
        var foreign = foreignTls("another");
        var distrusting =
                ClientCredentials.mutualTls(
                        foreign.caFile().orElseThrow(),
                        own.client().orElseThrow().certFile(),
                        own.client().orElseThrow().keyFile());

        try (var mistaken = new GrpcEtcd(distrusting)) {
            assertThat(mistaken.probe(member.endpoint(), DEADLINE).problem())
                    .contains("certificate signed by unknown authority");
            assertKind(
                    EtcdException.Kind.UNTRUSTED,
                    () -> mistaken.members(member.endpoint(), true, DEADLINE));
        }
    }

    @Test
    void reportsRejectedClientCertificateAsUntrusted() throws Exception {
        var foreign = foreignTls("foreign");
        var unknown =
                ClientCredentials.mutualTls(
                        cluster.tls().caFile().orElseThrow(),
                        foreign.client().orElseThrow().certFile(),
                        foreign.client().orElseThrow().keyFile());

        try (var mistaken = new GrpcEtcd(unknown)) {
            assertKind(
                    EtcdException.Kind.UNTRUSTED,
                    () -> mistaken.members(member.endpoint(), true, DEADLINE));
        }
    }

    /// Runs in its own JVM, because all clients of a JVM share one thread.
    @Test
    void closeStopsAllThreads() throws Exception {
        var client = cluster.tls().client().orElseThrow();
        var process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-cp",
                                System.getProperty("java.class.path"),
                                Closing.class.getName(),
                                cluster.tls().caFile().orElseThrow().toString(),
                                client.certFile().toString(),
                                client.keyFile().toString(),
                                Integer.toString(member.endpoint().port()),
                                Integer.toString(TestPorts.free()))
                        .redirectErrorStream(true)
                        .start();

        try (var output = process.inputReader()) {
            var printed = output.readAllAsString();
            assertThat(process.waitFor()).as(printed).isZero();
        }
    }

    static final class Closing {
        private Closing() {}

        /// @param args the CA, certificate and key files, a member's port, and an unused port
        static void main(String[] args) throws Exception {
            var tls =
                    ClientCredentials.mutualTls(
                            Path.of(args[0]), Path.of(args[1]), Path.of(args[2]));
            var member = new Endpoint("127.0.0.1", Integer.parseInt(args[3]));
            var before = Thread.getAllStackTraces().keySet();
            var etcd = new GrpcEtcd(tls);
            assertThat(etcd.probe(member, THREAD_EXIT_TIMEOUT).problem()).isEmpty();
            etcd.probe(new Endpoint("127.0.0.1", Integer.parseInt(args[4])), DEADLINE);
            assertThat(connectionThreads()).hasSize(1);

            etcd.close();

            // The event loop has stopped, but its thread may still be exiting.
            await().atMost(THREAD_EXIT_TIMEOUT)
                    .pollInSameThread()
                    .untilAsserted(() ->
                            assertThat(Thread.getAllStackTraces().keySet())
                                    .filteredOn(thread -> !before.contains(thread))
                                    .filteredOn(
                                            Predicate.not(
                                                    FailingMemberIT::belongsToTheVirtualMachine))
                                    .isEmpty());
            assertThatThrownBy(() -> etcd.probe(member, DEADLINE))
                    .isInstanceOf(IllegalStateException.class);
        }
    }

    private static Set<String> connectionThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith("etcd-connections"))
                .collect(Collectors.toSet());
    }

    /// Matches JVM threads, such as the carriers and timers of virtual threads.
    private static boolean belongsToTheVirtualMachine(Thread thread) {
        return thread.isDaemon()
                && List.of("ForkJoinPool-", "VirtualThread-", "Common-Cleaner", "process reaper")
                        .stream()
                        .anyMatch(thread.getName()::startsWith);
    }

    private static void isNotSent(ChangeOutcome.Refused refused) {
        assertThat(refused.kind()).isEqualTo(Refusal.NOT_SENT);
    }

    private static void assertKind(EtcdException.Kind expected, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        EtcdException.class, e -> assertThat(e.kind()).isEqualTo(expected));
    }

    private static ClientCredentials foreignTls(String name) throws IOException {
        var pki =
                ClusterPki.create(
                        root.resolve(name), name, new ClusterPki.Validity(DAY, DAY), Instant.now());
        return EtcdProcesses.tls(pki.client(ClusterPki.OWN_CLIENT));
    }

    private static long sockets() throws IOException {
        try (var descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors.filter(FailingMemberIT::isSocket).count();
        }
    }

    private static boolean isSocket(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString().startsWith("socket:");
        } catch (IOException e) {
            // Closed since it was listed.
            return false;
        }
    }
}
