package dev.quorate.app.jobs;

import dev.quorate.Remedy;
import dev.quorate.backup.schedule.JobRun;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.schedule.ScheduleDecision;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Describes one schedule and its recent runs.
///
/// @param state `scheduled`, `due`, `running`, `waiting`, `failing`, `paused` or `expired`
/// @param failures the number of consecutive failed runs
/// @param waitingFor the reason why a due run is deferred
/// @param runs oldest first
public record ScheduleInfo(
        String name,
        String description,
        String cron,
        String timeZone,
        String state,
        Optional<Instant> next,
        int failures,
        Optional<String> waitingFor,
        Optional<Success> lastSuccess,
        Optional<LastProblem> problem,
        Optional<Pause> paused,
        List<Run> runs) {
    /// A successful run.
    public record Success(Instant slot, Instant startedAt, Instant endedAt, String note) {}

    /// The failure or warning of the last run.
    public record LastProblem(Instant slot, Instant at, String text, Remedy remedy) {}

    /// An operator's request to pause the schedule.
    public record Pause(String user, String reason, Instant since) {}

    /// One run of the job.
    ///
    /// @param slot the time at which the run was due
    public record Run(
            Instant slot,
            String reason,
            Instant startedAt,
            Instant endedAt,
            String result,
            String note,
            Optional<Remedy> remedy,
            String user) {
        static Run of(JobRun run) {
            return new Run(
                    run.slot(),
                    run.reason(),
                    run.startedAt(),
                    run.endedAt(),
                    run.result(),
                    run.message(),
                    run.remedy().ifAny(),
                    run.user());
        }

        public boolean succeeded() {
            return result.equals(JobRun.SUCCEEDED);
        }
    }

    static ScheduleInfo of(Schedule schedule, List<JobRun> history, int runs, Instant now) {
        var name = schedule.kind().text();
        var status = schedule.status();
        var own = history.stream().filter(run -> run.kind().equals(name)).map(Run::of).toList();
        return new ScheduleInfo(
                name,
                schedule.kind().description(),
                schedule.cronSchedule().cron().text(),
                schedule.cronSchedule().zone().getId(),
                state(schedule, now),
                schedule.nextAfter(now),
                status.failures(),
                unlessEmpty(status.waitingFor()),
                status.lastSuccess()
                        .map(run ->
                                new Success(
                                        run.slot(), run.startedAt(), run.endedAt(), run.message())),
                status.problem()
                        .map(run ->
                                new LastProblem(run.slot(), run.at(), run.text(), run.remedy())),
                schedule.pauseState()
                        .pause()
                        .map(pause -> new Pause(pause.user(), pause.reason(), pause.since())),
                own.subList(Math.max(0, own.size() - runs), own.size()));
    }

    private static String state(Schedule schedule, Instant now) {
        var status = schedule.status();
        return switch (schedule.at(now)) {
            case ScheduleDecision.Paused _ -> "paused";
            case ScheduleDecision.Never _ -> "expired";
            case ScheduleDecision _ when status.attempt().isPresent() -> "running";
            case ScheduleDecision _ when !status.waitingFor().isEmpty() -> "waiting";
            case ScheduleDecision _ when status.failures() > 0 -> "failing";
            case ScheduleDecision.Now _ -> "due";
            case ScheduleDecision.Later _ -> "scheduled";
        };
    }

    private static Optional<String> unlessEmpty(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }
}
