package dev.quorate.restore.revert;

import dev.quorate.backup.format.LineageId;

import java.time.Instant;
import java.util.Optional;

/// The part of the history that a revert takes back, as the operator has named it.
public sealed interface RevertWindow {
    /// The changes between two times, both included.
    record Times(Instant since, Instant until) implements RevertWindow {}

    /// @param lineage empty for the history of the running cluster
    record Revisions(Optional<LineageId> lineage, long first, long last) implements RevertWindow {}

    /// The writes of an earlier revert.
    ///
    /// @param id in the cluster's history
    record Operation(String id) implements RevertWindow {}
}
