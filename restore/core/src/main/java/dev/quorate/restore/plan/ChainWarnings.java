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
import java.util.Optional;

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
        auth(catalog, chain, warnings);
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
            warnings.add(howToAccept(base));
        }
    }

    /// Warns if the point of `--latest` is not the newest, because later ones need a suspect
    /// backup.
    private static void newerPoints(
            RestorableCatalog catalog, RestoreChain chain, List<String> warnings) {
        if (catalog.newestRange()
                .filter(latest ->
                        latest.lineage().equals(chain.lineage())
                                && latest.last() == chain.revision())
                .isEmpty()) {
            return;
        }
        Range newest = catalog.window().newest().getFirst();
        Optional<Backup> base =
                catalog.chain(newest.lineage(), newest.last()).map(RestoreChain::base);
        if (catalog.window().undecided()) {
            warnings.add(
                    "This is the last point before the cluster was restored or re-created outside"
                            + " Quorate. The later backups are of the data that has replaced it.");
        } else if (base.isPresent() && base.get().lostHistory()) {
            warnings.add(
                    "This is the last point before the cluster lost its data. --latest skips the"
                            + " later backups, which are of the data that has replaced it.");
        } else if (base.isPresent() && base.get().suspect()) {
            warnings.add(
                    "Newer points exist, but --latest skips their backup %s: %s. To restore the newest, use --to-revision %s@%d."
                            .formatted(
                                    base.get().id(),
                                    base.get().suspicions().getFirst().message(),
                                    newest.lineage(),
                                    newest.last()));
            warnings.add(howToAccept(base.get()));
        }
    }

    private static String howToAccept(Backup suspect) {
        return "To accept that backup, run: " + suspect.acceptLoss().text();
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

    /// Warns about users and roles, which come from the snapshot because a watch does not report
    /// them.
    private static void auth(RestorableCatalog catalog, RestoreChain chain, List<String> warnings) {
        var auth = chain.base().manifest().auth();
        if (auth.enabled()) {
            warnings.add(
                    "Authentication is enabled. Users and passwords are restored from the"
                            + " snapshot.");
        }
        var last = chain.segments().isEmpty() ? null : chain.segments().getLast().segment().auth();
        // The archiver notices a change only seconds later, so the next snapshot is evidence too.
        var next =
                catalog.bases(chain.lineage()).stream()
                        .map(Backup::manifest)
                        .filter(later -> later.revision() >= chain.revision())
                        .filter(later -> later.takenAt().isAfter(chain.base().manifest().takenAt()))
                        .map(Manifest::auth)
                        .findFirst()
                        .orElse(auth);
        if (!auth.enabled()
                && (next.enabled() || (last != null && last.revision() >= 0 && last.enabled()))) {
            warnings.add(
                    "Authentication is off in the restored data, because it was enabled after the"
                            + " snapshot. Enable it again before clients connect.");
        }
        if (last != null && last.revision() < 0) {
            warnings.add(
                    "Users, roles and the authentication setting are restored from the snapshot. It"
                            + " is unknown whether they changed later.");
        } else if (last != null && last.revision() != auth.revision()) {
            warnings.add(
                    "Users or roles changed between the snapshot and %s. Those changes are not restored."
                            .formatted(
                                    Text.exactTime(
                                            chain.segments().getLast().segment().notAfter())));
        } else if (chain.truncates() && auth.enabled()) {
            warnings.add(
                    "Users and roles may have changed between the restored revision and the"
                            + " snapshot.");
        } else if (next.revision() != auth.revision()
                && chain.revision() > chain.base().manifest().revision()) {
            warnings.add(
                    "Users or roles changed between this snapshot and the next one. They are"
                            + " restored from this snapshot.");
        }
    }
}
