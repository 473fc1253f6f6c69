package dev.quorate.restore.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.Clock;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotState;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.plan.model.RemediationState.Maintenance;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

class RestoreVerifierTest {
    private static final ClusterId SOURCE = ClusterId.parse("00000000000000c1");
    private static final long KEYS = 10;
    private static final String OLD = "3.4.23";

    @TempDir private Path root;

    /// Fake members that can hash only their latest revision. A lease has expired since they
    /// started at revision 40.
    ///
    /// @param hashes one per host
    /// @param asked holds back every hash until all members have been asked
    private record Moved(List<HostSpec> hosts, List<Integer> hashes, CountDownLatch asked)
            implements Etcd {
        private static final long CLUSTER = 0xc2;
        private static final long TERM = 2;
        private static final long REVISION = 41;
        private static final MemberId LEADER = new MemberId(1);

        private int index(Endpoint endpoint) {
            return hosts.stream()
                    .map(host -> Endpoint.of(URI.create(host.clientUrl())))
                    .toList()
                    .indexOf(endpoint);
        }

        private MemberId id(Endpoint endpoint) {
            return new MemberId(index(endpoint) + 1L);
        }

        @Override
        public void maintain(Endpoint endpoint, Maintenance request, Duration deadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public EndpointProbe probe(Endpoint endpoint, Duration deadline) {
            var status =
                    new EndpointProbe.Status(
                            CLUSTER,
                            id(endpoint),
                            Optional.of(LEADER),
                            false,
                            TERM,
                            REVISION,
                            REVISION,
                            REVISION,
                            OLD,
                            "",
                            4096,
                            4096,
                            List.of());
            return new EndpointProbe(Optional.of(status), true, true, List.of(), "");
        }

        @Override
        public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline) {
            var members =
                    IntStream.range(0, hosts.size())
                            .mapToObj(i ->
                                    new EtcdMember(
                                            new MemberId(i + 1L),
                                            "again-" + (i + 1),
                                            List.of(hosts.get(i).peerUrl()),
                                            List.of(hosts.get(i).clientUrl()),
                                            false));
            return new MemberList(CLUSTER, id(endpoint), TERM, barrier, members.toList());
        }

        @Override
        public MemberHash hash(Endpoint endpoint, long revision, Duration deadline)
                throws EtcdException, InterruptedException {
            asked.countDown();
            assertThat(asked.await(1, TimeUnit.MINUTES)).as("concurrent HashKV requests").isTrue();
            if (revision != 0 && revision != REVISION) {
                throw new EtcdException(EtcdException.Kind.OUT_OF_RANGE, "compacted");
            }
            return new MemberHash(
                    id(endpoint), REVISION, REVISION - 1, hashes.get(index(endpoint)));
        }

        @Override
        public ChangeOutcome change(Endpoint endpoint, MembershipChange change, Duration deadline) {
            throw new AssertionError("unexpected membership change");
        }

        @Override
        public long snapshot(Endpoint endpoint, OutputStream sink, Duration idleDeadline) {
            throw new AssertionError("unexpected snapshot request");
        }

        @Override
        public void close() {}
    }

    private RebuildResult rebuilt(long compactRevision) {
        return new RebuildResult(
                root.resolve("db"), 40, -1, 42, report(40, compactRevision), 0, List.of());
    }

    private static SnapshotReport report(long revision, long compactRevision) {
        var state =
                new SnapshotState(
                        1, 1, null, null, -1, -1, null, null, false, 1, List.of(), List.of(),
                        List.of(), 0);
        return new SnapshotReport(
                4096,
                4064,
                4096,
                true,
                "0".repeat(64),
                "0".repeat(64),
                0,
                revision,
                compactRevision,
                10,
                20,
                KEYS,
                0,
                42,
                42,
                42,
                state,
                List.of());
    }

    private Cluster prepare(EtcdVersion version, int members) throws IOException {
        var spec =
                new LocalClusterSpec(
                                (_, _) ->
                                        IntStream.range(0, members)
                                                .mapToObj(i -> new PortPair(20_000 + i, 21_000 + i))
                                                .toList(),
                                Set.of())
                        .create("again", members, version, root.resolve("data"));
        return new ClusterRegistry(
                        stateRoot(), ClusterConnector.system(InstantSource.system()), new Random(1))
                .prepare(spec, "dev/x@40", Optional.empty());
    }

    private ManagerState stateRoot() throws IOException {
        return ManagerState.open(root.resolve("home"));
    }

    private static void expectRefusal(ErrorCode code, RestoreVerifier prover, Cluster cluster) {
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> prover.verify(cluster))
                .satisfies(refusal -> assertThat(refusal.code()).isEqualTo(code));
    }

    /// A timeout says nothing about the data, so the error must not suggest destroying the cluster.
    @Test
    void reportsTimeoutRatherThanMismatchWhenClusterIsUnreachable() throws Exception {
        try (var cluster = prepare(EtcdVersion.DEFAULT, 1)) {
            expectRefusal(
                    ErrorCode.ETCD_TIMEOUT, new RestoreVerifier(SOURCE, rebuilt(-1)), cluster);
        }
    }

    private Cluster serving(List<Integer> hashes) throws Exception {
        return serving(EtcdVersion.parse(OLD), hashes);
    }

    private Cluster serving(EtcdVersion version, List<Integer> hashes) throws Exception {
        try (var prepared = (ManagedCluster) prepare(version, hashes.size())) {
            // An etcd on a host without a member record is not taken for the cluster.
            var owner = prepared.owner();
            var hosts = prepared.spec().hosts();
            for (var host : hosts) {
                prepared.hosts()
                        .writeRecord(
                                host,
                                new MemberRecord(
                                        owner.managerUid(),
                                        "again",
                                        owner.clusterUid(),
                                        owner.incarnation(),
                                        "again-" + (hosts.indexOf(host) + 1),
                                        Optional.empty(),
                                        Optional.empty(),
                                        MemberRecord.State.PLACED,
                                        Instant.EPOCH));
            }
            return new ClusterConnector(
                            _ -> new Moved(hosts, hashes, new CountDownLatch(hosts.size())),
                            _ -> prepared.hosts(),
                            FanOut.threads(1),
                            Clock.of(InstantSource.system()))
                    .open(stateRoot(), stateRoot().cluster("again").orElseThrow());
        }
    }

    @Test
    void comparesMembersWithEachOtherAfterACompaction() throws Exception {
        var hashes = new ArrayList<>(List.of(99, 99, 99));
        var verifier = new RestoreVerifier(SOURCE, rebuilt(-1), (_, _, _) -> KEYS);
        try (var cluster = serving(hashes)) {
            assertThat(verifier.verify(cluster).revision()).isEqualTo(41);

            hashes.set(2, 98);

            expectRefusal(ErrorCode.VERIFICATION_FAILED, verifier, cluster);
        }
    }

    @ParameterizedTest
    @CsvSource({"3.7.3, false", "3.99.0, true"})
    void anotherHashFailsOnlyAKnownVersion(String version, boolean keysDecide) throws Exception {
        var file = new RebuildResult(root.resolve("db"), 41, -1, 42, report(41, 40), 0, List.of());
        var same =
                new RestoreVerifier(SOURCE, file, (_, _, _) -> KEYS, (_, _, _) -> Optional.empty());
        var other =
                new RestoreVerifier(
                        SOURCE,
                        file,
                        (_, _, _) -> KEYS,
                        (_, _, _) -> Optional.of(new Problem("they differ")));
        try (var cluster = serving(EtcdVersion.reported(version).orElseThrow(), List.of(99))) {
            expectRefusal(ErrorCode.VERIFICATION_FAILED, other, cluster);
            if (keysDecide) {
                assertThat(same.verify(cluster).revision()).isEqualTo(41);
            } else {
                expectRefusal(ErrorCode.VERIFICATION_FAILED, same, cluster);
            }
        }
    }

    @Test
    void comparesEveryKeyWhenLeaseExpiredBeforeFirstHash() throws Exception {
        try (var cluster = serving(List.of(99))) {
            var same =
                    new RestoreVerifier(
                            SOURCE, rebuilt(40), (_, _, _) -> KEYS, (_, _, _) -> Optional.empty());
            var other =
                    new RestoreVerifier(
                            SOURCE,
                            rebuilt(40),
                            (_, _, _) -> KEYS,
                            (_, _, _) -> Optional.of(new Problem("they differ")));

            assertThat(same.verify(cluster).revision()).isEqualTo(40);
            expectRefusal(ErrorCode.VERIFICATION_FAILED, other, cluster);
        }
    }
}
