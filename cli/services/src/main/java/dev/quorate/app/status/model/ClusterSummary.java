package dev.quorate.app.status.model;

import dev.quorate.manager.state.ClusterRecord.State;

import java.util.Optional;

/// One row of `cluster list`. Unknown values are empty.
///
/// @param lifecycle empty if the cluster's files in the state directory cannot be read
public record ClusterSummary(
        String name,
        Optional<Lifecycle> lifecycle,
        Health health,
        Optional<Integer> members,
        Optional<String> etcdVersion,
        Optional<Long> revision) {
    /// Refines [State] with `FORGOTTEN`, the end of an adopted cluster.
    public enum Lifecycle {
        BOOTSTRAPPING,
        ACTIVE,
        RESTORING,
        DESTROYING,
        DESTROYED,
        FORGOTTEN
    }

    /// Returns the row of an active cluster.
    public static ClusterSummary of(ClusterStatus status) {
        Optional<Integer> members = Optional.empty();
        if (!status.clusterId().isEmpty()) {
            members = Optional.of(status.members().size());
        }
        return new ClusterSummary(
                status.name(),
                Optional.of(Lifecycle.ACTIVE),
                status.health(),
                members,
                status.knownEtcdVersion(),
                status.revision());
    }

    public ClusterSummary in(State state) {
        Lifecycle shown =
                switch (state) {
                    case BOOTSTRAPPING -> Lifecycle.BOOTSTRAPPING;
                    case ACTIVE -> Lifecycle.ACTIVE;
                    case RESTORING -> Lifecycle.RESTORING;
                    case DESTROYING -> Lifecycle.DESTROYING;
                    case DESTROYED -> Lifecycle.DESTROYED;
                };
        return new ClusterSummary(name, Optional.of(shown), health, members, etcdVersion, revision);
    }

    public static ClusterSummary unknown(String name) {
        return new ClusterSummary(
                name,
                Optional.empty(),
                Health.UNKNOWN,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /// Returns the health of an active cluster, and otherwise its lifecycle state.
    public String status() {
        return lifecycle
                .filter(state -> state != Lifecycle.ACTIVE)
                .map(Lifecycle::name)
                .orElse(health.name());
    }

    /// Returns whether the cluster's files in the state directory could be read.
    public boolean readable() {
        return lifecycle.isPresent();
    }
}
