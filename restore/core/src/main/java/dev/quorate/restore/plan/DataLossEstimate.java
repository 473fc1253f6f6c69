package dev.quorate.restore.plan;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.restore.plan.RestorableCatalog.LineageEnd;
import dev.quorate.restore.plan.RestorePoint.DataLoss;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Estimates which changes after the restored revision are lost.
record DataLossEstimate(RestorableCatalog catalog, LogSearch log, Optional<LiveRevision> live) {
    DataLoss after(RestoreChain chain) throws IOException {
        var lineage = chain.lineage();
        var following = catalog.following(lineage, chain.revision());
        long archived = following.isEmpty() ? chain.revision() : following.getLast().last();
        // Even an unusable backup shows how far the cluster had advanced.
        long kept =
                catalog.backups().backups().stream()
                        .filter(backup -> backup.lineage().equals(lineage) && backup.trusted())
                        .mapToLong(backup -> backup.manifest().revision())
                        .max()
                        .orElse(0);
        // The running cluster says something only about the most recent lineage.
        Optional<LiveRevision> asked = catalog.isCurrent(lineage) ? live : Optional.empty();
        long last =
                Math.max(
                        Math.max(catalog.log().lastRevision(lineage), kept),
                        Math.max(chain.revision(), asked.map(LiveRevision::revision).orElse(0L)));
        // Without quorum, unreachable members may have higher revisions.
        var known = asked.filter(LiveRevision::certain).isPresent();
        return new DataLoss(
                last,
                last > archived ? Optional.empty() : events(following, chain.revision()),
                known,
                later(chain));
    }

    /// Returns the lineages that were written after the restored one.
    private List<LineageId> later(RestoreChain chain) {
        return catalog.lineageEnds().stream()
                .takeWhile(written ->
                        !written.lineage().equals(chain.lineage())
                                && written.until().isAfter(chain.base().manifest().takenAt()))
                .map(LineageEnd::lineage)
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
