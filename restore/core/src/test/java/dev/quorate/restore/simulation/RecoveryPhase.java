package dev.quorate.restore.simulation;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;
import dev.quorate.restore.simulation.Step.Action;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The last phase of a run, without faults. Reruns interrupted work, then restores revisions from
/// the recovery window and compares them with the clusters' real histories.
record RecoveryPhase(
        World world, RunDirectory stateDirectory, RestoreDriver restoring, Attempts attempts) {
    /// The failures with which a restore reports that required data is gone.
    private static final Set<Failure> GONE =
            Set.of(Failure.TARGET_UNREACHABLE, Failure.MISMATCH, Failure.NOT_FOUND);

    /// Runs a manager action.
    @FunctionalInterface
    interface Attempts {
        Optional<OperatorException> make(Action action, int size, Optional<Step.Fault> mishap);
    }

    String await() throws IOException, InterruptedException {
        world.log("all faults ended");
        if (restoring.unfinished()) {
            var refused = attempts.make(Action.RESTORE, 1, Optional.empty());
            if (refused.filter(why -> !GONE.contains(why.failure())).isPresent()) {
                throw fails(Action.RESTORE, refused.get());
            }
        }
        for (var action : List.of(Action.VERIFY, Action.BACKUP, Action.ARCHIVE, Action.PRUNE)) {
            var refused = attempts.make(action, 20, Optional.empty());
            if (refused.isPresent()) {
                throw fails(action, refused.get());
            }
        }
        var site = world.currentCluster();
        var life = site.machine().serving().orElseThrow();
        var lineage =
                BackupRepository.open(store(), site.name())
                        .lineages(site.key().verifyingKey())
                        .current(
                                LineageId.of(
                                        life.clusterId(), site.cluster().record().incarnation()));
        var last = site.contents().last(lineage);
        if (last != life.store().revision()) {
            throw new Violation(
                    "liveness",
                    "after all faults ended, the cluster is at revision %d but the newest restorable revision is %d"
                            .formatted(life.store().revision(), last));
        }
        world.invariants().checkAllGapsRecorded(site);
        var ranges = site.contents().window().ranges();
        var inputs = RestoreInputs.of(store(), site);
        for (var range : ranges) {
            checkRestorable(inputs, range, range.last());
            checkRestorable(inputs, range, (range.first() + range.last()) / 2);
        }
        return "clusters: %d, objects: %d, ranges: %d"
                .formatted(world.clusters().size(), world.bucket().keys().size(), ranges.size());
    }

    private static Violation fails(Action action, OperatorException refused) {
        return new Violation(
                "liveness",
                "%s failed after all faults ended: %s %s"
                        .formatted(action, refused.code(), refused.problem()));
    }

    private BucketView store() {
        return new BucketView(world.bucket(), _ -> true);
    }

    /// Checks that a restore yields a cluster's real state at this revision. It may fail only if
    /// the lineage was damaged.
    private void checkRestorable(RestoreInputs inputs, Range range, long revision)
            throws IOException, InterruptedException {
        var file = inputs.scratch().newFile();
        try {
            var target = new RestoreTarget.Revision(revision, Optional.of(range.lineage()));
            var plan =
                    new RestorePlan(
                            inputs.resolver().resolve(target).orThrow(),
                            new RebuildOptions(
                                    RevisionBump.disabled(),
                                    false,
                                    EtcdVersion.parse(World.VERSION)));
            var _ =
                    new SnapshotRebuilder(inputs.archive(), plan, world)
                            .writeTo(
                                    file,
                                    Trailer.APPENDED,
                                    inputs.scratch(),
                                    inputs.scratch(),
                                    TransferListener.none());
            var _ = ModelRestore.source(world, ModelRestore.report(file));
        } catch (OperatorException refused) {
            if (!world.invariants().tampered(range.lineage())) {
                throw new Violation(
                        "window-restorable",
                        "revision %d of %s is in the recovery window but cannot be restored: %s %s"
                                .formatted(
                                        revision,
                                        range.lineage(),
                                        refused.code(),
                                        refused.problem()));
            }
        } finally {
            Files.deleteIfExists(file);
        }
    }
}
