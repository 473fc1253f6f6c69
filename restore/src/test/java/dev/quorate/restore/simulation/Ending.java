package dev.quorate.restore.simulation;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.manager.simulation.Violation;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;
import dev.quorate.restore.simulation.Step.Deed;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The last phase of a run, without faults. Reruns interrupted work, then restores revisions from
/// the recovery window and compares them with the clusters' real histories.
record Ending(World world, Ground ground, Restoring restoring, Attempts attempts) {
    /// The failures with which a restore reports that required data is gone.
    private static final Set<Failure> GONE =
            Set.of(Failure.TARGET_UNREACHABLE, Failure.MISMATCH, Failure.NOT_FOUND);

    /// Runs a manager action.
    @FunctionalInterface
    interface Attempts {
        Optional<OperatorException> make(Deed deed, int size, Optional<Step.Mishap> mishap);
    }

    String await() throws IOException, InterruptedException {
        world.tell("all faults ended");
        if (restoring.unfinished()) {
            var refused = attempts.make(Deed.RESTORE, 1, Optional.empty());
            if (refused.filter(why -> !GONE.contains(why.failure())).isPresent()) {
                throw fails(Deed.RESTORE, refused.get());
            }
        }
        for (var deed : List.of(Deed.VERIFY, Deed.BACKUP, Deed.ARCHIVE, Deed.PRUNE)) {
            var refused = attempts.make(deed, 20, Optional.empty());
            if (refused.isPresent()) {
                throw fails(deed, refused.get());
            }
        }
        var site = world.site();
        var life = site.machine().serving().orElseThrow();
        var lineage =
                BackupRepository.open(store(), site.name())
                        .lineages(site.key().verifyingKey())
                        .current(
                                LineageId.of(
                                        life.clusterId(), site.cluster().record().incarnation()));
        var last = site.ledger().last(lineage);
        if (last != life.store().revision()) {
            throw new Violation(
                    "liveness",
                    "after all faults ended, the cluster is at revision %d but the newest restorable revision is %d"
                            .formatted(life.store().revision(), last));
        }
        world.rules().namesAllHoles(site);
        var ranges = site.ledger().window().ranges();
        var shelf = Shelf.of(store(), site);
        for (var range : ranges) {
            comesBack(shelf, range, range.last());
            comesBack(shelf, range, (range.first() + range.last()) / 2);
        }
        return "clusters: %d, objects: %d, ranges: %d"
                .formatted(world.sites().size(), world.bucket().keys().size(), ranges.size());
    }

    private static Violation fails(Deed deed, OperatorException refused) {
        return new Violation(
                "liveness",
                "%s failed after all faults ended: %s %s"
                        .formatted(deed, refused.code(), refused.problem()));
    }

    private Shown store() {
        return new Shown(world.bucket(), _ -> true);
    }

    /// Checks that a restore yields a cluster's real state at this revision. It may fail only if
    /// the lineage was damaged.
    private void comesBack(Shelf shelf, Range range, long revision)
            throws IOException, InterruptedException {
        var file = shelf.scratch().file();
        try {
            var target = new RestoreTarget.Revision(revision, Optional.of(range.lineage()));
            var plan =
                    new RestorePlan(
                            shelf.chooser().choose(target).orThrow(),
                            new RebuildOptions(
                                    RevisionBump.leftOut(),
                                    false,
                                    EtcdVersion.parse(World.VERSION)));
            var _ =
                    new SnapshotRebuilder(shelf.archive(), plan, world)
                            .to(file, shelf.scratch(), shelf.scratch(), TransferListener.none());
            var _ = ModelRestore.source(world, ModelRestore.report(file));
        } catch (OperatorException refused) {
            if (!world.rules().spoilt(range.lineage())) {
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
