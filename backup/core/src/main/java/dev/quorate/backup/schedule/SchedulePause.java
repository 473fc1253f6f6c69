package dev.quorate.backup.schedule;

import com.fasterxml.jackson.annotation.JsonProperty;

import java.time.Instant;
import java.util.Optional;

/// The pause state of a schedule, as set by operators.
///
/// @param pause the current pause, if any
/// @param resumedAt the end of the last pause; earlier slots are not caught up
public record SchedulePause(Optional<Pause> pause, Optional<Instant> resumedAt) {
    public static final SchedulePause NONE = new SchedulePause(Optional.empty(), Optional.empty());

    public record Pause(@JsonProperty("user") String user, String reason, Instant since) {}

    public SchedulePause paused(Pause by) {
        return new SchedulePause(Optional.of(by), resumedAt);
    }

    public SchedulePause resumed(Instant at) {
        return new SchedulePause(Optional.empty(), Optional.of(at));
    }
}
