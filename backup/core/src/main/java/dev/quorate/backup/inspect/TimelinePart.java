package dev.quorate.backup.inspect;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;

import java.time.Instant;
import java.util.List;

/// A range of revisions in one lineage, classified by the source of its history.
public sealed interface TimelinePart {
    RevisionRange revisions();

    default LineageId lineage() {
        return revisions().lineage();
    }

    default long first() {
        return revisions().first();
    }

    default long last() {
        return revisions().last();
    }

    /// Returns the earliest possible time of the first revision.
    Instant notBefore();

    /// Returns the latest possible time of the last revision.
    Instant notAfter();

    /// Revisions whose changes and times are in archive segments.
    record Logged(RevisionRange revisions, Instant notBefore, Instant notAfter)
            implements TimelinePart {}

    /// Revisions whose changes, without times, are in a snapshot's uncompacted history.
    record Stored(RevisionRange revisions, Instant notBefore, Instant notAfter, Manifest snapshot)
            implements TimelinePart {}

    /// Revisions whose changes are not available.
    ///
    /// @param reasons the causes, each a complete clause
    record Missing(
            RevisionRange revisions, Instant notBefore, Instant notAfter, List<String> reasons)
            implements TimelinePart {
        public Missing {
            reasons = List.copyOf(reasons);
        }
    }
}
