package dev.quorate.backup.inspect;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;

import java.time.Instant;
import java.util.List;

/// A range of revisions in one lineage, classified by the source of its history.
public sealed interface RevisionRange {
    LineageId lineage();

    long first();

    long last();

    /// Returns the earliest possible time of the first revision.
    Instant notBefore();

    /// Returns the latest possible time of the last revision.
    Instant notAfter();

    /// Revisions whose changes and times are in archive segments.
    record Logged(LineageId lineage, long first, long last, Instant notBefore, Instant notAfter)
            implements RevisionRange {}

    /// Revisions whose changes, without times, are in a snapshot's uncompacted history.
    record Stored(
            LineageId lineage,
            long first,
            long last,
            Instant notBefore,
            Instant notAfter,
            Manifest snapshot)
            implements RevisionRange {}

    /// Revisions whose changes are not available.
    ///
    /// @param reasons the causes, each a complete clause
    record Missing(
            LineageId lineage,
            long first,
            long last,
            Instant notBefore,
            Instant notAfter,
            List<String> reasons)
            implements RevisionRange {
        public Missing {
            reasons = List.copyOf(reasons);
        }
    }
}
