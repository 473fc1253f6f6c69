package dev.quorate.backup.inspect;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;

import java.time.Instant;
import java.util.List;

/// A burst of deletions in one group of keys.
///
/// @param prefix the common prefix of the keys, or the whole key for a single deletion
/// @param excluded the prefixes of other deletions below `prefix` in the same revisions
/// @param routine true if the keys keep coming and going, as locks and queue items do
/// @param kubernetes true if a key is below the prefix of a Kubernetes API server
/// @param deletions the number of deletions; a key that was recreated and deleted again counts
///   twice
/// @param from the earliest possible time of the first deletion
/// @param until the latest possible time of the last deletion
/// @param timed true if the times were recorded for these deletions, false if they bound a longer
///   range of revisions
public record MassDeletion(
        LineageId lineage,
        byte[] prefix,
        List<KeyScope.Prefix> excluded,
        boolean routine,
        boolean kubernetes,
        long deletions,
        long firstRevision,
        long lastRevision,
        Instant from,
        Instant until,
        boolean timed) {
    /// Returns the revision before the first deletion. It lacks keys that were both created and
    /// deleted during the burst.
    public long revisionBefore() {
        return firstRevision - 1;
    }

    /// Selects exactly these deletions within [#revisions].
    public ChangeSelection selection() {
        return ChangeSelection.deleted(prefix).excluding(excluded);
    }

    public RevisionRange revisions() {
        return new RevisionRange(lineage, firstRevision, lastRevision);
    }
}
