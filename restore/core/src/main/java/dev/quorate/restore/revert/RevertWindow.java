package dev.quorate.restore.revert;

import dev.quorate.backup.format.LineageId;

import java.time.Instant;
import java.util.Optional;

/// The part of the history that a revert takes back, as the operator has named it.
public sealed interface RevertWindow {
    /// The changes between two times, both included.
    ///
    /// @param untilNow whether the window ends with the cluster's present revision. The archive may
    ///   give the newest changes a later time than `until`.
    record Times(Instant since, Instant until, boolean untilNow) implements RevertWindow {
        public Times(Instant since, Instant until) {
            this(since, until, false);
        }
    }

    /// @param lineage empty for the history of the running cluster
    record Revisions(Optional<LineageId> lineage, long first, long last) implements RevertWindow {}

    /// The writes of an earlier revert.
    ///
    /// @param id in the cluster's history
    record Operation(String id) implements RevertWindow {}
}
