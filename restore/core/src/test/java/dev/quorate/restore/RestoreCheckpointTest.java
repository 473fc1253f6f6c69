package dev.quorate.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.BackupId;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RestoredUsers;
import dev.quorate.restore.plan.TestRepository;
import dev.quorate.restore.rebuild.ArchivedLeases;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

class RestoreCheckpointTest {
    private static final ArchivedLeases NO_LEASES = new ArchivedLeases(Map.of(), Set.of());

    @TempDir private Path root;

    private RestorePlan plan(RestoreTarget target, long revision, RevisionBump bump)
            throws Exception {
        try (var shelf = new TestRepository(root)) {
            var choice =
                    new RestorePoint(
                            target,
                            new RestoreChain(shelf.base(50), revision, List.of()),
                            Optional.empty(),
                            new RestorePoint.DataLoss(revision, Optional.of(0L), false, List.of()),
                            RestoredUsers.UNCHANGED,
                            List.of(),
                            List.of());
            return new RestorePlan(
                    choice, new RebuildOptions(bump, false, EtcdVersion.parse("3.6.16")));
        }
    }

    @Test
    void isStoredWithTheNewCluster() throws Exception {
        var stateRoot = new StoredClusterState(root);
        var plan = plan(new RestoreTarget.Latest(), 40, RevisionBump.beyond(60));

        assertThat(RestoreCheckpoint.read(stateRoot)).isEmpty();
        RestoreCheckpoint.of(plan, "dev/x@40").write(stateRoot);
        var read = RestoreCheckpoint.read(stateRoot).orElseThrow();

        assertThat(read.matches(plan)).isTrue();
        assertThat(read.bump()).isEqualTo(new RevisionBump.To(1_000_000_060));
        assertThat(read.hasTarget(new RestoreTarget.Latest())).isTrue();
        assertThat(read.hasTarget(new RestoreTarget.Revision(40))).isFalse();
    }

    /// After a merge with later segments, the archive may report different leases.
    @Test
    void storesLeasesForResuming() throws Exception {
        var stateRoot = new StoredClusterState(root);
        var plan = plan(new RestoreTarget.Latest(), 40, RevisionBump.beyond(60));
        var found = new ArchivedLeases(Map.of(7L, 60L, -8L, 90L), Set.of(-8L));

        RestoreCheckpoint.of(plan, "dev/x@40")
                .withInputs(plan.point().chain().base().id(), found)
                .write(stateRoot);

        assertThat(RestoreCheckpoint.read(stateRoot).flatMap(RestoreCheckpoint::leases))
                .contains(found);
    }

    @Test
    void doesNotMatchPlanWithAnotherBackup() throws Exception {
        var plan = plan(new RestoreTarget.Latest(), 40, RevisionBump.beyond(60));
        var decided = RestoreCheckpoint.of(plan, "dev/x@40");
        var base = plan.point().chain().base().id();

        var other = new BackupId(base.takenAt(), 41);
        assertThat(decided.withInputs(base, NO_LEASES).matches(plan)).isTrue();
        assertThat(decided.withInputs(other, NO_LEASES).matches(plan)).isFalse();
    }

    @Test
    void doesNotMatchPlanWithAnotherRevisionOrBump() throws Exception {
        var latest = new RestoreTarget.Latest();
        var decided = RestoreCheckpoint.of(plan(latest, 40, RevisionBump.beyond(60)), "dev/x@40");

        assertThat(decided.matches(plan(latest, 41, RevisionBump.beyond(60)))).isFalse();
        assertThat(decided.matches(plan(latest, 40, RevisionBump.beyond(61)))).isFalse();
        assertThat(decided.matches(plan(latest, 40, RevisionBump.disabled()))).isFalse();
    }
}
