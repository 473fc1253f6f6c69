package dev.quorate.backup.schedule;

import java.time.Instant;

/// The next action for a schedule at a given time.
public sealed interface ScheduleDecision {
    /// The job is due now.
    ///
    /// @param slot the slot to run for; the run also covers earlier missed slots
    record Now(Instant slot, Reason reason) implements ScheduleDecision {}

    /// The job is not due before the given time.
    record Later(Instant at) implements ScheduleDecision {}

    /// The schedule is paused.
    record Paused() implements ScheduleDecision {}

    /// The cron expression has no more matches.
    record Never() implements ScheduleDecision {}

    /// The reason for a run.
    enum Reason {
        ON_TIME,
        /// The slot was missed, for example because no daemon was running.
        MADE_UP,
        /// An earlier attempt started, but its process exited.
        INTERRUPTED,
        /// An earlier attempt was deferred.
        PUT_OFF,
        RETRY,
        /// An operator started the run.
        ASKED;

        /// Returns the value used in output and stored records.
        public String text() {
            return switch (this) {
                case ON_TIME -> "scheduled";
                case MADE_UP -> "catch-up";
                case INTERRUPTED -> "interrupted";
                case PUT_OFF -> "deferred";
                case RETRY -> "retry";
                case ASKED -> "manual";
            };
        }
    }
}
