package dev.quorate.app.notify;

import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;

import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;

/// The incidents of a cluster at one time.
///
/// @param planned whether Quorate's own work explains a condition; asked only before a notification
/// @param config has the labels and the runbook of the alerts
public record ClusterCheck(
        String cluster,
        List<Incident> incidents,
        Predicate<Condition> planned,
        DaemonConfig config,
        Instant now) {
    ClusterCheck withPlanned(Predicate<Condition> other) {
        return new ClusterCheck(cluster, incidents, other, config, now);
    }
}
