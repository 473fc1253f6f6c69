package dev.quorate.backup.schedule;

import com.fasterxml.jackson.annotation.JsonProperty;

import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/// The persistent status of a schedule.
///
/// @param settled the last completed slot; all earlier slots count as completed too
/// @param attempt the attempt in progress, whose process may have exited
/// @param failures the number of consecutive failed attempts
/// @param troubles the total number of attempts that failed or ended with a warning
/// @param waitingFor the reason for the current deferral; empty if there is none
/// @param putOffAt the time of the latest deferral
/// @param good the last successful attempt
/// @param problem the problem of the last attempt; empty if it succeeded
public record ScheduleStatus(
        int format,
        @JsonProperty("completedSlot") Optional<Instant> settled,
        Optional<Attempt> attempt,
        int failures,
        @JsonProperty("totalProblems") long troubles,
        String waitingFor,
        @JsonProperty("deferredAt") Optional<Instant> putOffAt,
        @JsonProperty("lastSuccess") Optional<Success> good,
        Optional<Problem> problem) {
    public static final int FORMAT = 1;

    public static final ScheduleStatus NEW =
            new ScheduleStatus(
                    FORMAT,
                    Optional.empty(),
                    Optional.empty(),
                    0,
                    0L,
                    "",
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());

    /// An attempt in progress.
    ///
    /// @param begunAt the time of its first side effect
    public record Attempt(Instant slot, @JsonProperty("startedAt") Instant begunAt) {}

    /// A successful attempt.
    ///
    /// @param note a short description of the work
    public record Success(
            Instant slot,
            @JsonProperty("startedAt") Instant begunAt,
            Instant endedAt,
            @JsonProperty("message") String note) {}

    /// A failure or warning.
    ///
    /// @param remedy a suggested command; may be empty
    public record Problem(Instant slot, Instant at, String text, String remedy) {}

    public ScheduleStatus begun(Instant slot, Instant now) {
        return new ScheduleStatus(
                format,
                settled,
                Optional.of(new Attempt(slot, now)),
                failures,
                troubles,
                "",
                Optional.empty(),
                good,
                problem);
    }

    /// Records a success, which completes the slot.
    public ScheduleStatus done(Instant slot, Instant begunAt, Instant now, String note) {
        return new ScheduleStatus(
                format,
                Optional.of(slot),
                Optional.empty(),
                0,
                troubles,
                "",
                Optional.empty(),
                Optional.of(new Success(slot, begunAt, now, note)),
                Optional.empty());
    }

    /// Records a warning. The slot is completed, because a retry would not help.
    public ScheduleStatus found(Instant slot, Instant now, String text, String remedy) {
        return new ScheduleStatus(
                format,
                Optional.of(slot),
                Optional.empty(),
                0,
                troubles + 1,
                "",
                Optional.empty(),
                good,
                Optional.of(new Problem(slot, now, text, remedy)));
    }

    /// Records a failure. The slot will be retried.
    public ScheduleStatus failed(Instant slot, Instant now, String text, String remedy) {
        return new ScheduleStatus(
                format,
                settled,
                Optional.empty(),
                failures + 1,
                troubles + 1,
                "",
                Optional.empty(),
                good,
                Optional.of(new Problem(slot, now, text, remedy)));
    }

    /// Records a deferral for a transient reason.
    public ScheduleStatus putOff(Instant now, String reason) {
        return new ScheduleStatus(
                format,
                settled,
                attempt,
                failures,
                troubles,
                reason,
                Optional.of(now),
                good,
                problem);
    }

    /// Returns the start of the attempt in progress, or the end of the last one.
    public Optional<Instant> lastTried() {
        return Stream.of(
                        attempt.map(Attempt::begunAt),
                        good.map(Success::endedAt),
                        problem.map(Problem::at))
                .flatMap(Optional::stream)
                .max(Comparator.naturalOrder());
    }
}
