package dev.quorate.backup.catalog;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.format.Versioned;
import dev.quorate.backup.store.ObjectKey;

import java.time.Instant;
import java.util.Optional;

/// Records a range of revisions that is missing from the archive, and why. It is stored as
/// `gaps/<lineage>/<first>-<last>.json`. Restoring a later revision needs a newer snapshot.
///
/// @param first the first missing revision
/// @param last the last missing revision
/// @param reason the cause in words, for the operator; no behavior depends on its wording
/// @param acceptedAt when an operator accepted the loss, which ends its reports but restores
///   nothing
@Versioned(format = 1)
public record Gap(
        LineageId lineage,
        @JsonProperty("firstRevision") long first,
        @JsonProperty("lastRevision") long last,
        Kind kind,
        String reason,
        Instant recordedAt,
        Optional<Instant> acceptedAt) {

    /// The cause of a gap. The names are part of the repository format.
    public enum Kind {
        /// The changes were not archived, or are no longer in the store.
        LOST,
        /// The changes are archived, but a snapshot has contradicted them.
        MISMATCH,
        /// Retention has deleted the changes.
        RETENTION,
        /// The revision just before the first segment after a change of store, or revisions that
        /// were pruned before they were copied.
        PREVIOUS_STORE
    }

    public Gap {
        if (first < 1 || last < first) {
            throw new IllegalArgumentException(
                    "invalid revision range %d to %d".formatted(first, last));
        }
    }

    private Gap(
            LineageId lineage,
            long first,
            long last,
            Kind kind,
            String reason,
            Instant recordedAt) {
        this(lineage, first, last, kind, reason, recordedAt, Optional.empty());
    }

    public static Gap ofLoss(LineageId lineage, long first, long last, String reason, Instant now) {
        return new Gap(lineage, first, last, Kind.LOST, reason, now);
    }

    /// Returns the record that retention has deleted the changes up to a revision.
    public static Gap ofRetention(LineageId lineage, long last, Instant now) {
        return new Gap(lineage, 1, last, Kind.RETENTION, "removed by the retention policy", now);
    }

    public static Gap ofPreviousStore(LineageId lineage, long first, long last, Instant now) {
        return new Gap(
                lineage,
                first,
                last,
                Kind.PREVIOUS_STORE,
                "archived only to another backup store",
                now);
    }

    /// Returns the record of archived revisions that a snapshot has contradicted.
    ///
    /// @param differing a revision at which the keyspace digests differ
    public static Gap ofMismatch(
            LineageId lineage, long first, long last, long differing, Instant now) {
        String reason = "the archive differs from a snapshot at revision " + differing;
        return new Gap(lineage, first, last, Kind.MISMATCH, reason, now);
    }

    /// Returns the worst that a record of these revisions can have said. It is never stored.
    public static Gap ofUnusableRecord(ObjectKey key, LineageId lineage, long first, long last) {
        String reason = "the unusable record %s may report a mismatch".formatted(key);
        return new Gap(lineage, first, last, Kind.MISMATCH, reason, Instant.EPOCH);
    }

    public Gap asAccepted(Instant now) {
        return new Gap(lineage, first, last, kind, reason, recordedAt, Optional.of(now));
    }

    public boolean accepted() {
        return acceptedAt.isPresent();
    }

    public RevisionRange revisions() {
        return new RevisionRange(lineage, first, last);
    }

    /// Returns whether the revisions are archived, but a snapshot has contradicted them.
    public boolean mismatch() {
        return kind == Kind.MISMATCH;
    }

    /// Returns whether the gap has any of the revisions `from` to `to`, inclusive.
    public boolean overlaps(LineageId of, long from, long to) {
        return lineage.equals(of) && Math.max(first, from) <= Math.min(last, to);
    }

    /// Returns whether the gap is expected and needs no warning.
    public boolean intended() {
        return kind == Kind.RETENTION || kind == Kind.PREVIOUS_STORE;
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
