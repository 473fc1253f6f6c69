package dev.quorate.restore.plan;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.restore.plan.RestorableCatalog.Written;
import dev.quorate.restore.plan.RestorePoint.Lost;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Estimates which changes after the restored revision are lost.
record DataLossEstimate(RestorableCatalog holdings, LogSearch log, Optional<LiveRevision> live) {
    Lost after(RestoreChain route) throws IOException {
        var lineage = route.lineage();
        var following = holdings.following(lineage, route.revision());
        long archived = following.isEmpty() ? route.revision() : following.getLast().last();
        // Even an unusable backup shows how far the cluster had advanced.
        long kept =
                holdings.backups().backups().stream()
                        .filter(backup ->
                                backup.lineage().equals(lineage)
                                        && holdings.signedByTrusted(backup))
                        .mapToLong(backup -> backup.manifest().revision())
                        .max()
                        .orElse(0);
        // The running cluster says something only about the most recent lineage.
        var asked = live.filter(_ -> holdings.isCurrent(lineage));
        long last =
                Math.max(
                        Math.max(archived, kept),
                        Math.max(route.revision(), asked.map(LiveRevision::revision).orElse(0L)));
        // Without quorum, unreachable members may have higher revisions.
        var known = asked.filter(LiveRevision::certain).isPresent();
        return new Lost(
                last,
                last > archived ? Optional.empty() : events(following, route.revision()),
                known,
                later(route));
    }

    /// Returns the lineages that were written after the restored one.
    private List<LineageId> later(RestoreChain route) {
        return holdings.written().stream()
                .takeWhile(written ->
                        !written.lineage().equals(route.lineage())
                                && written.until().isAfter(route.base().manifest().takenAt()))
                .map(Written::lineage)
                .toList();
    }

    private Optional<Long> events(List<Entry> following, long after) throws IOException {
        long events = 0;
        for (var segment : following) {
            var counted = log.events(segment, after);
            if (counted.isEmpty()) {
                return counted;
            }
            events += counted.get();
        }
        return Optional.of(events);
    }
}
