package dev.quorate.backup.capture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/// Tests which members' responses raise a new snapshot to level `hashkv`.
class SnapshotHashCheckTest {
    private static final Endpoint SOURCE = new Endpoint("10.0.0.1", 1);
    private static final Endpoint OTHER = new Endpoint("10.0.0.2", 2);

    private final SmallEtcd data = new SmallEtcd(new Random(1));
    @TempDir private Path root;
    private Path file;

    @BeforeEach
    void take() throws IOException {
        for (int i = 0; i < 5; i++) {
            data.write(Instant.EPOCH, "value-" + i);
        }
        file = Files.write(root.resolve("snapshot.db"), data.snapshot());
    }

    private static MemberId id(Endpoint member) {
        return new MemberId(member.port());
    }

    /// Returns a client whose members all have the same data, but only some respond.
    private Etcd members(Set<Endpoint> answering) {
        return (Etcd)
                Proxy.newProxyInstance(
                        Etcd.class.getClassLoader(),
                        new Class<?>[] {Etcd.class},
                        (_, method, arguments) -> {
                            var member = (Endpoint) arguments[0];
                            if (!answering.contains(member)) {
                                throw new EtcdException(
                                        EtcdException.Kind.DEADLINE, member + " does not answer");
                            }
                            return switch (method.getName()) {
                                case "members" -> new MemberList(1, id(member), 1, true, List.of());
                                case "hash" -> hash(member);
                                default ->
                                        throw new AssertionError(
                                                "unexpected call: " + method.getName());
                            };
                        });
    }

    private MemberHash hash(Endpoint member) {
        var hash = data.hash(data.revision(), data.compactRevision()).value();
        return new MemberHash(id(member), data.revision(), data.compactRevision(), hash);
    }

    private Optional<Sampled> evidence(List<Endpoint> members, Set<Endpoint> answering)
            throws Exception {
        return compare(members, answering).evidence();
    }

    private SnapshotHashCheck.Compared compare(List<Endpoint> members, Set<Endpoint> answering)
            throws Exception {
        try (var snapshot = SnapshotFile.open(file)) {
            var intact = (SnapshotVerdict.Intact) snapshot.verify(TrailerRule.REQUIRED);
            var responses =
                    new SnapshotHashCheck(members(answering), InstantSource.system())
                            .ask(members, snapshot.revision());
            return SnapshotHashCheck.compare(snapshot, intact.report(), id(SOURCE), responses);
        }
    }

    @Test
    void anotherHashOfAnUnknownVersionIsNeitherEvidenceNorAMismatch() throws Exception {
        assertThat(compareWithOtherData("3.7.0").mismatches()).hasSize(2);
        assertThat(compareWithOtherData("3.99.0"))
                .isEqualTo(new SnapshotHashCheck.Compared(Optional.empty(), List.of(), List.of()));
    }

    private SnapshotHashCheck.Compared compareWithOtherData(String version) throws Exception {
        var other = new SmallEtcd(new Random(1));
        for (int i = 0; i < 5; i++) {
            other.write(Instant.EPOCH, "other-" + i);
        }
        Files.write(
                file,
                other.snapshot(
                        SnapshotBuilder.empty()
                                .record("meta", "storageVersion", SnapshotBuilder.utf8(version))));
        return compare(List.of(SOURCE, OTHER), Set.of(SOURCE, OTHER));
    }

    @Test
    void sourceMemberCannotConfirmItsOwnSnapshot() throws Exception {
        var both = List.of(SOURCE, OTHER);

        assertThat(evidence(both, Set.of(SOURCE))).isEmpty();
        assertThat(evidence(both, Set.of(OTHER))).isPresent();
        assertThat(evidence(both, Set.of(SOURCE, OTHER)))
                .get()
                .extracting(Sampled::members)
                .isEqualTo(List.of(id(SOURCE), id(OTHER)));
        assertThat(evidence(List.of(SOURCE), Set.of(SOURCE))).isPresent();
    }
}
