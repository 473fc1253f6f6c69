package dev.quorate.restore.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotState;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.manager.control.Clock;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberList.EtcdMember;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

class RestoreVerifierTest {
    private static final String SOURCE = "00000000000000c1";
    private static final long KEYS = 10;
    private static final String OLD = "3.4.23";

    @TempDir private Path root;

    /// A single fake member that can hash only its latest revision. A lease has expired since it
    /// started at revision 40.
    private record Moved(HostSpec host) implements Etcd {
        private static final long CLUSTER = 0xc2;
        private static final long TERM = 2;
        private static final long REVISION = 41;
        private static final MemberId MEMBER = new MemberId(7);

        @Override
        public void maintain(Endpoint endpoint, Maintenance request, Duration deadline) {
            throw new UnsupportedOperationException();
        }

        @Override
        public EndpointProbe probe(Endpoint endpoint, Duration deadline) {
            var status =
                    new EndpointProbe.Status(
                            CLUSTER,
                            MEMBER,
                            Optional.of(MEMBER),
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
            var member =
                    new EtcdMember(
                            MEMBER,
                            "again-1",
                            List.of(host.peerUrl()),
                            List.of(host.clientUrl()),
                            false);
            return new MemberList(CLUSTER, MEMBER, TERM, barrier, List.of(member));
        }

        @Override
        public MemberHash hash(Endpoint endpoint, long revision, Duration deadline) {
            assertThat(revision).isZero();
            return new MemberHash(MEMBER, REVISION, REVISION - 1, 99);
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
                root.resolve("db"), 40, -1, 42, report(compactRevision), 0, List.of());
    }

    private static SnapshotReport report(long compactRevision) {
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
                40,
                compactRevision,
                10,
                20,
                KEYS,
                42,
                42,
                state,
                List.of());
    }

    private Cluster prepare(EtcdVersion version) throws IOException {
        var spec =
                new LocalClusterSpec((_, _) -> List.of(new PortPair(20_000, 21_000)), Set.of())
                        .create("again", 1, version, root.resolve("data"));
        return new ClusterRegistry(stateRoot(), InstantSource.system(), new Random(1))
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
        try (var cluster = prepare(EtcdVersion.DEFAULT)) {
            expectRefusal(
                    ErrorCode.ETCD_TIMEOUT, new RestoreVerifier(SOURCE, rebuilt(-1)), cluster);
        }
    }

    @Test
    void comparesEveryKeyWhenLeaseExpiredBeforeFirstHash() throws Exception {
        Cluster.ClusterPorts outside;
        try (var prepared = prepare(EtcdVersion.parse(OLD))) {
            // An etcd on a host without an identity record is not taken for the cluster.
            var owner = prepared.owner();
            prepared.hosts()
                    .writeRecord(
                            prepared.spec().hosts().getFirst(),
                            new IdentityRecord(
                                    owner.managerUid(),
                                    "again",
                                    owner.clusterUid(),
                                    owner.incarnation(),
                                    "again-1",
                                    Optional.empty(),
                                    Optional.empty(),
                                    IdentityRecord.State.PLACED,
                                    Instant.EPOCH));
            outside =
                    new Cluster.ClusterPorts(
                            new Moved(prepared.spec().hosts().getFirst()),
                            prepared.hosts(),
                            FanOut.threads(1),
                            Clock.of(InstantSource.system()));
        }
        try (var cluster =
                Cluster.open(stateRoot(), stateRoot().cluster("again").orElseThrow(), outside)) {
            var same =
                    new RestoreVerifier(
                            SOURCE, rebuilt(40), (_, _, _) -> KEYS, (_, _, _) -> Optional.empty());
            var other =
                    new RestoreVerifier(
                            SOURCE,
                            rebuilt(40),
                            (_, _, _) -> KEYS,
                            (_, _, _) -> Optional.of("they differ"));

            assertThat(same.verify(cluster).revision()).isEqualTo(40);
            expectRefusal(ErrorCode.VERIFICATION_FAILED, other, cluster);
        }
    }
}
