package dev.quorate.backup.catalog;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.Versioned;
import dev.quorate.manager.spec.value.Incarnations;

import java.time.Instant;
import java.util.Optional;

/// Records how a lineage started. It is written once, as `lineages/<lineage>.json`.
///
/// @param token the incarnation, which is also the cluster token of a managed cluster
/// @param clusterId etcd's cluster ID, 16 hexadecimal digits
/// @param origin the parent lineage and fork revision; empty for a cluster that started empty
@Versioned(format = 1, positive = "parent.forkRevision")
public record LineageManifest(
        LineageId lineage,
        String token,
        String clusterId,
        @JsonProperty("parent") Optional<LineageOrigin> origin,
        Instant openedAt) {
    /// Returns whether a creation, an adoption or a restore began this lineage.
    public boolean first() {
        return lineage.isOf(token);
    }

    /// Returns whether this lineage descends from an in-place restore after an incarnation began.
    public boolean replaces(String incarnation) {
        return Incarnations.began(token).isAfter(Incarnations.began(incarnation));
    }
}
