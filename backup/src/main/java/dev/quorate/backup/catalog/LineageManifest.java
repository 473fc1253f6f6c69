package dev.quorate.backup.catalog;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.Versioned;

import java.time.Instant;
import java.util.Optional;

/// Records how a lineage started. It is written once, as `lineages/<lineage>.json`.
///
/// @param token etcd's initial cluster token, from which the cluster ID is derived
/// @param clusterId etcd's cluster ID, 16 hexadecimal digits
/// @param origin the parent lineage and fork revision; empty for a cluster that started empty
@Versioned(format = 1, positive = "parent.forkRevision")
public record LineageManifest(
        LineageId lineage,
        String token,
        String clusterId,
        @JsonProperty("parent") Optional<LineageOrigin> origin,
        Instant openedAt) {}
