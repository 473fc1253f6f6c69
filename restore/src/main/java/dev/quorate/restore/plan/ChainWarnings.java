package dev.quorate.restore.plan;

import dev.quorate.Text;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.RecoveryWindow.Range;

import java.util.ArrayList;
import java.util.List;

/// Lists the warnings about a restore chain that the operator should read before restoring.
final class ChainWarnings {
    private ChainWarnings() {}

    static List<String> of(RestorableCatalog holdings, RestoreChain route) {
        var caveats = new ArrayList<String>();
        var base = route.base();
        if (base.level().compareTo(VerificationLevel.STRUCTURE) < 0) {
            caveats.add(
                    "The backup is verified only at level %s. Its structure is checked after the download."
                            .formatted(base.level().text()));
        }
        base.manifest().suspicions().forEach(caveats::add);
        if (route.truncates()) {
            caveats.add(
                    "No earlier backup reaches revision %d, so a later backup (revision %d) is truncated to it."
                            .formatted(route.revision(), base.manifest().revision()));
        }
        auth(route, caveats);
        rolledBack(holdings, route, caveats);
        incompleteCopy(holdings, route, caveats);
        if (holdings.waiting() > 0) {
            caveats.add(
                    "%s not been uploaded from this machine and will not be restored. Upload with: quorate daemon run"
                            .formatted(
                                    Text.count(
                                            holdings.waiting(),
                                            "archive segment has",
                                            "archive segments have")));
        }
        var alarming = holdings.log().alarming();
        if (!alarming.isEmpty()) {
            caveats.add(
                    "%s unusable. For details, run: quorate backup window -c %s"
                            .formatted(
                                    Text.count(
                                            alarming.size(),
                                            "archive object is",
                                            "archive objects are"),
                                    holdings.backups().cluster()));
        }
        return caveats;
    }

    private static void rolledBack(
            RestorableCatalog holdings, RestoreChain route, List<String> caveats) {
        holdings.missingBackup()
                .ifPresent(id ->
                        caveats.add(
                                "Backup %s is missing from the backup store: it was deleted, or the store was rolled back."
                                        .formatted(id)));
        holdings.missingChanges()
                .filter(mark -> mark.lineage().equals(route.lineage()))
                .ifPresent(mark ->
                        caveats.add(
                                "The archive reached revision %d, but the backup store ends at %d: segments were deleted, or the store was rolled back."
                                        .formatted(
                                                mark.revision(),
                                                holdings.log().reached(mark.lineage()))));
    }

    /// Warns if the backup store is an incomplete copy of the previous one.
    private static void incompleteCopy(
            RestorableCatalog holdings, RestoreChain route, List<String> caveats) {
        long here =
                holdings.window().ranges().stream()
                        .filter(range -> range.lineage().equals(route.lineage()))
                        .mapToLong(Range::last)
                        .max()
                        .orElse(0);
        holdings.highest()
                .elsewhere()
                .filter(other ->
                        other.archived().lineage().equals(route.lineage())
                                && other.archived().revision() > here)
                .ifPresent(other ->
                        caveats.add(
                                "The archive reached revision %d in %s; this backup store ends at revision %d."
                                        .formatted(
                                                other.archived().revision(), other.store(), here)));
    }

    /// Warns about users and roles, which come from the snapshot because a watch does not report
    /// them.
    private static void auth(RestoreChain route, List<String> caveats) {
        var auth = route.base().manifest().auth();
        if (auth.enabled()) {
            caveats.add(
                    "Authentication is enabled. Users and passwords are restored from the"
                            + " snapshot.");
        }
        var last = route.segments().isEmpty() ? null : route.segments().getLast().segment().auth();
        if (last != null && last.revision() < 0) {
            caveats.add(
                    "Users, roles and the authentication setting are restored from the snapshot. It"
                            + " is unknown whether they changed later.");
        } else if (last != null && last.revision() != auth.revision()) {
            caveats.add(
                    "Users or roles changed between the snapshot and %s. Those changes are not restored."
                            .formatted(
                                    Text.exactTime(
                                            route.segments().getLast().segment().notAfter())));
        } else if (route.truncates() && auth.enabled()) {
            caveats.add(
                    "Users and roles may have changed between the restored revision and the"
                            + " snapshot.");
        }
    }
}
