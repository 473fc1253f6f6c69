package dev.quorate.backup.inspect;

import dev.quorate.backup.format.LineageId;

import java.time.Duration;
import java.time.Instant;

/// Deletions of keys of one group, shortly after each other.
///
/// @param prefix that all of the keys have; of a single one the whole key
/// @param deletions how many; a key that was put again and deleted again counts twice
/// @param firstRevision of the first deletion
/// @param lastRevision of the last one
/// @param from when the first was made, at the earliest
/// @param until when the last had been made
/// @param timed whether the times are those of the deletions; otherwise they are of a longer
///   stretch that these lie in
public record MassDeletion(
        LineageId lineage,
        byte[] prefix,
        long deletions,
        long firstRevision,
        long lastRevision,
        Instant from,
        Instant until,
        boolean timed) {
    /// The last one before the first deletion. What was made after it and deleted in the burst is
    /// not in it.
    public long revisionBefore() {
        return firstRevision - 1;
    }

    public Duration took() {
        return Duration.between(from, until);
    }
}
