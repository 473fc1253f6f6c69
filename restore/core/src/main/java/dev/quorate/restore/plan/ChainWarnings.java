package dev.quorate.restore.plan;

import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.DataLossHeuristics.SnapshotStats;
import dev.quorate.backup.log.RecoveryWindow.Range;

import java.util.ArrayList;
import java.util.List;

/// Lists the warnings about a restore chain that the operator should read before restoring.
final class ChainWarnings {
    private ChainWarnings() {}

    static List<String> of(RestorableCatalog catalog, RestoreChain chain) {
        var warnings = new ArrayList<String>();
        var base = chain.base();
        if (base.level().compareTo(VerificationLevel.STRUCTURE) < 0) {
            warnings.add(
                    "The backup is verified only at level %s. Its structure is checked after the download."
                            .formatted(base.level().text()));
        }
        suspect(base, warnings);
        newerPoints(catalog, chain, warnings);
        if (chain.truncates()) {
            warnings.add(
                    "No earlier backup reaches revision %d, so a later backup (revision %d) is truncated to it."
                            .formatted(chain.revision(), base.manifest().revision()));
        }
        unconfirmed(catalog, chain, warnings);
        replaced(catalog, chain, warnings);

        rolledBack(catalog, chain, warnings);
        incompleteCopy(catalog, chain, warnings);
        if (catalog.pendingSegments() > 0) {
            warnings.add(
                    "%s not been uploaded from the daemon's machine and will not be restored. The daemon uploads them while it runs."
                            .formatted(
                                    Text.count(
                                            catalog.pendingSegments(),
                                            "archive segment has",
                                            "archive segments have")));
        }
        if (catalog.unread().any()) {
            warnings.add(
                    "The plan ignores what the store did not return: %s."
                            .formatted(catalog.unread().text()));
        }
        var alarming = catalog.log().problems();
        if (!alarming.isEmpty()) {
            warnings.add(
                    "%s unusable. For details, run `quorate backup status` on this store."
                            .formatted(
                                    Text.count(
                                            alarming.size(),
                                            "archive object is",
                                            "archive objects are")));
        }
        return warnings;
    }

    private static void suspect(Backup base, List<String> warnings) {
        for (Suspicion suspicion : base.suspicions()) {
            warnings.add("Backup %s is suspect: %s.".formatted(base.id(), suspicion.message()));
        }
        if (base.awaitsAcceptance()) {
            warnings.add("To accept that backup, run: " + base.acceptLoss().text());
        }
    }

    /// Warns if the point of `--latest` is not the newest, because other data has replaced it.
    private static void newerPoints(
            RestorableCatalog catalog, RestoreChain chain, List<String> warnings) {
        if (catalog.newestRange()
                .filter(latest ->
                        latest.lineage().equals(chain.lineage())
                                && latest.last() == chain.revision())
                .isEmpty()) {
            return;
        }
        if (catalog.window().undecided()) {
            warnings.add(
                    "This is the last point before the cluster was restored or re-created outside"
                            + " Quorate. The later backups are of the data that has replaced it.");
        } else if (catalog.isLost(catalog.lineages().getFirst())) {
            warnings.add(
                    "This is the last point before the cluster lost its data. --latest skips the"
                            + " later backups, which are of the data that has replaced it.");
        }
    }

    private static void unconfirmed(
            RestorableCatalog catalog, RestoreChain chain, List<String> warnings) {
        var mismatch =
                catalog.log()
                        .mismatch(
                                chain.lineage(),
                                chain.base().manifest().revision() + 1,
                                chain.revision());
        long confirmed = catalog.confirmedRevision(chain);
        if (mismatch.isPresent()) {
            warnings.add("The restored data may be wrong: %s.".formatted(mismatch.get().reason()));
        } else if (catalog.log().mismatchAllowed() && !chain.segments().isEmpty()) {
            warnings.add(
                    "With --allow-mismatch, the archived changes are used even if a snapshot or a"
                            + " HashKV sample contradicts them.");
        } else if (confirmed < chain.revision()) {
            warnings.add(
                    "The changes after revision %d come from the archive alone: no later snapshot has been compared with them, so an archiving error would go unnoticed."
                            .formatted(confirmed));
        }
    }

    /// Warns if the chain belongs to a lineage that replaced a much larger one. A member that lost
    /// its data directory can restart as an empty cluster, which is the latest point once its loss
    /// is accepted.
    private static void replaced(
            RestorableCatalog catalog, RestoreChain chain, List<String> warnings) {
        var keys = chain.base().manifest().keys();
        catalog.selectableWindow().newest().stream()
                .dropWhile(range -> !range.lineage().equals(chain.lineage()))
                .skip(1)
                .filter(before -> hasLostHalf(chain.base().manifest(), lastBackup(catalog, before)))
                .findFirst()
                .ifPresent(before ->
                        warnings.add(
                                "The cluster was restored or re-created, and this backup has only %s. It had %d before. To restore the data as of %s, use --to-revision %s@%d."
                                        .formatted(
                                                Text.count(keys, "key"),
                                                lastBackup(catalog, before).keys(),
                                                Text.time(before.until()),
                                                before.lineage(),
                                                before.last())));
    }

    /// Compares the keys without a lease, or all keys if a backup lacks that count.
    private static boolean hasLostHalf(Manifest restored, Manifest before) {
        if (restored.keyspace().keysWithoutLease().isEmpty()
                || before.keyspace().keysWithoutLease().isEmpty()) {
            return restored.keys() < before.keys() / 2;
        }
        return SnapshotStats.of(restored).lostHalfOf(SnapshotStats.of(before));
    }

    private static Manifest lastBackup(RestorableCatalog catalog, Range range) {
        return catalog.usable(range.lineage()).getLast().manifest();
    }

    private static void rolledBack(
            RestorableCatalog catalog, RestoreChain chain, List<String> warnings) {
        catalog.missingBackup()
                .ifPresent(id ->
                        warnings.add(
                                "Backup %s is missing from the backup store: it was deleted, or the store was rolled back."
                                        .formatted(id)));
        catalog.missingChanges()
                .filter(mark -> mark.lineage().equals(chain.lineage()))
                .ifPresent(mark ->
                        warnings.add(
                                "The archive reached revision %d, but the backup store ends at %d: segments were deleted, or the store was rolled back."
                                        .formatted(
                                                mark.revision(),
                                                catalog.log().lastRevision(mark.lineage()))));
    }

    /// Warns if the backup store is an incomplete copy of the previous one.
    private static void incompleteCopy(
            RestorableCatalog catalog, RestoreChain chain, List<String> warnings) {
        long here =
                catalog.window().ranges().stream()
                        .filter(range -> range.lineage().equals(chain.lineage()))
                        .mapToLong(Range::last)
                        .max()
                        .orElse(0);
        catalog.highest()
                .elsewhere()
                .filter(other ->
                        other.archived().lineage().equals(chain.lineage())
                                && other.archived().revision() > here)
                .ifPresent(other ->
                        warnings.add(
                                "The archive reached revision %d in %s; this backup store ends at revision %d."
                                        .formatted(
                                                other.archived().revision(), other.store(), here)));
    }
}
