package dev.quorate.cli.schedule;

import dev.quorate.Subcommand;
import dev.quorate.app.jobs.ScheduleService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Pauses a schedule.
@Command(
        name = "pause",
        description = {
            "Pause a schedule until it is resumed",
            "A run in progress continues. Runs that become due during the pause are skipped."
        },
        footer = {
            "  quorate backup schedule pause retention -c prod --reason 'audit'",
            "  quorate backup schedule pause drill -c prod --reason 'low disk space'"
        })
public final class SchedulePauseCommand extends BaseCommand {
    @Parameters(paramLabel = "SCHEDULE", description = ScheduleCommand.NAME_HELP)
    private String name = "";

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            required = true,
            description = "Reason for the pause, shown by 'backup schedule list'.")
    private String reason = "";

    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException {
        var paused = services().schedules().pause(option.required(), name, reason, caller());
        terminal().print(paused, output.format, this::print);
        return ExitCode.DONE;
    }

    private void print(ScheduleService.Paused paused) {
        terminal()
                .data(
                        "Paused the %s schedule of %s"
                                .formatted(paused.schedule(), paused.cluster()));
        terminal()
                .next(
                        Subcommand.BACKUP_SCHEDULE_RESUME
                                .on(paused.cluster())
                                .with(paused.schedule()));
    }
}
