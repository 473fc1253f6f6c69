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
    /// The last decision for one cluster. It is empty if there is none yet, or if it is unreadable.
    public record Entry(String name, Optional<DaemonDecision> decision) {}

    /// Returns whether a daemon is running and has found every cluster healthy.
    public boolean healthy() {
        return running
                && clusters.stream()
                        .allMatch(entry ->
                                entry.decision().filter(DaemonDecision::healthy).isPresent());
    }
}
