package dev.quorate.backup.catalog;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.Versioned;

import java.time.Instant;

/// Records a range of revisions that is missing from the archive, and why. It is stored as
/// `gaps/<lineage>/<first>-<last>.json`. Restoring a later revision needs a newer snapshot.
///
/// @param first the first missing revision
/// @param last the last missing revision
@Versioned(format = 1)
public record Gap(LineageId lineage, long first, long last, String reason, Instant recordedAt) {
    /// The reason for revisions that retention deleted. The text is part of the repository format.
    public static final String RETENTION = "removed by the retention policy";

    /// The reason for the revision just before the first segment after a change of store, and for
    /// revisions that were pruned before they were copied. The text is part of the repository
    /// format.
    public static final String PREVIOUS_STORE = "archived only to another backup store";

    /// The start of the reason for revisions that are archived, but may be wrong. The text is part
    /// of the repository format.
    private static final String MISMATCH = "the archive differs from a snapshot";

    public Gap {
        if (first < 1 || last < first) {
            throw new IllegalArgumentException(
                    "invalid revision range %d to %d".formatted(first, last));
        }
    }

    /// Returns the record of archived revisions that a snapshot has contradicted.
    ///
    /// @param differing a revision at which the keyspace digests differ
    public static Gap ofMismatch(
            LineageId lineage, long first, long last, long differing, Instant now) {
        return new Gap(
                lineage, first, last, "%s at revision %d".formatted(MISMATCH, differing), now);
    }

    /// Returns whether the revisions are archived, but a snapshot has contradicted them.
    public boolean mismatch() {
        return reason.startsWith(MISMATCH);
    }

    /// Returns whether the gap has any of the revisions `from` to `to`, inclusive.
    public boolean overlaps(LineageId of, long from, long to) {
        return lineage.equals(of) && Math.max(first, from) <= Math.min(last, to);
    }

    /// Returns whether the gap is expected and needs no warning.
    public boolean intended() {
        return reason.equals(RETENTION) || reason.equals(PREVIOUS_STORE);
    }

    private boolean covers(Gap other) {
        return lineage.equals(other.lineage) && first <= other.first && last >= other.last;
    }

    /// Returns whether a strictly larger gap makes this one redundant. A gap with the same range
    /// has the same object name, so it may be this very record.
    public boolean within(Gap other) {
        return intended() && other.intended() && other.covers(this) && !covers(other);
    }
}
