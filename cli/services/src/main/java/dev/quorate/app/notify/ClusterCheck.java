package dev.quorate.app.notify;

import dev.quorate.OperatorException;
import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The incidents of a cluster at one time.
///
/// @param planned whether Quorate's own work explains a condition; asked only before a notification
/// @param periodsSince the recorded conditions that have lasted beyond a time; asked only for a
///   resolution
/// @param config has the labels and the runbook of the alerts
public record ClusterCheck(
        String cluster,
        List<Incident> incidents,
        Predicate<Condition> planned,
        Repairs repairs,
        Function<Instant, List<ConditionPeriod>> periodsSince,
        DaemonConfig config,
        Instant now) {
    /// Returns the check of a stored cluster, and records it for the [RpoGrace].
    ///
    /// @param found all conditions of this check, including those that are not yet in an incident
    /// @param present is read only for a resolution
    public static ClusterCheck of(
            StoredClusterState state,
            List<Condition> found,
            List<Incident> incidents,
            Supplier<Optional<Incident.Context>> present,
            DaemonConfig config,
            Instant now) {
        return of(
                state,
                RpoGrace.checked(state, found, now),
                incidents,
                Repairs.of(state, present, now),
                config,
                now);
    }

    /// Returns the check for conditions that were not observed just now. They do not show that the
    /// backups have caught up.
    public static ClusterCheck ofEarlier(
            StoredClusterState state, List<Incident> incidents, DaemonConfig config, Instant now) {
        return of(
                state,
                RpoGrace.read(state),
                incidents,
                Repairs.of(state, Optional::empty, now),
                config,
                now);
    }

    private static ClusterCheck of(
            StoredClusterState state,
            RpoGrace grace,
            List<Incident> incidents,
            Repairs repairs,
            DaemonConfig config,
            Instant now) {
        var work = new PlannedWork(state, now);
        // The state is read once, so that a second use cannot block.
        var periods = new HashMap<Instant, List<ConditionPeriod>>();
        return new ClusterCheck(
                state.name(),
                incidents,
                each -> grace.covers(each, now) || work.explains(each),
                repairs,
                start -> periods.computeIfAbsent(start, _ -> periods(state, start, now)),
                config.forCluster(state),
                now);
    }

    private static List<ConditionPeriod> periods(
            StoredClusterState state, Instant start, Instant now) {
        if (state.store().problem().isPresent()) {
            return List.of();
        }
        try {
            return ConditionPeriod.read(state, start, now, now);
        } catch (IOException | UncheckedIOException | OperatorException _) {
            return List.of();
        }
    }

    ClusterCheck withPlanned(Predicate<Condition> other) {
        return new ClusterCheck(cluster, incidents, other, repairs, periodsSince, config, now);
    }
}
