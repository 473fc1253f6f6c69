package dev.quorate.cli.schedule;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.jobs.ScheduleInfo;
import dev.quorate.app.jobs.ScheduleService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Lists the schedules of a cluster.
@Command(
        name = "list",
        description = {
            "List schedules with their last success and next run",
            "Works without the daemon and the backup store. Exits with code 3 if the last run of a"
                    + " schedule failed or reported a warning."
        },
        footer = {
            "  quorate backup schedule list -c prod",
            "  quorate backup schedule list -c prod --runs 5 --next 3"
        })
public final class ScheduleListCommand extends BaseCommand {
    private static final int NEXT_MAX = 1_000;

    @Option(
            names = "--runs",
            paramLabel = "N",
            description = "Also show the last N runs of each schedule (default: none; 10 in JSON).")
    private int runs;

    @Option(
            names = "--next",
            paramLabel = "N",
            description = "Also show the next N runs of each schedule, in its time zone.")
    private int upcomingRuns;

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    private record WithUpcoming(
            List<ScheduleInfo> items, List<ScheduleService.Upcoming> upcoming) {}

    @Override
    public Integer call() throws IOException {
        if (runs < 0) {
            throw usageError("--runs must not be negative");
        }
        if (upcomingRuns < 0 || upcomingRuns > NEXT_MAX) {
            throw usageError("--next must be between 0 and " + NEXT_MAX);
        }
        var listing =
                services()
                        .schedules()
                        .list(
                                option.name,
                                output.format.document() && runs == 0
                                        ? ScheduleService.DOCUMENT_RUNS
                                        : runs);
        var schedules = listing.items();
        if (upcomingRuns == 0) {
            terminal().print(listing, output.format, _ -> print(schedules));
        } else {
            var result =
                    new WithUpcoming(
                            schedules, services().schedules().next(option.name, upcomingRuns));
            terminal().print(result, output.format, this::printWithUpcoming);
        }
        if (!listing.daemonRunning() && !schedules.isEmpty()) {
            terminal().warning("scheduled jobs do not run because the daemon is not running");
            terminal().next(Remedy.startDaemon());
        }
        return schedules.stream().anyMatch(schedule -> schedule.problem().isPresent())
                ? ExitCode.WARNINGS
                : ExitCode.DONE;
    }

    private void print(List<ScheduleInfo> schedules) {
        var now = services().clock().instant();
        var table = new Table("SCHEDULE", "CRON", "TIME ZONE", "STATE", "LAST SUCCESS", "NEXT RUN");
        var history =
                new Table("SCHEDULE", "DUE", "STARTED", "TRIGGER", "RESULT", "DETAILS")
                        .fitting(output.format, "DETAILS");
        for (var schedule : schedules) {
            var last =
                    schedule.lastSuccess()
                            .map(run -> Text.ago(Duration.between(run.endedAt(), now)));
            var next =
                    schedule.next()
                            .map(at ->
                                    "%s (in %s)"
                                            .formatted(
                                                    Text.time(at),
                                                    Text.age(Duration.between(now, at))));
            table.row(
                    schedule.name(),
                    schedule.cron(),
                    schedule.timeZone(),
                    schedule.state(),
                    last.orElse(""),
                    next.orElse(""));
            for (var run : schedule.runs()) {
                history.row(
                        schedule.name(),
                        Text.time(run.slot()),
                        Text.time(run.startedAt()),
                        run.reason(),
                        run.result(),
                        run.note());
            }
        }
        terminal().data(table, "No schedules are configured.");
        if (!history.isEmpty()) {
            terminal().data("");
            terminal().data(history);
        }
        schedules.forEach(this::printNotes);
    }

    private void printWithUpcoming(WithUpcoming result) {
        print(result.items());
        var table = new Table("TIME", "LOCAL TIME", "SCHEDULE");
        result.upcoming().forEach(run -> table.row(Text.time(run.at()), run.local(), run.name()));
        terminal().data("");
        terminal().data(table, "No runs are scheduled.");
    }

    private void printNotes(ScheduleInfo schedule) {
        var terminal = terminal();
        var name = schedule.name();
        schedule.paused()
                .ifPresent(pause ->
                        terminal.note(
                                "Schedule %s was paused by %s at %s: %s"
                                        .formatted(
                                                name,
                                                pause.user(),
                                                Text.time(pause.since()),
                                                pause.reason())));
        schedule.waitingFor()
                .ifPresent(reason ->
                        terminal.note("Schedule %s is waiting: %s".formatted(name, reason)));
        if (schedule.problem().isPresent()) {
            var problem = schedule.problem().get();
            terminal.warning("last %s run: %s".formatted(name, problem.text()));
            if (!problem.remedy().isEmpty()) {
                terminal.next(problem.remedy());
            }
        }
    }
}
