package dev.quorate.restore.plan;

import dev.quorate.Problem;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.log.RecoveryWindow.Range;

import java.util.Optional;
import java.util.stream.Stream;

/// Detects data that was backed up after the latest restorable point, from the backup store and
/// from local records. Backups known to be suspect or corrupt are skipped deliberately and do not
/// count.
///
/// @param newest the latest restorable range
record UnreachableRevisions(RestorableCatalog catalog, Range newest) {
    /// Describes the newer data as a clause; empty if there is none.
    Optional<Problem> describe() {
        return missingChanges()
                .or(this::disconnectedChanges)
                .or(this::missingBackup)
                .or(this::unread);
    }

    private Optional<Problem> missingChanges() {
        return catalog.missingChanges()
                .filter(mark ->
                        mark.lineage().equals(newest.lineage())
                                ? mark.revision() > newest.last()
                                : !catalog.lineages().contains(mark.lineage()))
                .map(mark ->
                        "this manager archived revision %d of lineage %s"
                                .formatted(mark.revision(), mark.lineage()))
                .map(Problem::new);
    }

    private Optional<Problem> disconnectedChanges() {
        long reached = catalog.log().lastRevision(newest.lineage());
        var followsSkippedBackup =
                ours().filter(Backup::complete)
                        .anyMatch(backup ->
                                backup.lineage().equals(newest.lineage())
                                        && backup.manifest().revision() > newest.last());
        return reached > newest.last() && !followsSkippedBackup
                ? Optional.of(
                        new Problem("changes are archived up to revision %d".formatted(reached)))
                : Optional.empty();
    }

    private Optional<Problem> missingBackup() {
        return Stream.concat(
                        catalog.missingBackup().stream(),
                        ours().filter(backup -> !backup.complete()).map(Backup::id))
                .filter(this::later)
                .findFirst()
                .map("backup %s is missing or incomplete"::formatted)
                .map(Problem::new);
    }

    private Optional<Problem> unread() {
        var unread = catalog.unread();
        if (unread.hasRevision(newest.lineage(), newest.last() + 1)
                || unread.backups().stream().anyMatch(this::later)) {
            return Optional.of(new Problem("newer objects exist"));
        }
        return Optional.empty();
    }

    /// Compares by time, because the backup may belong to another lineage. A later backup of the
    /// same revision has no newer data.
    private boolean later(BackupId id) {
        return id.revision() != newest.last() && id.takenAt().isAfter(newest.until());
    }

    private Stream<Backup> ours() {
        return catalog.backups().backups().stream().filter(catalog::takenByTrusted);
    }
}
