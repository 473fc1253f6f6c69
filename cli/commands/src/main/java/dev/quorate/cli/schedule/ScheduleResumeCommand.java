package dev.quorate.cli.schedule;

import dev.quorate.Text;
import dev.quorate.app.jobs.ScheduleService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Resumes a paused schedule.
@Command(
        name = "resume",
        description = "Resume a paused schedule",
        footer = {
            "  quorate backup schedule resume retention -c prod",
            "  quorate backup schedule resume drill -c prod"
        })
public final class ScheduleResumeCommand extends BaseCommand {
    @Parameters(paramLabel = "SCHEDULE", description = ScheduleCommand.NAME_HELP)
    private String name = "";

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException {
        var resumed = services().schedules().resume(option.required(), name);
        terminal().print(resumed, output.format, this::print);
        return ExitCode.DONE;
    }

    private void print(ScheduleService.Resumed resumed) {
        var schedule = "%s schedule of %s".formatted(resumed.schedule(), resumed.cluster());
        var result =
                resumed.wasPaused()
                        ? "Resumed the " + schedule
                        : "The " + schedule + " was not paused";
        terminal()
                .data(
                        result
                                + resumed.next()
                                        .map(at -> "; next run at " + Text.time(at))
                                        .orElse(""));
    }
}
