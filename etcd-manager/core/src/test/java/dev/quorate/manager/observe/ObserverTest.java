package dev.quorate.manager.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Deadline;
import dev.quorate.Problem;
import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.FakeEtcdServer;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.local.LocalHost;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.SshTarget;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/// Observes three local hosts, of which the first has a responding member.
@Timeout(value = 300, threadMode = ThreadMode.SEPARATE_THREAD)
class ObserverTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Duration LIFE = Duration.ofDays(1);
    private static final ExpectedOwner OWNER =
            new ExpectedOwner("manager-1", "uid-1", new Incarnation("c-1"));

    @TempDir private Path directory;
    private ClusterSpec spec;
    private LocalHost hosts;
    private FakeEtcdServer member;
    private GrpcEtcd etcd;
    private Observer observer;

    @BeforeEach
    void lookAtThreeHosts() throws Exception {
        spec =
                new LocalClusterSpec(TestPorts.of(directory), Set.of())
                        .create("c", 3, EtcdVersion.DEFAULT, directory.resolve("data"));
        hosts = new LocalHost(directory.resolve("home"), InstantSource.system());
        for (var host : spec.hosts()) {
            Files.createDirectories(host.localDataDir().resolve("member/wal"));
            hosts.writeRecord(host, joined(spec, host));
        }
        var pki =
                ClusterPki.create(
                        directory.resolve("pki"),
                        "c",
                        new ClusterPki.Validity(LIFE, LIFE),
                        Instant.now());
        var files =
                pki.issueMember(
                        "m", List.of(AlternativeName.parse("127.0.0.1")), LIFE, Instant.now());
        var own = pki.client(ClusterPki.OWN_CLIENT);
        member = FakeEtcdServer.at(spec.hosts(), 0, files, new byte[0]);
        etcd =
                new GrpcEtcd(
                        ClientCredentials.mutualTls(
                                own.trustedFile(), own.certificateFile(), own.keyFile()));
        observer =
                observer(
                        etcd,
                        hosts,
                        InstantSource.system(),
                        FanOut.threads(3),
                        (_, _) -> List.of());
        assertThat(observer.observe(spec, OWNER, DEADLINE).hosts()).allMatch(HostView::reachable);
    }

    @AfterEach
    void close() {
        etcd.close();
        member.close();
    }

    @Test
    void hungDiskNeitherBlocksObservationNorCountsAsLoss() throws Exception {
        try {
            for (var host : spec.hosts()) {
                hang(host);
                assertThat(hosts.inspect(host, Duration.ofMillis(50))).isEmpty();
            }
            var view = observer.observe(spec, OWNER, DEADLINE);
            expectNoLoss(view);
            assertThat(view.hosts()).allMatch(HostView::inspectionTimedOut);
            assertThat(
                            Deadline.after(Duration.ofSeconds(30))
                                    .await(() ->
                                            observer.observe(spec, OWNER, DEADLINE).hosts().stream()
                                                    .map(HostView::inspectionError)
                                                    .allMatch(
                                                            "the disk is not responding"::equals)))
                    .isTrue();
        } finally {
            for (var host : spec.hosts()) {
                Files.newOutputStream(log(host)).close();
            }
        }
    }

    @Test
    void idleServerIsInspectedEvery15SecondsAndInTheRoundInWhichItsMemberFails() throws Exception {
        HostSpec local = spec.hosts().getFirst();
        var server =
                new HostSpec(
                        local.name(),
                        local.address(),
                        local.zone(),
                        Optional.of(SshTarget.of(local.address())),
                        local.clientPort(),
                        local.peerPort(),
                        local.dataDir(),
                        false);
        ClusterSpec onServer = ((ManagedSpec) spec).withHosts(List.of(server));
        var second = new AtomicLong();
        var inspectedAt = new CopyOnWriteArrayList<Long>();
        InvocationHandler localAsServer =
                (_, method, _) -> {
                    assertThat(method.getName()).isEqualTo("inspect");
                    inspectedAt.add(second.get());
                    return Optional.of(hosts.inspect(local));
                };
        var servers =
                (Host)
                        Proxy.newProxyInstance(
                                Host.class.getClassLoader(),
                                new Class<?>[] {Host.class},
                                localAsServer);
        InstantSource clock = () -> Instant.ofEpochSecond(second.get());
        var daemon = observer(etcd, servers, clock, FanOut.threads(1), (_, _) -> List.of());
        for (; second.get() < 35; second.incrementAndGet()) {
            ClusterView idle = daemon.observe(onServer, OWNER, DEADLINE, Observer.Purpose.MONITOR);
            assertThat(idle.hosts().getFirst().answered()).isPresent();
        }

        member.close();
        ClusterView failed = daemon.observe(onServer, OWNER, DEADLINE, Observer.Purpose.MONITOR);

        assertThat(failed.hosts().getFirst().answered()).isEmpty();
        assertThat(inspectedAt).containsExactly(0L, 15L, 30L, 35L);
    }

    /// After a `chown`, etcd keeps serving from its open files.
    @Test
    void unreadableFilesAreNotDataLoss() throws Exception {
        for (var host : spec.hosts()) {
            makeUnreadable(beside(host, ".quorate.json"));
        }

        var view = observer.observe(spec, OWNER, DEADLINE);

        expectNoLoss(view);
        assertThat(view.hosts())
                .allSatisfy(at ->
                        assertThat(at.inspectionError())
                                .contains(at.spec().localDataDir().toString()));
    }

    /// A foreign etcd may use the ports of a spare host.
    @Test
    void ignoresMemberListOfForeignEtcdOnHostWithoutRecord() throws Exception {
        Files.delete(beside(spec.hosts().getFirst(), ".quorate.json"));
        for (var host : spec.hosts().subList(1, 3)) {
            hosts.writeRecord(host, joined(spec, host, 2));
        }

        var view = observer.observe(spec, OWNER, DEADLINE);

        assertThat(view.hosts().getFirst().foreignCluster())
                .contains(new ProbeResult.ForeignCluster(1, 2));
        assertThat(view.membership()).isEmpty();
    }

    /// The recorded member was replaced outside Quorate.
    @Test
    void identifiesMemberByMemberListAndLog() throws Exception {
        var host = spec.hosts().getLast();
        hosts.writeRecord(host, joined(spec, host, 9, 1));
        writeLog(host, 3, 1);

        var at = observer.observe(spec, OWNER, DEADLINE).hosts().getLast();

        assertThat(at.dataOwner().flatMap(DataOwner::id)).contains(new MemberId(3));
        assertThat(at.dataOwner().map(DataOwner::stage)).contains(DataOwner.Stage.STARTED);
    }

    /// Another cluster may have been bootstrapped in the directory.
    @Test
    void ignoresMemberIdInLogOfAnotherCluster() throws Exception {
        var host = spec.hosts().getLast();
        writeLog(host, 2, 77);

        var at = observer.observe(spec, OWNER, DEADLINE).hosts().getLast();

        assertThat(at.dataOwner().flatMap(DataOwner::id)).contains(new MemberId(3));
        assertThat(at.exitCause()).isEmpty();
    }

    /// A foreign etcd runs on a spare host.
    @Test
    void ignoresMemberListWhenMemberRecordsAreUnreadable() throws Exception {
        Files.delete(beside(spec.hosts().get(0), ".quorate.json"));
        Files.delete(beside(spec.hosts().get(1), ".quorate.json"));
        makeUnreadable(beside(spec.hosts().get(2), ".quorate.json"));
        var another =
                observer(
                        etcd,
                        hosts,
                        InstantSource.system(),
                        FanOut.threads(3),
                        (_, _) -> List.of());

        var view = another.observe(spec, OWNER, DEADLINE);

        assertThat(view.hosts().getFirst().probe()).isInstanceOf(ProbeResult.NoResponse.class);
        assertThat(view.membership()).isEmpty();
    }

    @Test
    void retriesEachCallThatTimesOutOnceUnlessALoopObserves() throws Exception {
        var once = observeWithTimeouts(1, true);
        assertThat(once.members().getFirst().state()).isEqualTo(State.HEALTHY);
        assertThat(
                        observeWithTimeouts(2, true)
                                .hosts()
                                .getFirst()
                                .probeError()
                                .orElseThrow()
                                .text())
                .contains(new Problem("timed out").text());
        assertThat(observeWithTimeouts(1, false).answers()).isEmpty();
    }

    /// Leaves no time for the first attempts of each call to the responding member.
    private ClusterView observeWithTimeouts(int count, boolean retry) throws Exception {
        var attempts = new ConcurrentHashMap<String, Integer>();
        var late =
                (Etcd)
                        Proxy.newProxyInstance(
                                Etcd.class.getClassLoader(),
                                new Class<?>[] {Etcd.class},
                                (_, method, arguments) -> {
                                    if (method.getName().equals("machineOverloaded")) {
                                        return false;
                                    }
                                    var attempt =
                                            attempts.merge(
                                                    method.getName() + arguments[0],
                                                    1,
                                                    Integer::sum);
                                    arguments[arguments.length - 1] =
                                            attempt <= count ? Duration.ofNanos(1) : DEADLINE;
                                    try {
                                        return method.invoke(etcd, arguments);
                                    } catch (InvocationTargetException failed) {
                                        throw failed.getCause();
                                    }
                                });
        return new Observer(
                        new Probes(late, retry ? DEADLINE : Duration.ZERO),
                        hosts,
                        InstantSource.system(),
                        FanOut.threads(3),
                        (_, _) -> List.of(),
                        Optional::empty,
                        UnaryOperator.identity())
                .observe(spec, OWNER, DEADLINE);
    }

    private static void expectNoLoss(ClusterView view) {
        assertThat(view.hosts()).noneMatch(HostView::reachable).allMatch(HostView::unreadable);
        assertThat(view.members())
                .extracting(MemberView::state)
                .containsExactly(State.HEALTHY, State.UNRESPONSIVE, State.UNRESPONSIVE);
    }

    private static MemberRecord joined(ClusterSpec spec, HostSpec host) {
        return joined(spec, host, 1);
    }

    private static MemberRecord joined(ClusterSpec spec, HostSpec host, long clusterId) {
        return joined(spec, host, spec.hosts().indexOf(host) + 1, clusterId);
    }

    private static MemberRecord joined(
            ClusterSpec spec, HostSpec host, long member, long clusterId) {
        return new MemberRecord(
                OWNER.managerUid(),
                spec.name(),
                OWNER.clusterUid(),
                new Incarnation("c-1"),
                host.name(),
                Optional.of(new MemberId(member)),
                Optional.of(clusterId),
                MemberRecord.State.JOINED,
                Instant.now());
    }

    /// Writes the start of an etcd WAL: a frame of ten bytes with six bytes of padding.
    private static void writeLog(HostSpec host, int member, int clusterId) throws IOException {
        var frame = ByteBuffer.allocate(32).order(ByteOrder.LITTLE_ENDIAN);
        frame.putLong(0x86L << 56 | 10);
        frame.put(new byte[] {0x08, 1, 0x10, 0, 0x1a, 4, 0x08, (byte) member, 0x10});
        frame.put((byte) clusterId);
        Files.write(
                host.localDataDir().resolve("member/wal/0000000000000000-0000000000000000.wal"),
                frame.array());
    }

    /// Simulates a failed disk. Opening a pipe without a writer blocks.
    private static void hang(HostSpec host) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder("mkfifo", log(host).toString()).start().waitFor()).isZero();
    }

    private static Path log(HostSpec host) {
        return beside(host, ".log");
    }

    private static Path beside(HostSpec host, String ending) {
        return host.localDataDir().resolveSibling(host.localDataDir().getFileName() + ending);
    }

    /// Makes a file unreadable even for root, by linking to a file whose first page is unmapped.
    private static void makeUnreadable(Path file) throws IOException {
        Files.delete(file);
        Files.createSymbolicLink(file, Path.of("/proc/self/mem"));
    }

    private static Observer observer(
            Etcd etcd, Host hosts, InstantSource clock, FanOut fanOut, ExpectedFlags expected) {
        return new Observer(
                new Probes(etcd, Duration.ZERO),
                hosts,
                clock,
                fanOut,
                expected,
                Optional::empty,
                UnaryOperator.identity());
    }
}
