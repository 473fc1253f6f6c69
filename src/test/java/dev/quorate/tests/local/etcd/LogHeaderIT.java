package dev.quorate.tests.local.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.observe.Probes;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Checks [LogHeader] against each supported minor version, because etcd does not document this use
/// of its log.
class LogHeaderIT {
    private static final Duration DEADLINE = Duration.ofMinutes(1);

    @TempDir private Path directory;

    /// The full tier runs every version: a release must not accept one that is untested.
    static List<String> versions() {
        return TestTier.current().isThorough()
                ? EtcdTestBinaries.SUPPORTED
                : EtcdTestBinaries.VERSIONS;
    }

    @Test
    void acceptsExactlyTheTestedVersions() {
        assertThat(EtcdTestBinaries.SUPPORTED)
                .map(version -> EtcdVersion.parse(version).line())
                .isEqualTo(EtcdVersion.knownLines());
    }

    @ParameterizedTest
    @MethodSource("versions")
    void equalsTheStartOfAJoinedMembersLogAndJoinsDespiteBootstrapFlags(String version)
            throws Exception {
        try (var cluster =
                        UnmanagedEtcd.start(version, directory, 1, UnmanagedEtcd.Transport.PLAIN);
                var etcd = new GrpcEtcd(cluster.credentials())) {
            cluster.etcdctl("put", "config", "kept");
            EtcdProcess first = cluster.member(1);
            EtcdProcess joined = cluster.addMember();
            EndpointProbe.Status status =
                    etcd.probe(joined.endpoint(), DEADLINE).status().orElseThrow();
            byte[] header = new LogHeader(status.member(), status.clusterId()).bytes();
            try (var log = Files.newInputStream(segment(joined))) {
                assertThat(log.readNBytes(header.length)).isEqualTo(header);
            }
            assertThat(segment(joined)).hasSize(LogHeader.SEGMENT_BYTES);

            var third = new EtcdProcess("m3", cluster.programs().etcd(), directory, List.of());
            MemberId learner =
                    change(etcd, first, new Etcd.MembershipChange.AddLearner(third.peerUrl()));
            Files.createDirectories(
                    segment(third).resolveSibling(""), DurableFiles.OWNER_DIRECTORY);
            try (var log = new RandomAccessFile(segment(third).toFile(), "rw")) {
                log.write(new LogHeader(learner, status.clusterId()).bytes());
                log.setLength(LogHeader.SEGMENT_BYTES);
            }
            // These are the flags of kubeadm's first node.
            List<String> bootstrap =
                    List.of(
                            "--initial-cluster=m3=" + third.peerUrl(),
                            "--initial-cluster-state=new");
            try {
                third.start(bootstrap);
                change(etcd, first, new Etcd.MembershipChange.Promote(learner));
                await().atMost(DEADLINE)
                        .until(() -> etcd.probe(third.endpoint(), Probes.BRIEF).linearizable());
                third.kill();
                third.start(bootstrap);
                await().atMost(DEADLINE)
                        .until(() -> etcd.probe(third.endpoint(), Probes.BRIEF).linearizable());

                assertThat(etcd.members(third.endpoint(), true, DEADLINE).members()).hasSize(3);
                MemberHash hash = etcd.hash(third.endpoint(), 2, DEADLINE);
                assertThat(hash.member()).isEqualTo(learner);
                assertThat(hash.hash()).isEqualTo(etcd.hash(first.endpoint(), 2, DEADLINE).hash());
            } finally {
                third.kill();
            }
        }
    }

    private static Path segment(EtcdProcess member) {
        return member.dataDirectory().resolve("member/wal").resolve(LogHeader.SEGMENT);
    }

    private static MemberId change(Etcd etcd, EtcdProcess through, Etcd.MembershipChange change) {
        var outcome =
                await().atMost(DEADLINE)
                        .until(
                                () -> etcd.change(through.endpoint(), change, DEADLINE),
                                Etcd.ChangeOutcome.Done.class::isInstance);
        return ((Etcd.ChangeOutcome.Done) outcome).member();
    }
}
