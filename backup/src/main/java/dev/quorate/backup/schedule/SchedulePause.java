package dev.quorate.backup.schedule;

import java.time.Instant;
import java.util.Optional;

/// What persons have told a schedule.
///
/// @param pause while it lasts, the schedule does nothing
/// @param resumedAt when the last pause ended: what was due before is not made up
public record SchedulePause(Optional<Pause> pause, Optional<Instant> resumedAt) {
    public static final SchedulePause NONE = new SchedulePause(Optional.empty(), Optional.empty());

    public record Pause(String person, String reason, Instant since) {}

    public SchedulePause paused(Pause by) {
        return new SchedulePause(Optional.of(by), resumedAt);
    }

    public SchedulePause resumed(Instant at) {
        return new SchedulePause(Optional.empty(), Optional.of(at));
    }
}
