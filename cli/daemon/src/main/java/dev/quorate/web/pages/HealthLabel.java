package dev.quorate.web.pages;

import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Health;

import java.time.Instant;

/// The word that a page shows for a cluster, worst first. It is the cluster's health, except that
/// warnings are visible and that an old probe never counts as healthy.
enum HealthLabel {
    CRITICAL(Mark.BAD),
    UNKNOWN(Mark.BAD),
    DEGRADED(Mark.WARNING),
    STALE(Mark.UNKNOWN),
    WARNING(Mark.WARNING),
    HEALTHY(Mark.OK);

    final Mark mark;

    HealthLabel(Mark mark) {
        this.mark = mark;
    }

    static HealthLabel of(LiveStatus.Entry entry, Instant now) {
        if (entry.status().isEmpty()) {
            return UNKNOWN;
        }
        var status = entry.status().get();
        if (status.health() != Health.HEALTHY) {
            return valueOf(status.health().name());
        }
        if (entry.staleness(now).isPresent()) {
            return STALE;
        }
        return status.conditions().stream().anyMatch(Condition::needsAttention) ? WARNING : HEALTHY;
    }
}
