package dev.quorate.cli.schedule;

import dev.quorate.app.jobs.ScheduleService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Runs a scheduled job immediately.
@Command(
        name = "run",
        description = {
            "Run a scheduled job now",
            "Works without the daemon. The run is recorded in the schedule's history and replaces"
                    + " any overdue run."
        },
        footer = {
            "  quorate backup schedule run verification -c prod",
            "  quorate backup schedule run snapshot -c prod --wait"
        })
public final class ScheduleRunCommand extends BaseCommand {
    @Parameters(paramLabel = "SCHEDULE", description = ScheduleCommand.NAME_HELP)
    private String name = "";

    @Mixin private ClusterOption option;
    @Mixin private WaitOptions waiting;
    @Mixin private OutputOptions output;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var result =
                services()
                        .schedules()
                        .run(option.required(), name, caller(), waiting.lockTimeout(), terminal());
        terminal().print(result, output.format, this::print);
        return result.run().succeeded() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    private void print(ScheduleService.RunResult result) {
        var run = result.run();
        terminal()
                .data(
                        "Job %s %s: %s"
                                .formatted(
                                        result.schedule(),
                                        run.succeeded() ? "succeeded" : "found a problem",
                                        run.note()));
        run.remedy().ifPresent(terminal()::next);
    }
}
