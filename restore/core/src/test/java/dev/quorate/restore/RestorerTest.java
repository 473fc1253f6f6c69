package dev.quorate.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.io.Sha256;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RestoredUsers;
import dev.quorate.restore.plan.TestRepository;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RestoreRepository;
import dev.quorate.restore.rebuild.RevisionBump;
import dev.quorate.restore.verify.RestoreVerifier;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/// Tests restores that fail before any member starts.
class RestorerTest {
    private static final InstantSource CLOCK = InstantSource.system();

    @TempDir private Path root;
    private TestRepository shelf;
    private ManagedCluster cluster;
    private final List<String> forgotten = new ArrayList<>();

    /// A fake restore tool that only records cleanups.
    private record Forgetting(List<String> forgotten) implements RestoredData {
        @Override
        public Path prepare(String member, NewCluster formed, Path near) {
            throw new AssertionError("must not be called for " + member);
        }

        @Override
        public void delete(String member, Path near) {
            forgotten.add(member);
        }
    }

    @BeforeEach
    void prepare() throws IOException {
        shelf = new TestRepository(root);
        var spec =
                new LocalClusterSpec((_, _) -> List.of(new PortPair(20_000, 21_000)), Set.of())
                        .create("again", 1, EtcdVersion.DEFAULT, root.resolve("data"));
        cluster =
                new ClusterRegistry(
                                ManagerState.open(root.resolve("home")),
                                ClusterConnector.system(CLOCK),
                                new Random(1))
                        .prepare(spec, "dev/x@40", Optional.empty());
    }

    @AfterEach
    void close() {
        cluster.close();
        shelf.close();
    }

    private static RestorePlan plan(RestoreTarget target, Backup base) {
        var choice =
                new RestorePoint(
                        target,
                        new RestoreChain(base, 50, List.of()),
                        Optional.empty(),
                        new RestorePoint.DataLoss(50, Optional.of(0L), false, List.of()),
                        RestoredUsers.UNCHANGED,
                        List.of(),
                        List.of());
        return new RestorePlan(
                choice, new RebuildOptions(RevisionBump.disabled(), false, EtcdVersion.DEFAULT));
    }

    private static RestoreTarget.Time minutesAgo() {
        return new RestoreTarget.Time(TestRepository.received(50), "now-15m");
    }

    private void expectNoRoom() throws IOException {
        expectRefusal(
                ErrorCode.SCRATCH_SPACE, plan(new RestoreTarget.Latest(), shelf.tooLarge(50)));
    }

    /// The fixture stores a manifest without its data.
    private void expectDamaged(RestoreTarget target) throws IOException {
        expectRefusal(ErrorCode.BACKUP_DAMAGED, plan(target, shelf.base(50)));
    }

    private void expectRefusal(ErrorCode code, RestorePlan plan) throws IOException {
        var tools = new Restorer.Tools((_, _) -> new Forgetting(forgotten), RestoreVerifier::new);
        var restorer = new Restorer(archive(), plan, CLOCK, tools);
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        restorer.run(
                                cluster,
                                binaries(),
                                "restore run",
                                "ann",
                                Duration.ofMinutes(1),
                                OperationListener.none(),
                                TransferListener.none()))
                .satisfies(refusal -> assertThat(refusal.code()).isEqualTo(code));
    }

    private RestoreRepository archive() throws IOException {
        return new RestoreRepository(shelf.backups(), shelf.log(), shelf.log().catalog());
    }

    private EtcdBinaries binaries() {
        var digests = new HashMap<EtcdBinary, Sha256>();
        for (var binary : EtcdBinary.values()) {
            digests.put(binary, new Sha256("0".repeat(64)));
        }
        return new EtcdBinaries(EtcdVersion.DEFAULT, root, ReleaseOrigin.CONFIGURED, "", digests);
    }

    /// The inputs are staged in the state directory, which may share a disk with the output.
    @Test
    void addsUpSpaceForDirectoriesOnOneFileSystem() throws IOException {
        var half = shelf.sized(50, Files.getFileStore(root).getUsableSpace() / 2);
        var plan = plan(new RestoreTarget.Latest(), half);

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        SnapshotRebuilder.requireSpace(
                                plan, root.resolve("inputs"), root.resolve("output")))
                .satisfies(
                        refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.SCRATCH_SPACE));
    }

    /// Once there is space, the same command must restore what is then the latest revision.
    @Test
    void writesNoCheckpointWithoutDiskSpace() throws IOException {
        expectNoRoom();

        assertThat(RestoreCheckpoint.read(cluster.state())).isEmpty();
    }

    /// The error suggests another target, and the archive may grow before the next attempt.
    @Test
    void writesNoCheckpointWhenFetchFails() throws IOException {
        expectDamaged(new RestoreTarget.Latest());
        expectDamaged(new RestoreTarget.Revision(50));
        expectDamaged(new RestoreTarget.BeforeDelete(new byte[] {1}, Optional.empty()));

        assertThat(RestoreCheckpoint.read(cluster.state())).isEmpty();
    }

    @Test
    void fixesRevisionOfTimeTargetOnFirstRun() throws IOException {
        expectDamaged(minutesAgo());

        assertThat(RestoreCheckpoint.read(cluster.state()))
                .hasValueSatisfying(decided -> assertThat(decided.hasTarget(minutesAgo())).isTrue())
                .map(RestoreCheckpoint::revision)
                .contains(50L);
    }

    @Test
    void fixesRevisionOfDeletionBeforeTimeOnFirstRun() throws IOException {
        var target = new RestoreTarget.BeforeDelete(new byte[] {1}, Optional.of(minutesAgo()));

        expectDamaged(target);

        assertThat(RestoreCheckpoint.read(cluster.state()))
                .hasValueSatisfying(decided -> assertThat(decided.hasTarget(target)).isTrue());
    }

    /// The error message suggests this.
    @Test
    void allowsAnotherTargetWhenBackupForTimeIsCorrupt() throws IOException {
        expectDamaged(minutesAgo());

        expectRefusal(ErrorCode.BACKUP_DAMAGED, plan(new RestoreTarget.Latest(), shelf.base(40)));
    }

    @Test
    void retainsCheckpointOnceMembersMayHaveData() throws IOException {
        var plan = plan(minutesAgo(), shelf.base(50));
        var decided = RestoreCheckpoint.of(plan, Restorer.origin(plan));
        decided.write(cluster.state());

        expectRefusal(ErrorCode.BACKUP_DAMAGED, plan);
        expectRefusal(ErrorCode.UNFINISHED, plan(new RestoreTarget.Latest(), shelf.base(40)));

        assertThat(RestoreCheckpoint.read(cluster.state())).contains(decided);
    }

    @Test
    void removesPartialFilesBeforeCheckingDiskSpace() throws IOException {
        expectNoRoom();

        assertThat(forgotten).containsExactly("again-1");
    }

    @Test
    void removesPartialFilesOnFailure() throws IOException {
        expectDamaged(new RestoreTarget.Latest());

        assertThat(forgotten).containsExactly("again-1", "again-1");
    }
}
