package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.log.LogCatalog.Entry;

import java.time.Instant;
import java.util.List;

/// A snapshot and the archive segments that lead from it to a revision. For a revision before the
/// snapshot's own, the snapshot is truncated.
///
/// @param segments in order and without gaps; empty if the snapshot alone is enough
public record RestoreChain(Backup base, long revision, List<Entry> segments) {
    public RestoreChain {
        segments = List.copyOf(segments);
    }

    public LineageId lineage() {
        return base.lineage();
    }

    /// Returns whether the changes after the revision are removed from the snapshot.
    public boolean truncates() {
        return revision < base.manifest().revision();
    }

    /// Returns whether the snapshot was taken after the revision, or after a time within it. Its
    /// users and roles may then be newer.
    boolean startsAfter(Instant time) {
        return startsAfter(base.manifest(), revision, time);
    }

    static boolean startsAfter(Manifest snapshot, long revision, Instant time) {
        return snapshot.revision() > revision
                || (snapshot.revision() == revision && snapshot.takenAt().isAfter(time));
    }

    /// Returns the state at the end of the last object, which may be after the revision.
    public RecordedState lastState() {
        return segments.isEmpty()
                ? RecordedState.of(base.manifest())
                : RecordedState.of(segments.getLast().segment());
    }

    /// Returns whether the snapshot, or the end of a segment, is this state.
    public boolean passesThrough(RecordedState state) {
        return RecordedState.of(base.manifest()).equals(state)
                || segments.stream()
                        .anyMatch(entry -> RecordedState.of(entry.segment()).equals(state));
    }

    /// Returns the stored size of the segments.
    public long segmentBytes() {
        return segments.stream().mapToLong(entry -> entry.segment().objectBytes()).sum();
    }

    /// Returns the uncompressed size of the segments.
    public long eventBytes() {
        return segments.stream().mapToLong(entry -> entry.segment().bodyBytes()).sum();
    }

    /// Returns the total download size.
    public long storedBytes() {
        return base.manifest().stored().bytes() + segmentBytes();
    }

    /// Returns the total uncompressed size.
    public long rawBytes() {
        return base.manifest().raw().bytes() + eventBytes();
    }
}
