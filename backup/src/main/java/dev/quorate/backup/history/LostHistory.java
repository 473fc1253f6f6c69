package dev.quorate.backup.history;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.certs.VerifyingKey;

import java.util.Optional;
import java.util.stream.Stream;

/// Decides whether a snapshot of an adopted cluster may take the place of the backups in another
/// lineage. After a disaster, the owner's installer creates an empty etcd under the old name.
///
/// The key count is no evidence, because a new control plane has as many keys as a small old one.
/// Neither is an equal cluster ID, which etcd derives from the addresses and the cluster token. The
/// first of these rules that applies decides:
///
/// 1. The lineage has a backup that may be selected, or is a minority or one side of a fork.
///    Nothing is replaced. The same holds if the real cluster has returned with its data.
/// 2. The lineage has lost the history before, or was restored from one that has. It is **still
///    lost** however far it grows, unless a restore has raised its revision since.
/// 3. The revision shows a restore; see [#showsRestore]. The history is **not lost**.
/// 4. At most half of the revisions are left. It is **lost**.
/// 5. The data has passed through a backed-up state, and is **not lost**. Or it differs even from
///    the oldest backup, and is **lost**.
/// 6. Nothing is comparable. It is **lost** if the cluster has another ID, or had lost it before
///    and still has that data.
///
/// @param replaced the lineage of the newest backup that may be selected
/// @param lastRevision the end of that lineage
/// @param past whether the snapshot shares any data with that lineage
/// @param hasLatest whether the snapshot has passed through that newest backup, and reached the end
/// @param lineages with the snapshot's own, unless its verdict opens one
public record LostHistory(
        LineageId replaced,
        long lastRevision,
        Agreement past,
        boolean hasLatest,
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

    /// Returns whether a revision is one that a restore has raised. No new installation has one.
    public static boolean showsRestore(long revision) {
        return revision >= REVISION_BUMP;
    }

    /// Describes the loss for the operator.
    ///
    /// @param backedUp the end of the lost history
    public static String describe(long backedUp) {
        return "the cluster lost its data: it was restored or re-created outside Quorate, and does not continue the backups, which reach revision %d"
                .formatted(backedUp);
    }

    Optional<Suspicion> suspicion(Continuity continuity, long revision, VerifyingKey trusted) {
        if (hasLatest || !replaces(continuity, trusted) || !isLost(continuity, revision, trusted)) {
            return Optional.empty();
        }
        return Optional.of(new Suspicion(Suspicion.Cause.HISTORY_LOST, describe(lastRevision)));
    }

    /// Returns whether `--latest` could move to the snapshot's lineage. It never moves to a
    /// minority, and a fork has continued this manager's backups.
    private boolean replaces(Continuity continuity, VerifyingKey trusted) {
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
        return !diverged && backupsOf(lineage).noneMatch(backup -> backup.selectable(trusted));
    }

    private boolean isLost(Continuity continuity, long revision, VerifyingKey trusted) {
        LineageId lineage = continuity.lineage();
        if (!continuity.opensLineage() && isStillLost(lineage, revision, trusted)) {
            return true;
        }
        if (showsRestore(revision)) {
            return false;
        }
        if (lostMost(revision, lastRevision)) {
            return true;
        }
        return switch (past) {
            case EQUAL -> false;
            case DIFFERENT -> true;
            case NOT_COMPARABLE ->
                    !lineage.clusterId().equals(replaced.clusterId())
                            || (backups.afterLostHistory(trusted).isPresent()
                                    && !(continuity instanceof Continuity.RolledBack));
        };
    }

    private boolean isStillLost(LineageId lineage, long revision, VerifyingKey trusted) {
        if (backups.isLost(lineage, trusted)) {
            // After a restore with the same cluster ID, nothing may be left to contradict the
            // lineage.
            return backupsOf(lineage)
                    .filter(backup -> backup.signatureStatus().isSignedBy(trusted))
                    .anyMatch(
                            backup -> revision - backup.manifest().revision() < REVISION_BUMP / 2);
        }
        // An undo or a quorum recovery raises the revision too, but returns no earlier data.
        return lineages.manifest(lineage)
                .filter(LineageManifest::first)
                .flatMap(LineageManifest::origin)
                .filter(origin -> backups.isLost(origin.lineage(), trusted))
                .isPresent();
    }

    private Stream<Backup> backupsOf(LineageId lineage) {
        return backups.backups().stream().filter(backup -> backup.lineage().equals(lineage));
    }
}
