package dev.quorate.backup.inspect;

import dev.quorate.backup.format.LineageId;

import java.time.Instant;

/// A burst of deletions in one group of keys.
///
/// @param prefix the common prefix of the keys, or the whole key for a single deletion
/// @param deletions the number of deletions; a key that was recreated and deleted again counts
///   twice
/// @param from the earliest possible time of the first deletion
/// @param until the latest possible time of the last deletion
/// @param timed true if the times were recorded for these deletions, false if they bound a longer
///   range of revisions
public record MassDeletion(
        LineageId lineage,
        byte[] prefix,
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
}
