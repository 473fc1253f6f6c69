package dev.quorate.app.status.model;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.status.RepositorySummary.Newest;
import dev.quorate.manager.state.ClusterRecord.State;

import java.time.Duration;
import java.time.Instant;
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
        Optional<Long> revision,
        Optional<Instant> lastBackupAt,
        Optional<Duration> rpoSeconds,
        Optional<LatestDrill.Report> lastDrill,
        Optional<Long> quotaUsedPercent,
        @JsonIgnore Optional<ClusterStatus> source) {
    /// Creates the row of a cluster that has no status.
    public ClusterSummary(
            String name,
            Optional<Lifecycle> lifecycle,
            Optional<Integer> members,
            Optional<String> etcdVersion) {
        this(
                name,
                lifecycle,
                Health.UNKNOWN,
                members,
                etcdVersion,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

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
        BackupStatus backups = status.protection();
        return new ClusterSummary(
                status.name(),
                Optional.of(Lifecycle.ACTIVE),
                status.health(),
                members,
                status.knownEtcdVersion(),
                status.revision(),
                backups.newest().map(Newest::takenAt),
                Optional.of(backups.rpo()),
                backups.drill().map(drill -> drill.report(backups.now())),
                status.quotaUsedPercent(),
                Optional.of(status));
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
        return new ClusterSummary(
                name,
                Optional.of(shown),
                health,
                members,
                etcdVersion,
                revision,
                lastBackupAt,
                rpoSeconds,
                lastDrill,
                quotaUsedPercent,
                source);
    }

    public static ClusterSummary unknown(String name) {
        return new ClusterSummary(name, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /// Returns the short form of a statement, or an empty string without a status.
    public String cell(Statement.Topic topic) {
        return source.map(status -> status.statement(topic).value()).orElse("");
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
