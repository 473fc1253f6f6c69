package dev.quorate.backup.catalog;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.Versioned;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.Incarnation;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Records how a lineage started. It is written once, as `lineages/<lineage>.json`.
///
/// @param incarnation also etcd's initial cluster token, if the cluster is managed
/// @param clusterId etcd's cluster ID
/// @param origin the parent lineage and fork revision; empty for a cluster that started empty
/// @param fork present if the parent remains open for another writer or cluster
@Versioned(format = 1, positive = "parent.forkRevision")
public record LineageManifest(
        LineageId lineage,
        Incarnation incarnation,
        ClusterId clusterId,
        @JsonProperty("parent") Optional<LineageOrigin> origin,
        Instant openedAt,
        Optional<Fork> fork) {
    /// Creates the record of a lineage that replaces its parent, or has none.
    public LineageManifest(
            LineageId lineage,
            Incarnation incarnation,
            ClusterId clusterId,
            Optional<LineageOrigin> origin,
            Instant openedAt) {
        this(lineage, incarnation, clusterId, origin, openedAt, Optional.empty());
    }

    /// Says which objects of the parent, after the fork revision, belong to this lineage's history.
    ///
    /// @param segments the last segments that belong to it, and with them all that lead there
    public record Fork(Kind kind, List<SegmentEnd> segments, List<BackupId> backups) {
        public static final Fork MINORITY = new Fork(Kind.MINORITY, List.of(), List.of());
        public static final Fork UNCONFIRMED = new Fork(Kind.UNCONFIRMED, List.of(), List.of());

        /// The cause of a fork. The names are part of the repository format.
        public enum Kind {
            /// Another writer has stored different data in the parent.
            DIVERGED,
            /// The lineage holds the unrelated data of a minority of the members.
            MINORITY,
            /// It is unknown which writer's backups the lineage continues, so it has no past.
            UNCONFIRMED
        }

        public Fork {
            segments = List.copyOf(segments);
            backups = List.copyOf(backups);
        }
    }

    /// The last revision of a segment, and the keyspace digest after it.
    public record SegmentEnd(long revision, PublishedDigest digest) {}

    /// Returns the lineage that this one has left after a rollback or a fork, but not a restore.
    public Optional<LineageId> predecessor() {
        if (fork.isPresent()) {
            return origin.map(LineageOrigin::lineage);
        }
        return origin.map(LineageOrigin::lineage)
                .filter(parent -> !first() && parent.clusterId().equals(lineage.clusterId()));
    }

    /// Returns the point of another lineage whose data this one is known to continue. After a
    /// rollback, the origin is only the end of the parent, and nothing records how far back the
    /// cluster went.
    public Optional<LineageOrigin> continued() {
        return predecessor().isEmpty() || forkedAs(Fork.Kind.DIVERGED) ? origin : Optional.empty();
    }

    /// Returns whether the lineage began with a fork of this kind.
    public boolean forkedAs(Fork.Kind kind) {
        return fork.isPresent() && fork.get().kind() == kind;
    }

    /// Returns whether a creation, an adoption or a restore began this lineage.
    public boolean first() {
        return lineage.isOf(incarnation);
    }

    /// Returns whether this lineage descends from an in-place restore after an incarnation began.
    public boolean replaces(Incarnation other) {
        return incarnation.began().isAfter(other.began());
    }
}
