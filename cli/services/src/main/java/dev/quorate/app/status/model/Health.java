package dev.quorate.app.status.model;

import java.util.List;

/// The verdict on a cluster, derived from its conditions.
public enum Health {
    HEALTHY,
    DEGRADED,
    CRITICAL,
    /// No member responds, all refuse access, or this machine is too busy to tell. The cluster may
    /// be down, or only unreachable from this machine.
    UNKNOWN;

    public static Health of(List<Condition> conditions) {
        if (conditions.stream()
                .anyMatch(each ->
                        each.reason() == Condition.Reason.UNREACHABLE
                                || each.reason() == Condition.Reason.MANAGER_STARVED
                                || each.reason() == Condition.Reason.ACCESS_REFUSED)) {
            return UNKNOWN;
        }
        if (conditions.stream().anyMatch(each -> each.severity() == Condition.Severity.CRITICAL)) {
            return CRITICAL;
        }
        return conditions.stream().anyMatch(Condition::affectsHealth) ? DEGRADED : HEALTHY;
    }
}
