package dev.quorate.manager.state;

import dev.quorate.Remedy;

import java.time.Instant;
import java.util.Optional;

/// An entry in a cluster's event log.
///
/// @param kind `wait`, `refuse`, `pause`, `resume`, `maintenance`, `lineage`, `adopt`, `forget`,
///   `apply`, `backup-prune` or `daemon`
/// @param code the error code of a refusal, otherwise empty
/// @param text the reason
/// @param remedy the next commands for the operator, one per line; may be empty
/// @param endedAt present on the entry that ends an earlier one with the same `at`
public record ClusterEvent(
        int format,
        Instant at,
        String kind,
        String code,
        String text,
        Remedy remedy,
        String user,
        Optional<Instant> endedAt) {
    /// The kind of an event that ends when its prune is complete.
    public static final String BACKUP_PRUNE = "backup-prune";

    private static final int FORMAT = 1;

    public static ClusterEvent of(Instant at, String kind, String text, String user) {
        return new ClusterEvent(FORMAT, at, kind, "", text, Remedy.NONE, user, Optional.empty());
    }

    public static ClusterEvent refusal(
            Instant at, String code, String text, Remedy remedy, String user) {
        return new ClusterEvent(FORMAT, at, "refuse", code, text, remedy, user, Optional.empty());
    }

    public ClusterEvent ended(Instant when) {
        return new ClusterEvent(format, at, kind, code, text, remedy, user, Optional.of(when));
    }

    /// Returns whether this is the open event that `end` closes.
    public boolean isEndedBy(ClusterEvent end) {
        return endedAt.isEmpty()
                && at.equals(end.at)
                && kind.equals(end.kind)
                && code.equals(end.code)
                && text.equals(end.text);
    }

    /// Returns whether this is a wait or refusal that has not ended.
    public boolean ongoing() {
        return endedAt.isEmpty() && (kind.equals("wait") || kind.equals("refuse"));
    }
}
