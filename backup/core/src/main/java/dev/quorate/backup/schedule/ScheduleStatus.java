package dev.quorate.backup.schedule;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.Remedy;

import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/// The persistent status of a schedule.
///
/// @param completedSlot the last completed slot; all earlier slots count as completed too
/// @param attempt the attempt in progress, whose process may have exited
/// @param failures the number of consecutive failed attempts
/// @param totalProblems the total number of attempts that failed or ended with a warning
/// @param waitingFor the reason for the current deferral; empty if there is none
/// @param deferredAt the time of the latest deferral
/// @param lastSuccess the last successful attempt
/// @param problem the problem of the last attempt; empty if it succeeded
public record ScheduleStatus(
        int format,
        @JsonProperty("completedSlot") Optional<Instant> completedSlot,
        Optional<Attempt> attempt,
        int failures,
        @JsonProperty("totalProblems") long totalProblems,
        String waitingFor,
        @JsonProperty("deferredAt") Optional<Instant> deferredAt,
        @JsonProperty("lastSuccess") Optional<Success> lastSuccess,
        Optional<RunProblem> problem) {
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
    /// @param startedAt the time of its first side effect
    public record Attempt(Instant slot, @JsonProperty("startedAt") Instant startedAt) {}

    /// A successful attempt.
    ///
    /// @param message a short description of the work
    public record Success(
            Instant slot,
            @JsonProperty("startedAt") Instant startedAt,
            Instant endedAt,
            @JsonProperty("message") String message) {}

    /// A failure or warning.
    ///
    /// @param remedy a suggested command; may be empty
    public record RunProblem(Instant slot, Instant at, String text, Remedy remedy) {}

    static ScheduleStatus withoutRuns(Instant completedSlot) {
        return new ScheduleStatus(
                FORMAT,
                Optional.of(completedSlot),
                Optional.empty(),
                0,
                0L,
                "",
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    public ScheduleStatus started(Instant slot, Instant now) {
        return new ScheduleStatus(
                format,
                completedSlot,
                Optional.of(new Attempt(slot, now)),
                failures,
                totalProblems,
                "",
                Optional.empty(),
                lastSuccess,
                problem);
    }

    /// Records a success, which completes the slot.
    public ScheduleStatus succeeded(Instant slot, Instant startedAt, Instant now, String message) {
        return new ScheduleStatus(
                format,
                Optional.of(slot),
                Optional.empty(),
                0,
                totalProblems,
                "",
                Optional.empty(),
                Optional.of(new Success(slot, startedAt, now, message)),
                Optional.empty());
    }

    /// Records a warning. The slot is completed, because a retry would not help.
    public ScheduleStatus warning(Instant slot, Instant now, String text, Remedy remedy) {
        return new ScheduleStatus(
                format,
                Optional.of(slot),
                Optional.empty(),
                0,
                totalProblems + 1,
                "",
                Optional.empty(),
                lastSuccess,
                Optional.of(new RunProblem(slot, now, text, remedy)));
    }

    /// Records a failure. The slot will be retried.
    public ScheduleStatus failed(Instant slot, Instant now, String text, Remedy remedy) {
        return new ScheduleStatus(
                format,
                completedSlot,
                Optional.empty(),
                failures + 1,
                totalProblems + 1,
                "",
                Optional.empty(),
                lastSuccess,
                Optional.of(new RunProblem(slot, now, text, remedy)));
    }

    /// Records a deferral for a transient reason.
    public ScheduleStatus deferred(Instant now, String reason) {
        return new ScheduleStatus(
                format,
                completedSlot,
                attempt,
                failures,
                totalProblems,
                reason,
                Optional.of(now),
                lastSuccess,
                problem);
    }

    /// Returns the start of the attempt in progress, or the end of the last one.
    public Optional<Instant> lastTried() {
        return Stream.of(
                        attempt.map(Attempt::startedAt),
                        lastSuccess.map(Success::endedAt),
                        problem.map(RunProblem::at))
                .flatMap(Optional::stream)
                .max(Comparator.naturalOrder());
    }
}
