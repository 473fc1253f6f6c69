package dev.quorate.app.status;

import java.util.List;

/// The verdict on a cluster, derived from its conditions.
public enum Health {
    HEALTHY,
    DEGRADED,
    CRITICAL,
    /// No member responds, or all refuse access. The cluster may be down, or only unreachable from
    /// this machine.
    UNKNOWN;

    public static Health of(List<Condition> conditions) {
        if (conditions.stream()
                .anyMatch(each ->
                        each.type() == Condition.Type.UNREACHABLE
                                || each.type() == Condition.Type.ACCESS_REFUSED)) {
            return UNKNOWN;
        }
        if (conditions.stream().anyMatch(each -> each.severity() == Condition.Severity.CRITICAL)) {
            return CRITICAL;
        }
        return conditions.stream().anyMatch(Condition::affectsHealth) ? DEGRADED : HEALTHY;
    }
}
