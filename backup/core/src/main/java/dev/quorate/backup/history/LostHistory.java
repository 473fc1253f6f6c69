package dev.quorate.backup.history;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// Keeps other data from becoming `--latest` without an operator: the empty etcd that an installer
/// creates after a disaster, a rollback, or another cluster at the same endpoints.
///
/// The key count is no evidence, because a new control plane has as many keys as a small old one.
/// Neither is an equal cluster ID, which etcd derives from the addresses and the cluster token. The
/// first of these rules that applies decides:
///
/// 1. The lineage has a backup that may be selected, or is a minority or one side of a fork.
///    **Nothing is replaced.**
/// 2. Quorate has restored a point that an operator has named. The history is **not lost**.
/// 3. The lineage has lost the history before, or an undo or a recovery has returned to one that
///    has. It is **still lost** however far it grows, unless a restore has raised its revision.
/// 4. The revision shows a restore, or the data is not known to be other data. It is **not lost**.
/// 5. The data is plainly a fresh installation. It is **lost**, and `--latest` is the earlier data.
/// 6. The data starts a branch among several writers. That **fork** already needs a choice.
/// 7. Otherwise the history is **undecided**, and `--latest` refuses.
///
/// @param replaced the lineage that `--latest` restores
/// @param lastRevision the end of that lineage
/// @param end whether the snapshot has passed through the newest backup and the later archive
/// @param beginning whether the snapshot shares any past with that lineage
/// @param restoredRevision the first revision that the snapshot's lineage served, if this manager
///   has begun it with a point that an operator has named
/// @param lineages with the snapshot's own, unless its verdict opens one
public record LostHistory(
        LineageId replaced,
        long lastRevision,
        Agreement end,
        Agreement beginning,
        OptionalLong restoredRevision,
        Catalog backups,
        Lineages lineages) {

    /// What Quorate adds to the revision in every restore, unless the operator turns that off.
    /// etcd's documentation recommends the same for `--bump-revision`.
    public static final long REVISION_BUMP = 1_000_000_000L;

    /// Returns whether a cluster has lost most of its history, as it does when it starts empty. A
    /// revision of 1 cannot be required, because clients write at once.
    public static boolean lostMost(long revision, long backedUp) {
        return revision <= backedUp / 2;
    }

    /// Returns whether a restore has raised a revision since a backup. Half a bump is enough,
    /// because the restored snapshot may be older than that backup.
    public static boolean showsRestore(long revision, long backedUp) {
        return revision - backedUp >= REVISION_BUMP / 2;
    }

    /// Describes the loss for the operator.
    ///
    /// @param backedUp the end of the lost history
    public static String describe(long backedUp) {
        return "the cluster lost its data: it was restored or re-created outside Quorate, and does not continue the backups, which reach revision %d"
                .formatted(backedUp);
    }

    /// Like [#describe], for data that may have replaced the history on purpose.
    public static String describeUndecided(long backedUp) {
        return "the cluster was restored or re-created outside Quorate, and does not continue the backups, which reach revision %d; --latest refuses until you choose the earlier or the present data"
                .formatted(backedUp);
    }

    Optional<Suspicion> suspicion(Continuity continuity, long revision) {
        if (!replaces(continuity) || isNamedRestore(continuity, revision)) {
            return Optional.empty();
        }
        Optional<Suspicion> earlier = earlierLoss(continuity, revision);
        if (earlier.isPresent()) {
            return earlier;
        }
        if (showsRestore(revision, lastRevision) || !isOtherData(continuity, revision)) {
            return Optional.empty();
        }
        if (lostMost(revision, lastRevision) || beginning == Agreement.DIFFERENT) {
            return Optional.of(new Suspicion(Suspicion.Cause.HISTORY_LOST, describe(lastRevision)));
        }
        if (continuity instanceof Continuity.Unconfirmed && continuity.opensLineage()) {
            return Optional.empty();
        }
        return Optional.of(Suspicion.ofUndecidedLoss(describeUndecided(lastRevision)));
    }

    /// Returns whether `--latest` could move to the snapshot's lineage. It never moves to a
    /// minority, and a fork has continued this manager's backups.
    private boolean replaces(Continuity continuity) {
        LineageId lineage = continuity.lineage();
        if (continuity instanceof Continuity.Minority
                || continuity instanceof Continuity.Forked
                || lineages.minority(lineage)) {
            return false;
        }
        if (continuity.opensLineage()) {
            return true;
        }
        boolean diverged =
                lineages.manifest(lineage)
                        .filter(opened -> opened.forkedAs(LineageManifest.Fork.Kind.DIVERGED))
                        .isPresent();
        return !diverged && backupsOf(lineage).noneMatch(Backup::selectable);
    }

    private boolean isNamedRestore(Continuity continuity, long revision) {
        return restoredRevision.isPresent()
                && revision >= restoredRevision.getAsLong()
                && restoredLineage(continuity).isPresent();
    }

    /// Returns the lineage whose data Quorate has restored into the snapshot's lineage.
    private Optional<LineageId> restoredLineage(Continuity continuity) {
        if (continuity.opensLineage()) {
            return Optional.empty();
        }
        return lineages.manifest(continuity.lineage())
                .filter(LineageManifest::first)
                .flatMap(LineageManifest::origin)
                .map(LineageOrigin::lineage);
    }

    /// Returns the suspicion of an earlier backup of the same data.
    private Optional<Suspicion> earlierLoss(Continuity continuity, long revision) {
        if (continuity.opensLineage()) {
            return Optional.empty();
        }
        Optional<Backup> own = backups.lastLoss(continuity.lineage());
        if (own.isPresent()) {
            // After a restore with the same cluster ID, nothing may be left to contradict the
            // lineage.
            return own.filter(last -> !showsRestore(revision, last.manifest().revision()))
                    .flatMap(last -> last.manifest().loss());
        }
        // An undo or a quorum recovery raises the revision too, but returns no earlier data.
        return restoredLineage(continuity)
                .flatMap(backups::lastLoss)
                .flatMap(last -> last.manifest().loss());
    }

    private boolean isOtherData(Continuity continuity, long revision) {
        boolean otherId = !continuity.lineage().clusterId().equals(replaced.clusterId());
        if (otherId || revision < lastRevision) {
            return true;
        }
        if (end != Agreement.NOT_COMPARABLE) {
            return end == Agreement.DIFFERENT;
        }
        // Data that differs from an earlier replacement may be the real cluster, which has
        // returned.
        if (continuity instanceof Continuity.RolledBack) {
            return continuity.lineage().equals(replaced);
        }
        return lineages.closed(replaced);
    }

    private Stream<Backup> backupsOf(LineageId lineage) {
        return backups.backups().stream().filter(backup -> backup.lineage().equals(lineage));
    }
}
