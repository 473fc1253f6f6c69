package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Clock;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.observe.ExpectedOwner;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.simulation.TestHostAccess;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.HostPath;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;

class ClusterTest {
    private static final MemberId MEMBER = new MemberId(7);

    @TempDir private Path directory;

    @Test
    void progressDuringSlowObservationIsNotRollback() throws Exception {
        try (var cluster = (ManagedCluster) open()) {
            var spec = cluster.spec();
            var start = new Intent.Start(List.of(spec.hosts().getFirst().name()));
            var seen = cluster.state().appliedIndexes();

            assertThat(cluster.observe(Duration.ofSeconds(10)).hosts())
                    .allMatch(at -> at.exitCause().isEmpty());
            assertThat(cluster.preview(start, spec).steps()).isNotEmpty();
            assertThat(cluster.history(start, seen).appliedIndexes())
                    .isEqualTo(seen)
                    .isNotEqualTo(cluster.state().appliedIndexes());
        }
    }

    private Cluster open() throws IOException {
        var stateRoot = ManagerState.open(directory.resolve("home"));
        var spec =
                new LocalClusterSpec(TestPorts.of(directory), Set.of())
                        .create("c", 1, EtcdVersion.DEFAULT, directory.resolve("data"));
        var clock = InstantSource.system();
        try (var created =
                new ClusterRegistry(stateRoot, ClusterConnector.system(clock), new Random(1))
                        .prepare(spec, "", Optional.empty())) {
            created.state().writeAppliedIndexes(Map.of(MEMBER, 5L));
            var hosts = new ProgressingHost(created.state(), created.owner());
            return new ClusterConnector(
                            GrpcEtcd::new, _ -> hosts, FanOut.threads(1), Clock.of(clock))
                    .open(stateRoot, created.state());
        }
    }

    /// A host whose member has exited. Another process starts it during the observation and records
    /// its progress.
    private record ProgressingHost(StoredClusterState records, ExpectedOwner owner)
            implements TestHostAccess {
        @Override
        public HostFacts inspect(HostSpec host) throws IOException {
            long end = records.appliedIndexes().getOrDefault(MEMBER, 0L);
            records.writeAppliedIndexes(Map.of(MEMBER, end + 1));
            return new HostFacts(
                    new RecordReading.Present(joined()),
                    new HostFacts.MemberProcess.None(),
                    HostFacts.Data.PRESENT,
                    0,
                    List.of(),
                    MemberFailure.NONE,
                    OptionalLong.of(end),
                    Optional.empty(),
                    "",
                    false);
        }

        private MemberRecord joined() {
            return new MemberRecord(
                    owner.managerUid(),
                    "c",
                    owner.clusterUid(),
                    owner.incarnation(),
                    "c-1",
                    Optional.of(MEMBER),
                    Optional.empty(),
                    MemberRecord.State.JOINED,
                    Instant.EPOCH);
        }

        @Override
        public void writeRecord(HostSpec host, MemberRecord memberRecord) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void start(HostSpec host, LaunchSpec order) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void stop(HostSpec host, Duration timeout) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Optional<HostPath> quarantine(HostSpec host, String reason) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void installData(HostSpec host, Path preparedMember) {
            throw new UnsupportedOperationException();
        }
    }
}
