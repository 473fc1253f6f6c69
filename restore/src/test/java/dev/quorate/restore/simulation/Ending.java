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

/// Nothing goes wrong any more: everything that was interrupted is done again, and what the store
/// promises is brought back and held against what the clusters had.
record Ending(World world, Ground ground, Restoring restoring, Attempts attempts) {
    /// How a restore says that what it needs is not there any more.
    private static final Set<Failure> GONE =
            Set.of(Failure.TARGET_UNREACHABLE, Failure.MISMATCH, Failure.NOT_FOUND);

    /// Has the manager do something.
    @FunctionalInterface
    interface Attempts {
        Optional<OperatorException> make(Deed deed, int size, Optional<Step.Mishap> mishap);
    }

    String await() throws IOException, InterruptedException {
        world.tell("all is mended");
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
                    "I-O1",
                    "all is mended, the cluster is at revision %d, and %d can be brought back"
                            .formatted(life.store().revision(), last));
        }
        world.rules().namesAllHoles(site);
        var ranges = site.ledger().window().ranges();
        var shelf = Shelf.of(store(), site);
        for (var range : ranges) {
            comesBack(shelf, range, range.last());
            comesBack(shelf, range, (range.first() + range.last()) / 2);
        }
        return "%d clusters, %d objects, %d ranges"
                .formatted(world.sites().size(), world.bucket().keys().size(), ranges.size());
    }

    private static Violation fails(Deed deed, OperatorException refused) {
        return new Violation(
                "I-O1",
                "all is mended, and %s fails: %s %s"
                        .formatted(deed, refused.code(), refused.problem()));
    }

    private Shown store() {
        return new Shown(world.bucket(), _ -> true);
    }

    /// A restore gives what some cluster had at this revision, or says that something is damaged.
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
                        "window",
                        "revision %d of %s is promised and does not come back: %s %s"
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
