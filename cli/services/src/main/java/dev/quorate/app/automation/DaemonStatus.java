package dev.quorate.app.automation;

import dev.quorate.app.notify.Alerting;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.DaemonDecision;
import dev.quorate.manager.state.LockManager.Holder;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The result of `daemon status`: the active daemon, if any, and its last decision for each
/// cluster.
///
/// @param pid the process of the first of `daemons`
/// @param daemons the active daemons; several only if the state is shared
/// @param shared whether daemons on several machines can use the state
/// @param alerting where the daemon of this machine sends notifications and the heartbeat
public record DaemonStatus(
        boolean running,
        Optional<Long> pid,
        Optional<Instant> since,
        Optional<String> user,
        boolean shared,
        List<Instance> daemons,
        List<Entry> clusters,
        Alerting alerting) {
    /// The process of an active daemon.
    public record Instance(String machine, long pid) {
        static Instance of(Holder holder) {
            return new Instance(holder.machine(), holder.pid());
        }

        public String label() {
            return "%s (pid %d)".formatted(machine, pid);
        }
    }

    /// The daemon's view of one cluster.
    ///
    /// @param daemon the daemon that monitors the cluster
    /// @param decision the last decision; empty if there is none yet, or if it is unreadable
    /// @param conditions the conditions that have begun and not ended; empty if no daemon is
    ///   running
    public record Entry(
            String name,
            Optional<Instance> daemon,
            Optional<DaemonDecision> decision,
            List<Condition> conditions) {}

    /// Returns whether a daemon is running and has found every cluster healthy, without warnings.
    public boolean healthy() {
        return running
                && clusters.stream()
                        .allMatch(entry ->
                                entry.daemon().isPresent()
                                        && entry.decision()
                                                .filter(DaemonDecision::healthy)
                                                .isPresent()
                                        && entry.conditions().stream()
                                                .noneMatch(Condition::needsAttention));
    }
}
