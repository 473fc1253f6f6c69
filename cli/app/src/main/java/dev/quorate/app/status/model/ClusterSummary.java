package dev.quorate.app.status.model;

import dev.quorate.manager.state.ClusterRecord.State;

import java.util.Optional;

/// One row of `cluster list`. Unknown values are empty.
///
/// @param health the [Health] of an active cluster, otherwise its lifecycle state
public record ClusterSummary(
        String name,
        String health,
        Optional<Integer> members,
        Optional<String> version,
        Optional<Long> revision) {
    public static ClusterSummary of(ClusterStatus status) {
        Optional<Integer> members = Optional.empty();
        if (!status.clusterId().isEmpty()) {
            members = Optional.of(status.members().size());
        }
        return new ClusterSummary(
                status.name(),
                status.health().name(),
                members,
                Optional.of(status.etcdVersion()),
                status.revision());
    }

    /// Shows the lifecycle state instead of the health, unless the cluster is active.
    public ClusterSummary in(State state) {
        return state == State.ACTIVE
                ? this
                : new ClusterSummary(name, state.name(), members, version, revision);
    }

    public static ClusterSummary unknown(String name) {
        return new ClusterSummary(
                name, Health.UNKNOWN.name(), Optional.empty(), Optional.empty(), Optional.empty());
    }

    /// Returns whether the cluster's files in the state directory could be read.
    public boolean readable() {
        return version.isPresent();
    }
}
