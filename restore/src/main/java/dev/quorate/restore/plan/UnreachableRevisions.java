package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.log.RecoveryWindow.Range;

import java.util.Optional;
import java.util.stream.Stream;

/// What was kept of a cluster after the newest moment that can be brought back, as the store itself
/// or this manager's records tell. Suspect snapshots, and those that a look has found damaged, are
/// passed over knowingly and are not among it.
///
/// @param newest of what can be brought back
record UnreachableRevisions(RestorableCatalog holdings, Range newest) {
    /// In half a sentence; empty when the newest is the newest.
    Optional<String> what() {
        return changesTakenAway().or(this::changesCutOff).or(this::backupTakenAway);
    }

    private Optional<String> changesTakenAway() {
        return holdings.missingChanges()
                .filter(mark ->
                        mark.lineage().equals(newest.lineage())
                                ? mark.revision() > newest.last()
                                : !holdings.lineages().contains(mark.lineage()))
                .map(mark ->
                        "this manager had archived revision %,d of lineage %s"
                                .formatted(mark.revision(), mark.lineage()));
    }

    private Optional<String> changesCutOff() {
        long reached = holdings.log().reached(newest.lineage());
        var behindOneThatIsPassedOver =
                ours().filter(Backup::complete)
                        .anyMatch(backup ->
                                backup.lineage().equals(newest.lineage())
                                        && backup.manifest().revision() > newest.last());
        return reached > newest.last() && !behindOneThatIsPassedOver
                ? Optional.of("changes are archived up to revision %,d".formatted(reached))
                : Optional.empty();
    }

    private Optional<String> backupTakenAway() {
        return Stream.concat(
                        holdings.missingBackup().stream(),
                        ours().filter(backup -> !backup.complete()).map(Backup::id))
                .filter(this::later)
                .findFirst()
                .map("backup %s is gone"::formatted);
    }

    /// By time, since it may be of another lineage; where nobody writes, a later one has no more.
    private boolean later(BackupId id) {
        return id.revision() != newest.last() && id.takenAt().isAfter(newest.until());
    }

    private Stream<Backup> ours() {
        return holdings.backups().backups().stream().filter(holdings::signedByTrusted);
    }
}
