package dev.quorate.backup.history;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.log.segment.Segment;

import java.util.Comparator;
import java.util.Optional;

/// The state that a cluster had at one revision, according to a snapshot or to archived changes.
///
/// @param first the first revision that the record describes: the start of a segment, or `revision`
/// @param backup the snapshot; empty for archived changes
public record RecordedState(
        LineageId lineage,
        long first,
        long revision,
        PublishedDigest digest,
        Optional<BackupId> backup) {
    public static final Comparator<RecordedState> BY_REVISION =
            Comparator.comparingLong(RecordedState::revision);

    public static RecordedState of(Manifest snapshot) {
        return ofSnapshot(snapshot.lineage(), snapshot.id(), snapshot.keyspace().digest());
    }

    /// Returns the state at the end of a segment.
    public static RecordedState of(Segment segment) {
        return new RecordedState(
                segment.lineage(),
                segment.first(),
                segment.last(),
                segment.keyspace().after(),
                Optional.empty());
    }

    public static RecordedState ofSnapshot(LineageId lineage, BackupId id, PublishedDigest digest) {
        return new RecordedState(lineage, id.revision(), id.revision(), digest, Optional.of(id));
    }

    public static RecordedState ofArchive(
            LineageId lineage, long revision, PublishedDigest digest) {
        return new RecordedState(lineage, revision, revision, digest, Optional.empty());
    }
}
