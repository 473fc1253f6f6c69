package dev.quorate.app.status;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The result of `daemon status`: the active daemon, if any, and its last decision for each
/// cluster.
public record DaemonStatus(
        boolean running,
        Optional<Long> pid,
        Optional<Instant> since,
        Optional<String> user,
        List<Entry> clusters) {
    /// The daemon's view of one cluster.
    ///
    /// @param decision the last decision; empty if there is none yet, or if it is unreadable
    /// @param conditions the conditions that have begun and not ended; empty if no daemon is
    ///   running
    public record Entry(
            String name, Optional<DaemonDecision> decision, List<Condition> conditions) {}

    /// Returns whether a daemon is running and has found every cluster healthy, without warnings.
    public boolean healthy() {
        return running
                && clusters.stream()
                        .allMatch(entry ->
                                entry.decision().filter(DaemonDecision::healthy).isPresent()
                                        && entry.conditions().stream()
                                                .noneMatch(Condition::needsAttention));
    }
}
