package dev.quorate.restore.plan;

import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.RecoveryWindow.Range;

import java.util.ArrayList;
import java.util.List;

/// What a person should know of a way before it is gone.
final class ChainWarnings {
    private ChainWarnings() {}

    static List<String> of(RestorableCatalog holdings, RestoreChain route) {
        var caveats = new ArrayList<String>();
        var base = route.base();
        if (base.level().compareTo(VerificationLevel.STRUCTURE) < 0) {
            caveats.add(
                    "The snapshot is only proven %s: structure and counts are checked when it is fetched."
                            .formatted(base.level().text()));
        }
        base.manifest().suspicions().forEach(caveats::add);
        if (route.truncates()) {
            caveats.add(
                    "No snapshot before it leads to revision %,d: it is cut out of a later one, of revision %,d."
                            .formatted(route.revision(), base.manifest().revision()));
        }
        auth(route, caveats);
        setBack(holdings, route, caveats);
        leftElsewhere(holdings, route, caveats);
        if (holdings.waiting() > 0) {
            caveats.add(
                    "%d segments of the archive are on this machine and not in the store yet, so their changes do not come back: quorate daemon run stores them."
                            .formatted(holdings.waiting()));
        }
        var alarming = holdings.log().alarming();
        if (!alarming.isEmpty()) {
            caveats.add(
                    "%d objects of the archive cannot be used: quorate backup window -c %s names them."
                            .formatted(alarming.size(), holdings.backups().cluster()));
        }
        return caveats;
    }

    private static void setBack(
            RestorableCatalog holdings, RestoreChain route, List<String> caveats) {
        holdings.missingBackup()
                .ifPresent(id ->
                        caveats.add(
                                "This manager took backup %s, and the store does not have it: the store was set back, or it was deleted."
                                        .formatted(id)));
        holdings.missingChanges()
                .filter(mark -> mark.lineage().equals(route.lineage()))
                .ifPresent(mark ->
                        caveats.add(
                                "The archive had come to revision %,d, and the store has it up to %,d: the store was set back, or segments were deleted."
                                        .formatted(
                                                mark.revision(),
                                                holdings.log().reached(mark.lineage()))));
    }

    /// A store that is a copy of the one before need not have all of it.
    private static void leftElsewhere(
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
                                "The archive had come to revision %,d in %s; this store leads to %,d at most."
                                        .formatted(
                                                other.archived().revision(), other.store(), here)));
    }

    /// A watch does not carry users and roles: they are those of the snapshot.
    private static void auth(RestoreChain route, List<String> caveats) {
        var auth = route.base().manifest().auth();
        if (auth.enabled()) {
            caveats.add(
                    "Authentication is on: users and passwords come back as the snapshot has"
                            + " them.");
        }
        var last = route.segments().isEmpty() ? null : route.segments().getLast().segment().auth();
        if (last != null && last.revision() < 0) {
            caveats.add(
                    "Whether users, roles or authentication itself were changed after the snapshot"
                            + " is not known: they come back as it has them.");
        } else if (last != null && last.revision() != auth.revision()) {
            caveats.add(
                    "Users or roles were changed after the snapshot, at least until %s: those changes do not come back."
                            .formatted(route.segments().getLast().segment().notAfter()));
        } else if (route.truncates() && auth.enabled()) {
            caveats.add("They may have been changed since that revision.");
        }
    }
}
