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
        SCHEDULED,
        /// The slot was missed, for example because no daemon was running.
        CATCH_UP,
        /// An earlier attempt started, but its process exited.
        INTERRUPTED,
        /// An earlier attempt was deferred.
        DEFERRED,
        RETRY,
        /// An operator started the run.
        MANUAL;

        /// Returns the value used in output and stored records.
        public String text() {
            return switch (this) {
                case SCHEDULED -> "scheduled";
                case CATCH_UP -> "catch-up";
                case INTERRUPTED -> "interrupted";
                case DEFERRED -> "deferred";
                case RETRY -> "retry";
                case MANUAL -> "manual";
            };
        }
    }
}
